// Parses certificates with Node's built-in parser (OpenSSL). That parser needs no extra dependency, and is independent
// of the library that signs our certificates.

import { createPrivateKey, hash, type KeyObject, X509Certificate } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { type KeyType, keyFromPem, keyTypeOf, publicKeyDer } from './keys.ts';
import { checkName, type NameKind, type SubjectName } from './names.ts';
import type { ExtendedUsage } from './profiles.ts';
import { TextCache } from './text-cache.ts';

/** The content of a certificate, as plain data. */
export interface Certificate {
  /** Lower-case hexadecimal. */
  readonly serial: string;
  readonly commonName: string;
  readonly organization: string | undefined;
  readonly issuer: string;
  /** The subject alternative names, normalised. Names that we do not accept are in `otherNames`, unchanged. */
  readonly names: readonly SubjectName[];
  readonly otherNames: readonly string[];
  readonly extendedUsages: readonly ExtendedUsage[];
  readonly isAuthority: boolean;
  readonly notBefore: Date;
  readonly notAfter: Date;
  /** SHA-256 of the DER form, lower-case hexadecimal. */
  readonly fingerprint: string;
  readonly pem: string;
}

/** The length of a day, the unit in which validity periods are given. */
export const dayMs = 86_400_000;

const extendedUsageNames: Readonly<Record<string, ExtendedUsage>> = {
  '1.3.6.1.5.5.7.3.1': 'serverAuth',
  '1.3.6.1.5.5.7.3.2': 'clientAuth',
};

/**
 * Matches one subject alternative name as Node prints it, such as `DNS:example.org`. Node writes the value as a JSON
 * string if it would otherwise be ambiguous.
 */
const printedName = /([A-Za-z][A-Za-z ]*):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g;
const kindsByLabel: Readonly<Record<string, NameKind>> = { DNS: 'dns', 'IP Address': 'ip', email: 'email', URI: 'uri' };

/** Each of these caches has room for the certificates of about 10,000 users. */
const parsed = new TextCache<Certificate>(8 * 1024 ** 2);
const typesOfKeys = new TextCache<KeyType | undefined>(8 * 1024 ** 2);
const digests = new TextCache<string>(8 * 1024 ** 2);
const signatures = new TextCache<boolean>(4 * 1024 ** 2);
const keyMatches = new TextCache<boolean>(2 * 1024 ** 2);

/** Hashes a text for use as a cache key. This keeps the caches small, and keeps private keys out of them. */
const sha256 = (text: string): string => hash('sha256', text, 'base64');
const digestOf = ({ pem }: Pick<Certificate, 'pem'>): string => digests.getOrCompute(pem, () => sha256(pem));

/**
 * Parses the first certificate in `pem`. `where` names its source in messages.
 * @throws {@link PkiError} `certificate-unreadable` if there is no well-formed certificate.
 */
export function parseCertificate(pem: string | Buffer, where: string): Certificate {
  if (typeof pem !== 'string' || pem.includes('PRIVATE KEY')) return describe(pem, where);
  // Return a copy, because the code that builds chains uses object identity to distinguish duplicates in one file.
  return { ...parsed.getOrCompute(pem, () => describe(pem, where)) };
}

/** Returns the cached certificate whose PEM form is exactly `text`, or undefined if there is none. */
export function findParsedCertificate(text: string): Certificate | undefined {
  const known = parsed.get(text);
  return known?.pem === text ? { ...known } : undefined;
}

function describe(pem: string | Buffer, where: string): Certificate {
  const x509 = toX509Certificate(pem, where);
  const subject = fieldsOf(x509.subject);
  const usages = x509.keyUsage ?? [];
  return {
    serial: x509.serialNumber.toLowerCase(),
    commonName: subject.get('CN') ?? '',
    organization: subject.get('O'),
    issuer: fieldsOf(x509.issuer).get('CN') ?? '',
    ...namesOf(printedNames(x509, where)),
    extendedUsages: usages.flatMap((oid) => extendedUsageNames[oid] ?? []),
    isAuthority: x509.ca,
    notBefore: new Date(x509.validFrom),
    notAfter: new Date(x509.validTo),
    fingerprint: x509.fingerprint256.replaceAll(':', '').toLowerCase(),
    pem: x509.toString(),
  };
}

/** The object identifier of the subjectAltName extension, 2.5.29.17, encoded in DER. */
const subjectAltNameOid = Buffer.from('0603551d11', 'hex');

