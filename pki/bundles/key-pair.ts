// Reads, compares and writes a certificate and its key.
import type { KeyObject } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { readText, readTextIfPresent } from '../files/read-files.ts';
import {
  privateMode,
  publicMode,
  replaceFile,
  replaceFiles,
  writeNewFile,
  writeNewFiles,
} from '../files/write-files.ts';
import {
  type FieldFinding,
  fitToConstraints,
  type LeafRequest,
  normalizeSubjectNames,
  organizationOf,
} from '../policy/policy.ts';
import { parseCertificates } from '../x509/bundle.ts';
import {
  type AuthorityChain,
  type Certificate,
  intermediatesOf,
  isSignedBy,
  keyMatchesCertificate,
  keyPemMatches,
  pemOf,
} from '../x509/certificate.ts';
import { parseCertificateRequest } from '../x509/csr.ts';
import { keyFromPem, keyToPem } from '../x509/keys.ts';
import { profileName, resolveProfile } from '../x509/profiles.ts';

export interface KeyPairPaths {
  readonly certificate: string;
  readonly key: string;
}

/** The state of the two files of a key pair. Contains no secret. */
export interface ExistingKeyPair {
  readonly certificate: Certificate | undefined;
  /** The intermediates that follow the certificate in its file, in PEM. */
  readonly between?: string;
  readonly key: 'absent' | 'alone' | 'matches' | 'differs';
}

/** The contents of the two files that `writeKeyPair` writes. */
export interface KeyPair {
  readonly keyPem: string;
  /** The leaf, followed by its intermediates. */
  readonly chainPem: string;
}

/** Reads a key in PEM, to issue a certificate for it again. */
export const readKeyIfPresent = readTextIfPresent;

/**
 * Reads an unencrypted private key from a PEM file.
 * @throws {@link PkiError} `key-unreadable` if the file has no such key, or a file error such as `file-missing`.
 */
export const readPrivateKey = async (path: string): Promise<KeyObject> => keyFromPem(await readText(path), path);

/**
 * Reads a certificate and its key, either of which may be missing, and reports whether they match.
 * @throws {@link PkiError} if a file exists but cannot be read or parsed.
 */
export const readExistingKeyPair = ({ certificate, key }: KeyPairPaths): Promise<ExistingKeyPair> =>
  observe(certificate, key, (pem, leaf) => keyPemMatches(pem, key, leaf));

/**
 * Like `readExistingKeyPair`, for a private key that is kept elsewhere. The certificate is compared with the CSR's key.
 */
export const readExistingCertificateAndCsr = (paths: {
  readonly certificate: string;
  readonly csr: string;
}): Promise<ExistingKeyPair> =>
  observe(paths.certificate, paths.csr, (request, leaf) => {
    const { publicKey } = parseCertificateRequest(Buffer.from(request), paths.csr);
    return leaf !== undefined && keyMatchesCertificate(publicKey, leaf);
  });

/**
 * Reads a certificate file and a file with its key, and compares them.
 * @param hasKeyOf - Returns whether the text of the file at `keyPath` matches the certificate. It throws if that text
 *   cannot be parsed.
 */
async function observe(
  path: string,
  keyPath: string,
  hasKeyOf: (text: string, leaf: Certificate | undefined) => boolean,
): Promise<ExistingKeyPair> {
  const [pem, keyText] = await Promise.all([readTextIfPresent(path), readTextIfPresent(keyPath)]);
  const [certificate, ...between] = pem === undefined ? [] : parseCertificates(Buffer.from(pem), path);
  const presented = { certificate, ...(certificate && { between: pemOf(between) }) };
  if (keyText === undefined) return { ...presented, key: 'absent' };
  const matches = hasKeyOf(keyText, certificate);
  if (certificate === undefined) return { certificate, key: 'alone' };
  return { ...presented, key: matches ? 'matches' : 'differs' };
}

/**
 * Returns all differences between the existing and the wanted certificate at `now`. If there are none, nothing has to
 * be issued. The lifetime and the key type are ignored, because they apply only to new certificates.
 */
export function keyPairFindings(
  existing: ExistingKeyPair,
  wanted: Omit<LeafRequest, 'days'>,
  authority: AuthorityChain,
  now: Date,
): FieldFinding[] {
  const { certificate, key, between } = existing;
  const missing: FieldFinding[] = [];
  if (key === 'absent') missing.push({ field: 'key', reason: 'there is no key' });
  if (key === 'differs') missing.push({ field: 'key', reason: 'the key is not the one of the certificate' });
  if (certificate === undefined) return [...missing, { field: 'certificate', reason: 'there is no certificate' }];
  const trust = trustFindings(certificate, authority.certificate, now);
  if (trust.length === 0 && between !== undefined && between !== pemOf(intermediatesOf(authority))) {
    trust.push({ field: 'chain', reason: 'its file does not contain the intermediate certificates up to the root' });
  }
  return [...missing, ...trust, ...contentFindings(certificate, fitToConstraints(wanted, authority))];
}

