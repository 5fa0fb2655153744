// Creates the keys and certificates of a new CA: a root, or a root with an intermediate.

import type { KeyObject } from 'node:crypto';
import { newSerial } from '../ledger/serials.ts';
import { authoritySubjectFindings, computeValidity, rejectRequest } from '../policy/policy.ts';
import { loadSigningModule } from '../signing.ts';
import { type AuthorityKey, authorityPublicKey, openTokenKey, type TokenLogin } from '../token/key.ts';
import type { AuthorityChain } from '../x509/certificate.ts';
import { type Certificate, parseCertificate } from '../x509/certificate.ts';
import { generateKey, type KeyType, publicKeyDer } from '../x509/keys.ts';
import type { Subtree } from '../x509/name-constraints.ts';
import { profiles } from '../x509/profiles.ts';

/** The name and lifetime of a CA. */
interface AuthoritySubject {
  readonly commonName: string;
  readonly days: number;
}

export interface NewAuthorityOptions extends AuthoritySubject {
  /** The organization in the subject of the CA and of its root. */
  readonly organization?: string | undefined;
  readonly keyType: KeyType;
  readonly now: Date;
  /** A separate root that signs the CA. Without one, the CA is a root itself. */
  readonly root?: AuthoritySubject | undefined;
  /** The PKCS#11 token that holds the signing key, or on which it will be generated. */
  readonly token?: TokenLogin | undefined;
  /** Name constraints; none when absent. */
  readonly permitted?: readonly Subtree[] | undefined;
}

/** The keys and certificates of a CA that is not stored yet. */
export interface NewAuthority extends AuthorityChain {
  readonly key: AuthorityKey;
  readonly rootKey?: KeyObject;
}

/**
 * Creates the keys and certificates of a CA, without writing any files.
 * @throws {@link PkiError} `request-refused` if a name or lifetime is invalid. The message lists every reason.
 */
export async function newAuthority(options: NewAuthorityOptions): Promise<NewAuthority> {
  const { root, organization, now } = options;
  const findings = [options, ...(root === undefined ? [] : [root])].flatMap((each) => authoritySubjectFindings(each));
  if (findings.length > 0) rejectRequest(`the CA ${JSON.stringify(options.commonName)}`, findings);
  const key = await createAuthorityKey(options);
  if (root === undefined) return { key, certificate: await newCertificate('root', options, key, now), issuers: [] };
  const rootKey = await generateKey(options.keyType);
  const above = await newCertificate('root', { ...root, organization }, rootKey, now);
  const certificate = await newCertificate('intermediate', options, key, now, { key: rootKey, certificate: above });
  return { key, certificate, issuers: [above], rootKey };
}

/** Generates a key. On a token, opens the existing key or creates one. */
export const createAuthorityKey = async ({
  keyType,
  token,
}: Pick<NewAuthorityOptions, 'keyType' | 'token'>): Promise<AuthorityKey> =>
  token === undefined ? generateKey(keyType) : openTokenKey({ ...token, create: keyType });

async function newCertificate(
  profile: 'root' | 'intermediate',
  {
    commonName,
    organization,
    days,
    permitted,
  }: AuthoritySubject & Pick<NewAuthorityOptions, 'organization' | 'permitted'>,
  key: AuthorityKey,
  now: Date,
  issuer?: { readonly key: KeyObject; readonly certificate: Certificate },
): Promise<Certificate> {
  const grant = {
    serial: newSerial(now),
    profile: profiles[profile],
    commonName,
    organization,
    names: [],
    permitted,
    ...publicKeyFields(key),
    ...computeValidity(now, days, issuer?.certificate),
  };
  const { signCertificate } = await loadSigningModule();
  const pem = await signCertificate(
    grant,
    issuer === undefined ? key : { key: issuer.key, certificatePem: issuer.certificate.pem },
  );
  return parseCertificate(pem, 'the new authority');
}

export const publicKeyFields = (key: AuthorityKey): { publicKey: Uint8Array; isRsa: boolean } => ({
  publicKey: publicKeyDer(authorityPublicKey(key)),
  isRsa: authorityPublicKey(key).asymmetricKeyType === 'rsa',
});
