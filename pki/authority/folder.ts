// Reads the folder of a CA. The folder may hold a complete CA, no CA, a CA that waits for its certificate, or a broken
// CA.

import { join } from 'node:path';
import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { listFolder, readText } from '../files/read-files.ts';
import { ledgerFile } from '../ledger/ledger.ts';
import { type AuthorityKey, authorityKeyType, authorityPublicKey, isOnToken } from '../token/key.ts';
import { isTokenUri } from '../token/uri.ts';
import { parseCertificates } from '../x509/bundle.ts';
import { type AuthorityChain, issuersOf, keyMatchesCertificate, rootOf } from '../x509/certificate.ts';
import { describeKey, isEncrypted } from '../x509/keys.ts';
import { openAuthorityKey } from './opened-key.ts';
import { checkEncryptedKeyFormat } from './passphrase.ts';

export type AuthorityState =
  | { readonly state: 'absent' }
  /**
   * The CA is complete. If its key is encrypted, only the key's format has been checked. Whether it matches the
   * certificate is checked when the key is opened.
   */
  | ({
      readonly state: 'whole';
      readonly keyIsEncrypted: boolean;
      /** The URI of a key on a token. */
      readonly keyUri?: string;
    } & AuthorityChain)
  /** Waiting for an external root CA to sign the CSR. */
  | { readonly state: 'waiting'; readonly error: PkiError }
  /** The CA's files exist but are unusable. The error names the file, the cause and the fix. */
  | { readonly state: 'broken'; readonly error: PkiError };

/** File names in the folder of a CA. */
export const authorityFiles = {
  /** The signing certificate, followed by its issuers up to the root. */
  certificate: 'ca.crt',
  key: 'ca.key',
  ledger: ledgerFile,
  crlPem: 'ca.crl',
  crlDer: 'ca.crl.der',
  /** A root that was created here. It signed the intermediate CA in ca.crt, and is only needed to sign another one. */
  rootCertificate: 'root.crt',
  rootKey: 'root.key',
  /** The CSR of an intermediate CA whose root is kept elsewhere. */
  request: 'ca.csr',
} as const;

/** A signing certificate with its key. */
export interface AuthorityMaterial extends AuthorityChain {
  readonly key: AuthorityKey;
}

/**
 * Inspects a CA's folder, without needing a passphrase. A broken or waiting CA is returned as a state.
 * @throws {@link PkiError} only if a file cannot be read.
 */
export async function authorityState(folder: string): Promise<AuthorityState> {
  try {
    const files = await readFiles(folder);
    if (files === undefined) return { state: 'absent' };
    const keyIsEncrypted = isEncrypted(files.keyPem) || isTokenUri(files.keyPem);
    const keyStorage = isTokenUri(files.keyPem) ? { keyUri: files.keyPem.trim() } : {};
    if (keyIsEncrypted) return { state: 'whole', ...checkWithoutKey(folder, files), keyIsEncrypted, ...keyStorage };
    const { certificate, issuers } = await joinParts(folder, files);
    return { state: 'whole', certificate, issuers, keyIsEncrypted };
  } catch (error) {
    if (error instanceof PkiError && error.code === 'authority-broken') return { state: 'broken', error };
    if (error instanceof PkiError && error.code === 'authority-waiting') return { state: 'waiting', error };
    throw error;
  }
}

/**
 * Reads a CA's certificates and opens its key. Returns undefined if the folder has no CA.
 * @throws {@link PkiError} `authority-broken` or `authority-waiting` if the CA is unusable or has no certificate yet.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the passphrase is missing or incorrect, or a
 *   file error.
 */
export async function readAuthorityMaterial(
  folder: string,
  passphrase?: string,
): Promise<AuthorityMaterial | undefined> {
  const files = await readFiles(folder);
  return files === undefined ? undefined : joinParts(folder, files, passphrase);
}

/**
 * Returns the root certificate, which clients and servers trust, in PEM.
 * @throws {@link PkiError} `authority-absent` or `authority-broken` if the CA is missing or unusable, or a file error.
 */
export async function readRootPem(folder: string): Promise<string> {
  const files = await readFiles(folder);
  if (files === undefined) throw authorityAbsentError(folder);
  return rootOf(checkWithoutKey(folder, files)).pem;
}

