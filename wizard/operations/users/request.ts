import { join } from 'node:path';
import {
  createCertificateRequest,
  generateKey,
  type KeyType,
  keyFingerprint,
  keyToPem,
  PkiError,
  pathExists,
  publicMode,
  readPrivateKey,
  shortFingerprint,
  writeKeyAndCsr,
  writeNewFile,
} from '#pki';
import { keepOutOfGit } from '../../dir/secret-outputs.ts';
import { userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';

export interface AccessRequestOptions {
  readonly name: string;
  /** The absolute path of the folder for the key and the request. */
  readonly folder: string;
  readonly keyType: KeyType;
  /** An existing key to use instead of a new one. It is not copied. */
  readonly keyFile?: string | undefined;
}

interface Requested {
  readonly keyPath: string;
  readonly csrPath: string;
  /** The key's complete fingerprint. `spoken` is a short form to compare by phone. */
  readonly fingerprint: string;
  readonly spoken: string;
}

/** Creates a key and a certificate signing request on the user's machine, without DIR. */
export async function requestAccess({ name, folder, keyType, keyFile }: AccessRequestOptions): Promise<Requested> {
  const finding = userNameRule(name);
  if (finding !== undefined) {
    const hint = finding.hint ?? 'ask the administrator of the cluster for your user name';
    throw new WizardError('usage', finding.what, { hint });
  }
  const keyPath = keyFile ?? join(folder, `${name}.key`);
  const csrPath = join(folder, `${name}.csr`);
  for (const path of keyFile === undefined ? [keyPath, csrPath] : [csrPath]) {
    if (!(await pathExists(path))) continue;
    const hint = `to start again, move ${name}.key and ${name}.csr away, or choose another folder with --out`;
    throw new PkiError('file-exists', `${path} already exists`, { path, hint });
  }
  if (keyFile === undefined) await keepOutOfGit([keyPath], 'name a new folder with --out');
  const key = keyFile === undefined ? await generateKey(keyType) : await readPrivateKey(keyFile);
  const csr = await createCertificateRequest({ key, commonName: name });
  if (keyFile === undefined) await writeKeyAndCsr({ key: keyPath, csr: csrPath }, keyToPem(key), csr);
  else await writeNewFile(csrPath, csr, publicMode);
  return { keyPath, csrPath, fingerprint: keyFingerprint(key), spoken: shortFingerprint(key) };
}