/**
 * Returns the subject alternative names as Node prints them, or throws if the extension is malformed. For a malformed
 * extension, Node.js itself returns null or undefined, or throws, depending on its version.
 */
function printedNames(x509: X509Certificate, where: string): string {
  let cause: unknown;
  try {
    const printed = x509.subjectAltName;
    if (typeof printed === 'string') return printed;
    if (!x509.raw.includes(subjectAltNameOid)) return '';
  } catch (error) {
    cause = error;
  }
  const what = `the subject alternative names of the certificate in ${where} are malformed`;
  throw new PkiError('certificate-unreadable', what, { where, hint: 'issue the certificate again', cause });
}

/** Caches parsed certificates. Checks read each certificate many times, and parsing takes most of their time. */
const opened = new TextCache<X509Certificate>(8 * 1024 ** 2);

/** Returns Node's object for a certificate, to check signatures and keys. */
export function toX509Certificate(pem: string | Buffer, where: string): X509Certificate {
  return typeof pem === 'string' ? opened.getOrCompute(pem, () => readX509(pem, where)) : readX509(pem, where);
}

function readX509(pem: string | Buffer, where: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch (cause) {
    const hint = 'a certificate in PEM begins with -----BEGIN CERTIFICATE-----';
    throw new PkiError('certificate-unreadable', `${where} contains no readable certificate`, { where, hint, cause });
  }
}

/**
 * Parses a distinguished name as Node prints it, in `KEY=value` lines. The fields of one relative distinguished name
 * (RDN) share a line, separated by ` + `. OpenSSL escapes both separators inside values. If a key is repeated, the last
 * value wins, as in Go. For an empty subject, Node returns undefined, contrary to its type declarations.
 */
function fieldsOf(printed: string | undefined): Map<string, string> {
  const fields = new Map<string, string>();
  for (const line of printed?.split(/\n| \+ /) ?? []) {
    const border = line.indexOf('=');
    if (border > 0) fields.set(line.slice(0, border), unescapeField(line.slice(border + 1)));
  }
  return fields;
}

/** Removes the escapes of RFC 2253 2.4: `\,` stands for a comma, and `\0A` for the octet 0x0A. */
function unescapeField(value: string): string {
  return value.replace(/\\([0-9A-F]{2})|\\(.)/gi, (_, octet: string | undefined, plain: string | undefined) =>
    octet === undefined ? (plain ?? '') : String.fromCharCode(Number.parseInt(octet, 16)),
  );
}

function namesOf(printed: string): { names: SubjectName[]; otherNames: string[] } {
  const names: SubjectName[] = [];
  const otherNames: string[] = [];
  for (const [whole, label = '', value = ''] of printed.matchAll(printedName)) {
    const verdict = checkName(value.startsWith('"') ? String(JSON.parse(value)) : value);
    if (verdict.accepted && verdict.name.kind === kindsByLabel[label]) names.push(verdict.name);
    else otherNames.push(whole.replace(/, $/, ''));
  }
  return { names, otherNames };
}

/**
 * Whether `ca` signed `leaf`: the names match and the signature is valid. False for keys and algorithms that OpenSSL
 * does not support.
 */
export function isSignedBy(leaf: Pick<Certificate, 'pem'>, ca: Pick<Certificate, 'pem'>): boolean {
  return signatures.getOrCompute(digestOf(leaf) + digestOf(ca), () => verifySignature(leaf, ca));
}

/** Makes `isSignedBy` true without a verification. The caller must have other proof. */
export function rememberSignature(leaf: Pick<Certificate, 'pem'>, ca: Pick<Certificate, 'pem'>): void {
  signatures.getOrCompute(digestOf(leaf) + digestOf(ca), () => true);
}

function verifySignature(leaf: Pick<Certificate, 'pem'>, ca: Pick<Certificate, 'pem'>): boolean {
  const issuer = toX509Certificate(ca.pem, 'the authority');
  const subject = toX509Certificate(leaf.pem, 'the certificate');
  try {
    return subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
  } catch {
    return false;
  }
}

/**
 * Returns the certificate's public key, or undefined if the key is damaged or of an unknown type. A certificate with
 * such a key can still be parsed.
 */
export function publicKeyOf({ pem }: Pick<Certificate, 'pem'>): KeyObject | undefined {
  const certificate = toX509Certificate(pem, 'the certificate');
  try {
    return certificate.publicKey;
  } catch {
    return undefined;
  }
}

/**
 * Whether a certificate was issued for `key`, which may be public or private. This avoids `KeyObject.equals`: for keys
 * of different types, that method leaves an error in OpenSSL's queue, and the next unrelated read of a key fails.
 */
