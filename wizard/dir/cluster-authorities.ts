// The CAs under which this cluster's data has been served. They tell its backups from those of a cluster with the same
// name.

import { hash, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { knownAuthorities } from './authority-history.js';
import { StateSection } from './state.js';

/** Identifies a CA by its public key, which outlasts a renewal of its certificate. */
export const authorityKeyId = (certificate: string | Buffer): string =>
  hash('sha256', new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })).slice(0, 32);

/** DIR/retired is not enough: users delete it, and other administrators' copies of DIR lack it. */
const section = new StateSection('formerAuthorities', z.array(z.string()));

/** The key IDs of the signing CAs that DIR has or had. A root does not count, because clusters may share one. */
export async function readClusterAuthorities(dir: string): Promise<ReadonlySet<string>> {
  const signing = (await knownAuthorities(dir)).flatMap(({ chain }) => chain.slice(0, 1));
  const present = signing.map((der) => authorityKeyId(Buffer.from(der, 'base64')));
  return new Set([...present, ...((await section.read(dir)) ?? [])]);
}

/**
 * Call it before a CA leaves DIR.
 * @param inherited - the CAs of a cluster whose data this one continues
 */
export async function recordClusterAuthorities(dir: string, inherited: readonly string[] = []): Promise<void> {
  await section.write(dir, [...new Set([...(await readClusterAuthorities(dir)), ...inherited])]);
}

/** Backups of earlier releases, and of clusters without upkeep on the hosts, name no CA. */
export const isForeignAuthority = (own: ReadonlySet<string>, keyId: string | undefined): boolean =>
  keyId !== undefined && !own.has(keyId);
