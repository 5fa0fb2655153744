// Checks whether a CA that was created elsewhere can be used, by finding everything that would make verifiers reject
// its certificates.

import { createHash, type KeyObject } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { pathLengthOf } from '../verify/chain.ts';
import { strengthFindings } from '../verify/content.ts';
import { goSupportFindings } from '../verify/go-support.ts';
import {
  type AuthorityChain,
  type Certificate,
  isSignedBy,
  issuersOf,
  keyMatchesCertificate,
  publicKeyOf,
} from '../x509/certificate.ts';
import { DerError } from '../x509/der.ts';
import {
  anyExtendedKeyUsage,
  clientAuth,
  extendedUsages,
  extensionName,
  findExtension,
  keyUsages,
  serverAuth,
  type UsageBit,
} from '../x509/extensions.ts';
import { attributesOf, type CertificateFields, certificateFieldsOf } from '../x509/fields.ts';
import { keyProblems, publicKeyDer } from '../x509/keys.ts';
import { nameConstraintViolations, restrictsSubjects } from '../x509/name-constraints.ts';
import type { SubjectName } from '../x509/names.ts';
import { policyListProblems, policyValidationProblems } from './certificate-policies.ts';

interface ForeignAuthority {
  /** The signing certificate, then its issuers up to the root in any order. Other certificates are ignored. */
  readonly certificates: readonly [Certificate, ...Certificate[]];
  /** The CA's key, or its public key. */
  readonly key: KeyObject;
  readonly now: Date;
}

/** Critical extensions that both OpenSSL and Go support. Verifiers must reject others (RFC 5280 4.2). */
const known: readonly string[] = ['2.5.29.15', '2.5.29.17', '2.5.29.19', '2.5.29.30', '2.5.29.32', '2.5.29.37'];

const isValidAt = ({ notBefore, notAfter }: Certificate, now: Date): boolean => notBefore <= now && now < notAfter;

/**
 * Moves the certificate for a key to the front. If there are several, it is the valid one that expires last. If there
 * is none, the order is kept.
 */
export function withOwnCertificateFirst({
  certificates,
  key,
  now,
}: ForeignAuthority): ForeignAuthority['certificates'] {
  const [own] = certificates
    .filter((each) => keyMatchesCertificate(key, each))
    .sort((a, b) => +isValidAt(b, now) - +isValidAt(a, now) || +b.notAfter - +a.notAfter);
  return own === undefined ? certificates : [own, ...certificates.filter((each) => each !== own)];
}

/**
 * Checks that a CA can be used, and returns its chain in signing order.
 * @throws {@link PkiError} `authority-refused` if it cannot. The message lists every reason.
 */
export function validateAuthorityChain({ certificates, key, now }: ForeignAuthority): AuthorityChain {
  const [certificate, ...others] = certificates;
  const valid = others.filter((each) => isValidAt(each, now));
  // A chain with an invalid certificate is only built to report that certificate.
  const issuers = issuersOf(certificate, valid) ?? issuersOf(certificate, others);
  const publicKey = publicKeyOf(certificate);
  const reasons = publicKey === undefined ? [`${nameOf(certificate)} has an unreadable key`] : keyProblems(publicKey);
  if (!keyMatchesCertificate(key, certificate)) reasons.push(`the key is not that of ${nameOf(certificate)}`);
  const chain = [certificate, ...(issuers ?? [])];
  for (const [below, each] of chain.entries()) {
    const own = reasonsAgainst(each, below, chain.slice(below + 1), now);
    reasons.push(...own.map((reason) => `${nameOf(each)}: ${reason}`));
  }
  if (issuers === undefined) {
    const last = endOfChain(certificate, others);
    reasons.push(`${nameOf(last)} has no complete chain to a root; its issuer is ${last.issuer}`);
  }
  if (issuers !== undefined && reasons.length === 0) return { certificate, issuers };
  const askAgain = 'ask for a valid certificate with CA:TRUE, keyCertSign and cRLSign; it needs no other extensions';
  const hints = [
    !certificate.isAuthority && askAgain,
    !keyMatchesCertificate(key, certificate) &&
      'use the certificate that was issued for this key or its signing request',
    issuers === undefined && '--root needs the certificates of that issuer and of all CAs above it, in one file',
    chain.some(exceedsPathLength) && 'ask for a certificate from a CA whose path length allows a CA below it',
    ...chain.flatMap((each) => goSupportFindings(each, '')).map(({ hint }) => hint),
  ];
  const hint = hints.filter(Boolean).join('; ') || askAgain;
  throw new PkiError('authority-refused', `this CA cannot be used: ${reasons.join('; ')}`, { reasons, hint });
}

/** The highest certificate of an incomplete chain. */
function endOfChain(certificate: Certificate, others: readonly Certificate[]): Certificate {
  const issuer = others.find((each) => each.isAuthority && isSignedBy(certificate, each));
  const remaining = others.filter((each) => each !== issuer);
  return issuer === undefined ? certificate : endOfChain(issuer, remaining);
}

const exceedsPathLength = (certificate: Certificate, below: number): boolean =>
  below > (pathLengthOf(certificate) ?? Number.POSITIVE_INFINITY);