export function authorityPendingError(folder: string): PkiError {
  const request = join(folder, authorityFiles.request);
  const hint = `let the root CA sign ${request} as a CA certificate, then run: ${command('cert ca-install CERTIFICATE --root ROOT')}`;
  return new PkiError('authority-waiting', `the CA in ${folder} is waiting for its certificate`, { folder, hint });
}

export function authorityAbsentError(folder: string): PkiError {
  const hint = `create it with ${command('init')}, or with ${command('apply')} if there is a plan`;
  return new PkiError('authority-absent', `there is no CA in ${folder}`, { folder, hint });
}

interface AuthorityTexts {
  readonly certificatePem: string;
  readonly keyPem: string;
}

async function readFiles(folder: string): Promise<AuthorityTexts | undefined> {
  const present = await listFolder(folder);
  const wanted = [authorityFiles.certificate, authorityFiles.key, authorityFiles.ledger];
  const missing = wanted.filter((name) => !present.includes(name));
  if (missing.length === wanted.length) return undefined;
  const { certificate, key, request } = authorityFiles;
  if (missing.includes(certificate) && [key, request].every((name) => present.includes(name)))
    throw authorityPendingError(folder);
  if (missing.length > 0) {
    const there = wanted.filter((name) => present.includes(name)).join(' and ');
    throw broken(folder, `it has ${there} but no ${missing.join(' and no ')}`, missing);
  }
  return {
    certificatePem: await readText(join(folder, authorityFiles.certificate)),
    keyPem: await readText(join(folder, authorityFiles.key)),
  };
}

/** Checks a CA without opening its key. */
function checkWithoutKey(folder: string, { certificatePem, keyPem }: AuthorityTexts): AuthorityChain {
  const { certificate: certificateName, key: keyName } = authorityFiles;
  const read = () => parseCertificates(Buffer.from(certificatePem), certificateName);
  const [certificate, ...others] = orBroken(folder, certificateName, read);
  if (!certificate.isAuthority) {
    throw broken(folder, `${certificateName} is not a CA certificate`, [certificateName]);
  }
  const issuers = issuersOf(certificate, others);
  if (issuers === undefined) {
    throw broken(
      folder,
      `${certificateName} lacks certificates between ${certificate.commonName}, issued by ${certificate.issuer}, and the root`,
      [certificateName],
    );
  }
  orBroken(folder, keyName, () => checkEncryptedKeyFormat(keyPem, keyName));
  return { certificate, issuers };
}

async function joinParts(folder: string, files: AuthorityTexts, passphrase?: string): Promise<AuthorityMaterial> {
  const { certificate: certificateName, key: keyName } = authorityFiles;
  const { keyPem } = files;
  const chain = checkWithoutKey(folder, files);
  const opening = openAuthorityKey(keyPem, join(folder, keyName), passphrase);
  const key = await opening.catch((error: unknown) => throwBroken(folder, keyName, error));
  if (authorityKeyType(key) === undefined) {
    throw broken(folder, `${keyName} has an unsupported type: ${describeKey(authorityPublicKey(key))}`, [keyName]);
  }
  if (!keyMatchesCertificate(authorityPublicKey(key), chain.certificate)) {
    if (isOnToken(key)) key.close();
    throw broken(folder, `${keyName} is not the key of ${certificateName}`, [keyName]);
  }
  return { ...chain, key };
}

function orBroken<Part>(folder: string, file: string, read: () => Part): Part {
  try {
    return read();
  } catch (error) {
    return throwBroken(folder, file, error);
  }
}

/**
 * Rethrows an error as `authority-broken`. Passphrase and token errors pass unchanged, because the CA may be intact.
 */
function throwBroken(folder: string, file: string, error: unknown): never {
  if (!(error instanceof PkiError) || /^(passphrase|token)-/.test(error.code)) throw error;
  throw broken(folder, error.message, [file], error);
}

function broken(folder: string, what: string, files: readonly string[], cause?: PkiError): PkiError {
  const restore = `restore ${files.join(' and ')} in ${folder} from a backup`;
  const steps = [cause?.hint, restore, 'if there is none, move the folder away and create a new CA'];
  const hint = steps.filter((step) => step !== undefined).join('; ');
  const message = `the CA in ${folder} is broken: ${what}`;
  return new PkiError('authority-broken', message, { folder, files, hint, cause });
}