function trustFindings(certificate: Certificate, ca: Certificate, now: Date): FieldFinding[] {
  const found: FieldFinding[] = [];
  if (!isSignedBy(certificate, ca)) found.push({ field: 'authority', reason: `not signed by ${ca.commonName}` });
  if (now >= certificate.notAfter) {
    found.push({ field: 'validity', reason: `it expired at ${certificate.notAfter.toISOString()}` });
  }
  if (now < certificate.notBefore) {
    found.push({ field: 'validity', reason: `it is not valid before ${certificate.notBefore.toISOString()}` });
  }
  return found;
}

function contentFindings(certificate: Certificate, wanted: Omit<LeafRequest, 'days'>): FieldFinding[] {
  const found: FieldFinding[] = [];
  if (certificate.commonName !== wanted.commonName) {
    found.push({ field: 'commonName', reason: `it is ${certificate.commonName}, not ${wanted.commonName}` });
  }
  const organization = organizationOf(wanted);
  if (certificate.organization !== organization) {
    found.push({
      field: 'organization',
      reason: `its organization is ${certificate.organization ?? 'none'}, not ${organization ?? 'none'}`,
    });
  }
  const has = new Set(certificate.names.map(({ value }) => value));
  const wants = new Set(normalizeSubjectNames(wanted.names).map(({ value }) => value));
  for (const name of wants) if (!has.has(name)) found.push({ field: 'names', reason: `${name} is missing` });
  const surplus = [...[...has].filter((name) => !wants.has(name)), ...certificate.otherNames];
  for (const name of surplus) found.push({ field: 'names', reason: `${name} is not wanted` });
  const usages = resolveProfile(wanted.profile).extendedUsages;
  if (usages.toSorted().join() !== certificate.extendedUsages.toSorted().join()) {
    found.push({
      field: 'usages',
      reason: `a ${profileName(wanted.profile)} certificate is for ${usages.join(' and ')}`,
    });
  }
  return found;
}

/**
 * Writes a key and then its certificate. An existing certificate is replaced, but an existing key never is. If the
 * process is interrupted in between, the next run finds the key and issues a certificate for it.
 * @throws {@link PkiError} `file-exists` if a different key is already there.
 */
export async function writeKeyPair(paths: KeyPairPaths, { keyPem, chainPem }: KeyPair): Promise<void> {
  try {
    await writeNewFile(paths.key, keyPem, privateMode);
  } catch (error) {
    if (!(error instanceof PkiError) || error.code !== 'file-exists') throw error;
    if (!(await isSameKey(paths.key, keyPem))) throw error;
  }
  await replaceFile(paths.certificate, chainPem, publicMode);
}

/**
 * Replaces a key and then its certificate. If the process is interrupted in between, the next `apply` finds a
 * certificate that does not match, and issues one for the new key. A member of the included store that reads the files
 * in between keeps its old pair. etcd reads both files for every handshake, so one handshake could fail.
 */
export const replaceKeyPair = (paths: KeyPairPaths, { keyPem, chainPem }: KeyPair): Promise<void> =>
  replaceFiles([
    { path: paths.key, content: keyPem, mode: privateMode },
    { path: paths.certificate, content: chainPem, mode: publicMode },
  ]);

/**
 * Writes a new certificate, and its key if there is one. If the certificate cannot be written, the key is removed
 * again, so that the next run can start over.
 * @throws {@link PkiError} `file-exists` if either file already exists, or another file error.
 */
export async function writeNewCertificate(
  paths: { readonly certificate: string; readonly key?: string },
  { chainPem, keyPem }: { readonly chainPem: string; readonly keyPem?: string },
): Promise<void> {
  const { certificate, key } = paths;
  const published = { path: certificate, content: chainPem, mode: publicMode };
  if (key === undefined || keyPem === undefined) return writeNewFiles([published]);
  return writeNewFiles([{ path: key, content: keyPem, mode: privateMode }, published]);
}

/** Writes a new key and its CSR, without replacing any file. If the CSR cannot be written, the key is removed again. */
export const writeKeyAndCsr = (
  paths: { readonly key: string; readonly csr: string },
  keyPem: string,
  csrPem: string,
): Promise<void> =>
  writeNewFiles([
    { path: paths.key, content: keyPem, mode: privateMode },
    { path: paths.csr, content: csrPem, mode: publicMode },
  ]);

async function isSameKey(path: string, keyPem: string): Promise<boolean> {
  const existing = keyFromPem(await readText(path), path);
  return keyToPem(existing) === keyToPem(keyFromPem(keyPem, 'the issued key'));
}
