// The CAs that this cluster has had. A backup records its CA, so these distinguish this cluster's backups from those of
// another cluster with the same name.

import { hash, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { knownAuthorities } from './authority-history.ts';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

/** Identifies a CA by its public key, which outlasts a renewal of its certificate. */
export const authorityKeyId = (certificate: string | Buffer): string =>
  hash('sha256', new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })).slice(0, 32);

/**
 * The key IDs of former CAs. DIR/retired is not enough: users delete it, and other administrators' copies of DIR lack
 * it.
 */
const section = new StateSection('formerAuthorities', z.array(z.string()));

/** The key IDs of the signing CAs that DIR has or had. A root does not count, because clusters may share one. */
export async function readClusterAuthorities(dirState: DirState): Promise<ReadonlySet<string>> {
  const signing = (await knownAuthorities(dirState.dir)).flatMap(({ chain }) => chain.slice(0, 1));
  const present = signing.map((der) => authorityKeyId(Buffer.from(der, 'base64')));
  return new Set([...present, ...((await section.read(dirState)) ?? [])]);
}

/** Saves the key IDs of DIR's CAs. Call it before a CA leaves DIR. */
export async function recordClusterAuthorities(dirState: DirState): Promise<void> {
  await section.write(dirState, [...(await readClusterAuthorities(dirState))]);
}

/**
 * Whether a backup names a CA that this cluster never had. A backup that names no CA, as in a cluster without upkeep on
 * the hosts, doesn't count as foreign.
 */
export const isForeignAuthority = (own: ReadonlySet<string>, keyId: string | undefined): boolean =>
  keyId !== undefined && !own.has(keyId);
