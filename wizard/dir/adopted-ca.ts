// Keeps any other CA out of an adopted cluster's DIR. With the wrong CA, commands and backups could no longer connect.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, type Certificate, haveSameKey, parseCertificates, pathExists, readCertificates } from '#pki';
import { WizardError } from '../util/errors/errors.ts';
import { quoteValue } from '../util/format.ts';
import { adminFiles, adoptedFiles } from './admin-files.ts';
import { isAdopted, recordAdoptedUsers } from './adoption.ts';
import type { DirState } from './dir-state.ts';
import { adoptedFolder, pkiFolder } from './layout.ts';

/** Compares keys: every kubeadm cluster names its CA etcd-ca, and a renewed CA certificate keeps its key. */
const haveCommonCa = (some: readonly Certificate[], others: readonly Certificate[]): boolean =>
  some.some((one) => others.some((other) => haveSameKey(one, other)));

async function readFirstPresent(dir: string, files: readonly string[]) {
  for (const path of files.map((file) => join(dir, file)))
    if (await pathExists(path)) return { path, certificates: await readCertificates(path) };
  return undefined;
}

/**
 * Refuses to import a CA that the adopted cluster does not trust. Does nothing if the cluster was not adopted.
 * @throws {@link WizardError} `authority-differs`
 */
export async function requireAdoptedCa(
  dirState: DirState,
  chain: readonly [Certificate, ...Certificate[]],
): Promise<void> {
  const { dir } = dirState;
  if (!(await isAdopted(dirState))) return;
  const trusted = await readFirstPresent(dir, [adoptedFiles.ca, (await adminFiles(dir)).ca]);
  if (trusted === undefined || haveCommonCa(chain, trusted.certificates)) return;
  throw new WizardError(
    'authority-differs',
    `${quoteValue(chain[0].commonName)} is not the CA of the adopted cluster; nothing was imported`,
    {
      hint: `import the CA whose certificate is in ${trusted.path} (kubeadm: pki/etcd/ca.crt; k3s: tls/etcd/server-ca.crt)`,
    },
  );
}

/**
 * Refuses a live cluster that has another CA than DIR. Does nothing if DIR has no CA certificate.
 * @param pem - The live cluster's CA certificates.
 * @param where - Their source, for the error message.
 * @throws {@link WizardError} `authority-differs`
 */
export async function requireSameCa(dir: string, pem: Buffer, where: string): Promise<void> {
  const own = await readFirstPresent(dir, [join(pkiFolder, authorityFiles.certificate), (await adminFiles(dir)).ca]);
  if (own === undefined) return;
  const adopted = (await readFirstPresent(dir, [adoptedFiles.ca]))?.certificates ?? [];
  if (haveCommonCa([...own.certificates, ...adopted], parseCertificates(pem, where))) return;
  throw new WizardError('authority-differs', `${where} is a different CA than ${own.path}; no member was changed`, {
    hint: 'if this is the right cluster, adopt it into another folder with --dir',
  });
}

/**
 * Deletes what DIR knows about the adopted CA. Call it once a rotation has replaced that CA, because none of its
 * certificates is accepted any more.
 */
export async function forgetAdoptedCa(dirState: DirState): Promise<void> {
  await rm(join(dirState.dir, adoptedFolder), { recursive: true, force: true });
  await recordAdoptedUsers(dirState, undefined);
}