const nameOf = ({ commonName, serial }: Certificate): string => (commonName === '' ? `serial ${serial}` : commonName);

/**
 * Returns the reasons why one certificate of a CA's chain is unusable.
 * @param below - The number of CAs between this certificate and a leaf.
 * @param above - Its issuers, with the root last.
 */
function reasonsAgainst(certificate: Certificate, below: number, above: readonly Certificate[], now: Date): string[] {
  // Skip `weak-key` for the signing CA, because `keyProblems` has already applied stricter rules to its key.
  const strength = strengthFindings(certificate, nameOf(certificate));
  const reasons = strength.filter(({ code }) => below > 0 || code !== 'weak-key').map(({ message }) => message);
  if (!certificate.isAuthority) reasons.push('it is not a CA (basicConstraints CA:TRUE)');
  if (now >= certificate.notAfter) reasons.push(`it expired at ${certificate.notAfter.toISOString()}`);
  if (now < certificate.notBefore) reasons.push(`it is not valid before ${certificate.notBefore.toISOString()}`);
  if (exceedsPathLength(certificate, below))
    reasons.push(`it allows ${pathLengthOf(certificate)} CAs below it, but there would be ${below}`);
  try {
    if (restrictsSubjects(certificate))
      reasons.push(
        'its name constraints require a directory name, which the subjects of members and users do not have',
      );
    const fields = certificateFieldsOf(certificate);
    // Verifiers ignore the policy constraints of a root. The longest chain also has the portal's CA and a leaf.
    const ofPolicies = above.length === 0 ? [] : policyValidationProblems(fields, below + 2);
    return [...reasons, ...fieldReasons(fields), ...ofPolicies, ...issuerReasons(certificate, above)];
  } catch (error) {
    if (!(error instanceof DerError)) throw error;
    return [...reasons, `it is not DER: ${error.message}`];
  }
}

const emailAddress = '1.2.840.113549.1.9.1';

/** Returns the reasons why a CA's certificate does not fit the CAs above it. */
function issuerReasons(certificate: Certificate, above: readonly Certificate[]): string[] {
  const [parent] = above;
  if (parent === undefined) return [];
  const { subject, issuer } = certificateFieldsOf(certificate);
  // Name constraints apply to the names of lower CAs too, including an email address in the subject.
  const addresses = attributesOf(subject)
    .filter(({ oid }) => oid === emailAddress)
    .map(({ content }): SubjectName => ({ kind: 'email', value: content.toString('latin1') }));
  const reasons = above.flatMap((each) => nameConstraintViolations(each, [...certificate.names, ...addresses], ''));
  // OpenSSL normalises names before it compares them, whereas Go compares their bytes.
  if (!issuer.equals(certificateFieldsOf(parent).subject))
    reasons.push(
      `the name of its issuer is encoded differently than in the certificate of ${nameOf(parent)}, so Go clients such as etcdctl find no chain`,
    );
  return reasons;
}

/**
 * Whether a certificate allows a key usage. Without the keyUsage extension, it allows every usage. CAs that were
 * created with keytool or plain openssl lack that extension.
 */
const mayUse = (fields: CertificateFields, usage: UsageBit): boolean => keyUsages(fields)?.includes(usage) ?? true;

/** Whether verifiers accept revocation lists signed by this CA. Many CAs, such as kubeadm's, lack cRLSign. */
export const canSignCrls = (certificate: Certificate): boolean => mayUse(certificateFieldsOf(certificate), 'cRLSign');

function fieldReasons(fields: CertificateFields): string[] {
  const reasons = fields.version === 3 ? [] : [`it has version ${fields.version}, and only version 3 has extensions`];
  if (!mayUse(fields, 'keyCertSign')) reasons.push('it is not allowed to sign certificates (keyCertSign is missing)');
  const allowed = extendedUsages(fields);
  const wanted = [serverAuth, clientAuth];
  if (allowed && !wanted.every((each) => allowed.includes(each))) {
    const note = allowed.includes(anyExtendedKeyUsage) ? ' (OpenSSL does not accept anyExtendedKeyUsage for them)' : '';
    reasons.push(`its extended key usage does not allow serverAuth and clientAuth${note}`);
  }
  const unknown = (fields.extensions ?? []).filter(({ critical, oid }) => critical && !known.includes(oid));
  for (const { oid } of unknown) reasons.push(`it has an unsupported critical extension: ${extensionName(oid)}`);
  return [...reasons, ...policyListProblems(fields)];
}

/** Whether a CA has name constraints. Verifiers then reject certificates with other names. */
export const hasNameConstraints = (certificate: Certificate): boolean =>
  findExtension(certificateFieldsOf(certificate), 'nameConstraints') !== undefined;

/**
 * Whether Quorate created this CA certificate, judging by its subject key identifier. Other tools derive it
 * differently.
 */
export function isCreatedByQuorate(certificate: Certificate): boolean {
  const key = publicKeyOf(certificate);
  const identifier = findExtension(certificateFieldsOf(certificate), 'subjectKeyIdentifier')?.value.subarray(2);
  return (
    key !== undefined &&
    identifier?.equals(createHash('sha256').update(publicKeyDer(key)).digest().subarray(0, 20)) === true
  );
}
