// The CA of an adopted cluster. With any other CA in DIR, commands and backups could no longer connect.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, type Certificate, haveSameKey, parseCertificates, pathExists, readCertificates } from '#pki';
import { WizardError } from '../errors/errors.js';
import { quoteValue } from '../util/format.js';
import { adminFiles, adoptedFiles } from './admin-files.js';
import { isAdopted, recordAdoptedUsers } from './adoption.js';
import { adoptedFolder, pkiFolder } from './layout.js';

/** Compares keys: every kubeadm cluster names its CA etcd-ca, and a renewed CA certificate keeps its key. */
const haveCommonCa = (some: readonly Certificate[], others: readonly Certificate[]): boolean =>
  some.some((one) => others.some((other) => haveSameKey(one, other)));

async function readFirstPresent(dir: string, files: readonly string[]) {
  for (const path of files.map((file) => join(dir, file)))
    if (await pathExists(path)) return { path, certificates: await readCertificates(path) };
  return undefined;
}

/**
 * Call before a CA is imported.
 * @throws {@link WizardError} `authority-differs`
 */
export async function requireAdoptedCa(dir: string, chain: readonly [Certificate, ...Certificate[]]): Promise<void> {
  if (!(await isAdopted(dir))) return;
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
 * Does nothing if DIR has no CA certificate.
 * @param pem - the CA certificates of a live cluster
 * @param where - names them in the message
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

/** Call it when the CA is replaced: its certificates, known or not, are no longer accepted. */
export async function forgetAdoptedCa(dir: string): Promise<void> {
  await rm(join(dir, adoptedFolder), { recursive: true, force: true });
  await recordAdoptedUsers(dir, undefined);
}
