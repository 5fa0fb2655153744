// Passes the revocation list between hosts through the store, so that a host that missed an upload gets it too.
//
// The store is not trusted: a host installs only a newer list from the CA that signed its own. A host that has a better
// list than the store writes it there, which repairs the key after a deletion or a restore.

import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { type EtcdClient, putOperation } from '#cluster';
import { isNewerCrl, publicMode, readBytes, readCertificates, replaceFile } from '#pki';
import { readCrlSummary } from '../../../dir/authority-history.ts';
import { crlFileName, maxCrlBytes, memberFiles } from '../../../dir/layout.ts';
import { responseTimeoutMs } from '../../../members/client/health.ts';
import { deployLockPath } from '../../../members/runtime/host-upkeep.ts';
import type { HostInstallation } from './installation.ts';

/** It has no leading slash, so a revoked user with access to `/` can't keep deleting it through the outdated member. */
const keyOf = (cluster: string): Buffer => Buffer.from(`quorate/revocation-list/${cluster}`);

/** Replaces the list under the lock of uploads, unless an upload has changed it meanwhile. */
async function install(folder: string, path: string, present: Buffer, offered: Buffer): Promise<void> {
  const staged = `${path}.fetched`;
  await replaceFile(staged, offered, publicMode);
  const script = '[ "$(sha256sum <"$1")" != "$2  -" ] || mv -f "$3" "$1"';
  const words = [deployLockPath(basename(folder)), 'sh', '-c', script, 'sh', path, hash('sha256', present), staged];
  await promisify(execFile)('flock', words).finally(() => rm(staged, { force: true }));
}

interface Exchange {
  readonly signal: AbortSignal;
  /** False while an alarm would make the store reject writes. */
  readonly mayWrite: boolean;
  did(text: string): void;
}

export async function exchangeRevocationList(
  { folder, cluster }: HostInstallation,
  client: EtcdClient,
  { signal, mayWrite, did }: Exchange,
): Promise<void> {
  const path = join(`${folder}-crl`, crlFileName);
  const key = keyOf(cluster);
  const options = { signal, timeoutMs: responseTimeoutMs };
  // The store is read first, so that a list which an upload has replaced meanwhile does not overwrite its successor.
  const stored = await client.get(key, options);
  const offered = Buffer.from(stored?.value ?? []);
  const present = await readBytes(path, maxCrlBytes);
  if (offered.equals(present)) return;
  const files = [memberFiles.ca, memberFiles.serverCertificate].map((name) => readCertificates(join(folder, name)));
  if (isNewerCrl(offered, present, (await Promise.all(files)).flat())) {
    await install(folder, path, present, offered);
    return did(`installed revocation list ${(await readCrlSummary(path)).number} from the store`);
  }
  // No host can be behind the first list, so a cluster without revocations does not get the key.
  if (!mayWrite || (await readCrlSummary(path)).number <= 1) return;
  const compare = [{ key, result: 'equal', against: { target: 'mod', number: stored?.modRevision ?? 0 } }] as const;
  await client.txn({ compare, success: [putOperation(key, present)] }, options);
}