export function keyMatchesCertificate(key: KeyObject, certificate: Pick<Certificate, 'pem'>): boolean {
  const own = publicKeyOf(certificate);
  if (own === undefined) return false;
  // Compare EC keys directly where possible, because exporting them takes longer than parsing them.
  const isComparable = key.type === 'private' && key.asymmetricKeyType === 'ec' && own.asymmetricKeyType === 'ec';
  if (isComparable) return toX509Certificate(certificate.pem, 'the certificate').checkPrivateKey(key);
  return publicKeyDer(own).equals(publicKeyDer(key));
}

/**
 * Whether a certificate was issued for a private key in PEM. False if there is no certificate.
 * @throws {@link PkiError} `key-unreadable` if the key cannot be parsed.
 */
export function keyPemMatches(
  keyPem: string,
  where: string,
  certificate: Pick<Certificate, 'pem'> | undefined,
): boolean {
  const pair = sha256(keyPem) + (certificate === undefined ? '' : digestOf(certificate));
  return keyMatches.getOrCompute(pair, () => {
    const key = keyFromPem(keyPem, where);
    return certificate !== undefined && keyMatchesCertificate(key, certificate);
  });
}

/** Whether two certificates are for the same public key. */
export function haveSameKey(one: Pick<Certificate, 'pem'>, other: Pick<Certificate, 'pem'>): boolean {
  const key = publicKeyOf(one);
  return key !== undefined && keyMatchesCertificate(key, other);
}

/** Whether two PEM texts are a certificate and its unencrypted private key. False if either can't be parsed. */
export function isKeyPair(certificatePem: string, keyPem: string): boolean {
  try {
    return new X509Certificate(certificatePem).checkPrivateKey(createPrivateKey(keyPem));
  } catch {
    return false;
  }
}

/**
 * Returns the type of a certificate's key. Undefined if we do not generate that type, or this Node.js can't read it.
 */
export function certificateKeyType({ pem }: Pick<Certificate, 'pem'>): KeyType | undefined {
  try {
    return typesOfKeys.getOrCompute(pem, () => keyTypeOf(toX509Certificate(pem, 'the certificate').publicKey));
  } catch {
    return undefined;
  }
}

// Finds the issuers of a certificate, up to the root.

/** A signing certificate and its issuers. */
export interface AuthorityChain {
  readonly certificate: Certificate;
  /** The CAs above `certificate`, each signed by the next, with the root last. Empty if `certificate` is the root. */
  readonly issuers: readonly Certificate[];
}

/** Returns all certificates of a chain, with the signing certificate first and the root last. */
export const certificatesOf = ({ certificate, issuers }: AuthorityChain): readonly Certificate[] => [
  certificate,
  ...issuers,
];

/** The certificate that clients and servers trust. */
export const rootOf = ({ certificate, issuers }: AuthorityChain): Certificate => issuers.at(-1) ?? certificate;

/** The CA certificates to present after a leaf. The root is left out, because the other side already has it. */
export const intermediatesOf = ({ certificate, issuers }: AuthorityChain): readonly Certificate[] =>
  issuers.length === 0 ? [] : [certificate, ...issuers.slice(0, -1)];

export const pemOf = (certificates: readonly Certificate[]): string => certificates.map(({ pem }) => pem).join('');

/** Whether a certificate is self-signed. This includes a renewed root: a new certificate for the same key. */
export const isRoot = (certificate: Certificate): boolean => isSignedBy(certificate, certificate);

/**
 * Finds the issuers of a certificate among `others`, following signatures rather than the order of the file. A file may
 * have several certificates of one CA, such as a cross-signed root. The shortest chain is chosen, and then the
 * certificates that expire last.
 * @returns The issuers with the root last, an empty list for a root, or undefined if an issuer is missing.
 */
export function issuersOf(
  certificate: Certificate,
  others: readonly Certificate[],
): readonly Certificate[] | undefined {
  const unused = new Set(others.filter(({ isAuthority }) => isAuthority).sort((a, b) => +b.notAfter - +a.notAfter));
  const ways: (readonly Certificate[])[] = [[]];
  // The loop also visits the chains that it adds, so the search is breadth-first.
  for (const way of ways) {
    const last = way.at(-1) ?? certificate;
    if (isRoot(last)) return way;
    for (const issuer of unused) if (isSignedBy(last, issuer) && unused.delete(issuer)) ways.push([...way, issuer]);
  }
  return undefined;
}
