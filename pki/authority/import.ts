// External CAs: importing an existing CA, and creating an intermediate whose CSR an external root signs.

import type { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { readText } from '../files/read-files.ts';
import {
  createFolderWithFiles,
  privateMode,
  publicMode,
  removeIfPresent,
  replaceFile,
  writeNewFile,
} from '../files/write-files.ts';
import { Ledger } from '../ledger/ledger.ts';
import { fieldFindings, rejectRequest, subjectAttributeProblems } from '../policy/policy.ts';
import { loadSigningModule } from '../signing.ts';
import { type AuthorityKey, authorityKeyType, authorityPublicKey, isOnToken, type TokenLogin } from '../token/key.ts';
import { canSignAuthorities, missingPathLengths } from '../verify/chain.ts';
import {
  type AuthorityChain,
  type Certificate,
  certificatesOf,
  keyMatchesCertificate,
  pemOf,
  rootOf,
  toX509Certificate,
} from '../x509/certificate.ts';
import { parseCertificateRequest } from '../x509/csr.ts';
import { certificateFieldsOf } from '../x509/fields.ts';
import { describeKey, type KeyType } from '../x509/keys.ts';
import type { Subtree } from '../x509/name-constraints.ts';
import { profiles } from '../x509/profiles.ts';
import { buildAuthorityFiles, derOfPem, ledgerEntry, rejectExistingAuthority, writeAuthority } from './authority.ts';
import { createAuthorityKey, publicKeyFields } from './create.ts';
import { authorityFiles, authorityState } from './folder.ts';
import { canSignCrls, hasNameConstraints, validateAuthorityChain } from './foreign-authority.ts';
import { keyFileContent, openAuthorityKey } from './opened-key.ts';
import { checkPassphrase } from './passphrase.ts';

/** Notes for the user about an imported CA. */
type ImportNotes = readonly string[];

export const emptyCrlNote = 'its revocation list starts empty: certificates that were revoked earlier are not in it';

export interface ImportOptions {
  /** The folder for the CA. It must be missing or empty. */
  readonly folder: string;
  /** The signing certificate and its issuers up to the root. */
  readonly certificates: readonly [Certificate, ...Certificate[]];
  readonly key: AuthorityKey;
  /** The passphrase that encrypts the key. Without one, the key is stored unencrypted. */
  readonly passphrase?: string | undefined;
  readonly now: Date;
}

/**
 * Imports an existing CA with its key, and returns notes for the user.
 * @throws {@link PkiError} `authority-refused` if the CA cannot be used. The message lists every reason.
 * @throws {@link PkiError} `authority-exists` if the folder already has a CA.
 * @throws {@link PkiError} `passphrase-refused` if the passphrase is not acceptable, or a file error.
 */
export async function importAuthority(options: ImportOptions): Promise<ImportNotes> {
  const { folder, key, now, passphrase } = options;
  if (passphrase !== undefined) checkPassphrase(passphrase);
  await rejectExistingAuthority(folder);
  const chain = validateAuthorityChain({ ...options, key: authorityPublicKey(key) });
  await writeAuthority(folder, { ...chain, key: usable(key) }, now, passphrase);
  return [emptyCrlNote, ...authorityNotes(chain)];
}

export interface AuthorityCsrOptions {
  /** The folder for the new CA. It must be missing or empty. */
  readonly folder: string;
  readonly commonName: string;
  readonly organization?: string | undefined;
  readonly keyType: KeyType;
  readonly passphrase?: string | undefined;
  /** The PKCS#11 token that holds the key, or on which it will be generated. */
  readonly token?: TokenLogin | undefined;
  /** Name constraints to ask for; none when absent. */
  readonly permitted?: readonly Subtree[] | undefined;
}

/**
 * Creates the key of an intermediate CA, and a CSR for an external root to sign. The CA can be used once
 * `installAuthority` has installed its certificate.
 * @returns The path of the CSR.
 * @throws {@link PkiError} `authority-exists` or `authority-waiting` if the folder already has a CA or a CSR.
 * @throws {@link PkiError} `request-refused` or `passphrase-refused` if the name or the passphrase is not acceptable.
 */
export async function createAuthorityCsr(request: AuthorityCsrOptions): Promise<string> {
  const { folder, commonName, organization, passphrase, permitted } = request;
  if (passphrase !== undefined) checkPassphrase(passphrase);
  const reasons = fieldFindings('commonName', subjectAttributeProblems(commonName));
  if (reasons.length > 0) rejectRequest(`the CA ${JSON.stringify(commonName)}`, reasons);
  await rejectExistingAuthority(folder);
  const key = await createAuthorityKey(request);
  const subject = { commonName, organization, names: [] };
  const wanted = { profile: profiles.intermediate, isRsa: publicKeyFields(key).isRsa, permitted };
  const csr = await (await loadSigningModule()).createCsr(subject, key, wanted);
  if (isOnToken(key)) key.close();
  await createFolderWithFiles(folder, [
    { name: authorityFiles.key, content: await keyFileContent(key, passphrase), mode: privateMode },
    { name: authorityFiles.request, content: csr, mode: publicMode },
  ]);
  return join(folder, authorityFiles.request);
}

export interface InstallOptions {
  readonly folder: string;
  /** The certificate that the root signed, and its issuers up to the root. */
  readonly certificates: readonly [Certificate, ...Certificate[]];
  /** The passphrase of the CA's key, if that is encrypted. */
  readonly passphrase?: string | undefined;
  readonly now: Date;
}

/**
 * Installs the CA certificate that an external root has signed. The certificate is written last, so after an
 * interruption the CA is still waiting for it. If the CA already has a certificate, the new one must be for the same
 * key and replaces it. That case needs no passphrase.
 * @throws {@link PkiError} `authority-refused` if the certificate cannot be used. The message lists every reason.
 * @throws {@link PkiError} `authority-exists` if this certificate is already installed.
 * @throws {@link PkiError} `authority-absent` if the folder has neither a CA nor a CSR.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the passphrase is missing or incorrect, or a
 *   file error.
 */
export async function installAuthority({
  folder,
  certificates,
  passphrase,
  now,
}: InstallOptions): Promise<ImportNotes> {
  const at = (name: string): string => join(folder, name);
  const found = await authorityState(folder);
  if (found.state === 'whole') return renewAuthority(found, { folder, certificates, now });
  if (found.state === 'broken') throw found.error;
  if (found.state === 'absent') throw nothingAsked(folder);
  const requestPath = at(authorityFiles.request);
  const { publicKey } = parseCertificateRequest(Buffer.from(await readText(requestPath)), requestPath);
  const chain = validateAuthorityChain({ certificates, key: publicKey, now });
  const key = await openAuthorityKey(await readText(at(authorityFiles.key)), at(authorityFiles.key), passphrase);
  validateAuthorityChain({ certificates, key: authorityPublicKey(key), now });
  const { files, ledger } = await buildAuthorityFiles({ ...chain, key: usable(key) }, now);
  // Remove any ledger that an interrupted run left behind. The CA can't have issued a certificate since then.
  for (const name of [authorityFiles.ledger, `${authorityFiles.ledger}-lock`]) await removeIfPresent(at(name));
  await Ledger.create(folder, ledger);
  const [certificate, ...lists] = files;
  for (const { name, content, mode } of lists) await replaceFile(at(name), content, mode);
  await writeNewFile(at(certificate.name), certificate.content, certificate.mode);
  return authorityNotes(chain);
}

function nothingAsked(folder: string): PkiError {
  const hint = `create one with ${command('cert ca-request')}`;
  return new PkiError('authority-absent', `there is no certificate signing request in ${folder}`, { folder, hint });
}

/** Replaces a CA's certificate by one with the same key, subject and root, so that issued certificates stay valid. */
async function renewAuthority(
  existing: AuthorityChain,
  { folder, certificates, now }: InstallOptions,
): Promise<ImportNotes> {
  const chain = validateAuthorityChain({ certificates, key: keyOf(existing.certificate), now });
  const { certificate, issuers } = chain;
  if (certificate.fingerprint === existing.certificate.fingerprint) {
    const hint = 'if you expected a new certificate, ask its issuer for the right file';
    throw new PkiError(
      'authority-exists',
      `this certificate of ${certificate.commonName} is already installed in ${folder}`,
      { folder, hint },
    );
  }
  const reasons = [
    ...(certificateFieldsOf(certificate).subject.equals(certificateFieldsOf(existing.certificate).subject)
      ? []
      : ['its subject differs']),
    ...(keyMatchesCertificate(keyOf(rootOf(chain)), rootOf(existing)) ? [] : ['its root differs']),
  ];
  if (reasons.length > 0) {
    const hint = `members and clients would reject it; ${command('cert rotate-ca')} replaces a CA step by step`;
    const what = `the certificate does not renew ${existing.certificate.commonName}: ${reasons.join('; ')}`;
    throw new PkiError('authority-refused', what, { reasons, hint });
  }
  const ledger = await Ledger.open(folder);
  try {
    const profile = issuers.length === 0 ? 'root' : 'intermediate';
    await ledger.adopt(ledgerEntry(profile, certificate), derOfPem(certificate.pem), now);
  } finally {
    await ledger.close();
  }
  await replaceFile(join(folder, authorityFiles.certificate), pemOf([certificate, ...issuers]), publicMode);
  return authorityNotes(chain);
}

const keyOf = ({ pem }: Certificate): KeyObject => toX509Certificate(pem, 'the certificate').publicKey;

function usable(key: AuthorityKey): AuthorityKey {
  if (authorityKeyType(key) !== undefined) return key;
  throw new PkiError(
    'authority-refused',
    `keys of type ${describeKey(authorityPublicKey(key))} cannot be used for a CA`,
  );
}

/** What the user should know about a CA that was created elsewhere. */
export const authorityNotes = (chain: AuthorityChain): ImportNotes => [
  ...certificatesOf(chain)
    .filter(hasNameConstraints)
    .map(({ commonName }) => `${commonName} has name constraints: certificates with other names are rejected`),
  ...(canSignAuthorities(chain)
    ? []
    : [
        `the path length allows no CA below ${chain.certificate.commonName}, which rules out the portal (invitations, single sign-on): ${missingPathLengths(chain).join(', and ')}`,
      ]),
  ...(canSignCrls(chain.certificate)
    ? []
    : [
        `${chain.certificate.commonName} lacks the key usage cRLSign: members use its revocation list, but openssl and other programs reject it`,
      ]),
];
