// Parses the common parts of certificates and revocation lists (RFC 5280 4.1, 5.1), without checking their values.

import { toX509Certificate } from './certificate.js';
import { contextTag, DerError, type DerValue, derTags, expectTag, readChildren, readOid, readValue } from './der.js';
import { TextCache } from './text-cache.js';

export interface AlgorithmField {
  readonly oid: string;
  /** The complete encoding, with parameters. */
  readonly whole: Buffer;
}

export interface TimeField {
  readonly kind: 'UTCTime' | 'GeneralizedTime';
  readonly text: string;
  /** Undefined if the text is not a time. */
  readonly date: Date | undefined;
}

export interface ExtensionField {
  readonly oid: string;
  readonly critical: boolean;
  /** Whether the flag is present, which DER does not allow for `false`. */
  readonly marked: boolean;
  readonly value: Buffer;
}

/** The signature and what it signs. */
export interface SignedFields {
  /** The signed octets. */
  readonly signed: Buffer;
  /** The outer signatureAlgorithm field. */
  readonly algorithm: AlgorithmField;
  readonly signature: Buffer;
}

/** Parses the three parts of a signed structure. @throws DerError */
export function readSignedFields(value: DerValue): SignedFields & { readonly inner: readonly DerValue[] } {
  const [signed, algorithm, signature, ...rest] = readChildren(value, derTags.sequence, 'it');
  if (rest.length > 0) throw new DerError('data follows its signature');
  const inner = readChildren(signed, derTags.sequence, 'the signed part');
  const [unused, ...octets] = expectTag(signature, derTags.bitString, 'the signature').content;
  if (unused !== 0) throw new DerError('its signature does not have whole octets');
  return {
    inner,
    signed: expectTag(signed, derTags.sequence, 'the signed part').whole,
    algorithm: readAlgorithm(algorithm),
    signature: Buffer.from(octets),
  };
}

/** @throws DerError */
export function readAlgorithm(value: DerValue | undefined): AlgorithmField {
  const [oid] = readChildren(value, derTags.sequence, 'the signature algorithm');
  return { oid: readOid(oid, 'the signature algorithm'), whole: value?.whole ?? Buffer.alloc(0) };
}

/** Returns the complete encoding of a name. @throws DerError */
export const readName = (value: DerValue | undefined, what: string): Buffer =>
  expectTag(value, derTags.sequence, what).whole;

/** The octets of an integer, as Node shows a certificate's serial, in lower case. */
export const serialOf = (octets: Buffer): string => octets.toString('hex').replace(/^00(?=[89a-f])/, '');

export const isTime = (value: DerValue | undefined): boolean =>
  value?.tag === derTags.utcTime || value?.tag === derTags.generalizedTime;

/** @throws DerError */
export function readTime(value: DerValue | undefined, what: string): TimeField {
  if (value === undefined) throw new DerError(`${what} is missing`);
  if (!isTime(value)) throw new DerError(`${what} is not a time`);
  const text = value.content.toString('latin1');
  return value.tag === derTags.utcTime
    ? { kind: 'UTCTime', text, date: dateOf(/^\d{2}/.test(text) ? century(text) : '') }
    : { kind: 'GeneralizedTime', text, date: dateOf(text) };
}

/** RFC 5280 4.1.2.5.1: years from 50 on are in the 20th century. */
const century = (text: string): string => `${Number(text.slice(0, 2)) >= 50 ? '19' : '20'}${text}`;

function dateOf(text: string): Date | undefined {
  const match = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)?(\.\d+)?(Z|[+-]\d{4})$/.exec(text);
  if (match === null) return undefined;
  const [, year, month, day, hour, minute, second = '00', , zone = 'Z'] = match;
  const offset = zone === 'Z' ? zone : `${zone.slice(0, 3)}:${zone.slice(3)}`;
  const plain = `${year}-${month}-${day}T${hour}:${minute}:${second}`;
  const date = new Date(`${plain}${offset}`);
  // JavaScript reads the 31st of a shorter month as the first of the next one.
  const real = new Date(`${plain}Z`);
  return Number.isNaN(date.getTime()) || real.toISOString().slice(0, 19) !== plain ? undefined : date;
}

/** @throws DerError */
export const readExtensions = (value: DerValue | undefined): ExtensionField[] =>
  readChildren(value, derTags.sequence, 'the list of extensions').map((extension) => {
    const [oid, ...rest] = readChildren(extension, derTags.sequence, 'an extension');
    const octets = expectTag(rest.at(-1), derTags.octetString, "an extension's value").content;
    if (rest.length > 2) throw new DerError('an extension has more than a critical flag and a value');
    const mark =
      rest.length > 1 ? expectTag(rest[0], derTags.boolean, "an extension's critical flag").content : undefined;
    const critical = mark !== undefined && mark[0] !== 0;
    return { oid: readOid(oid, "an extension's type"), critical, marked: mark !== undefined, value: octets };
  });

/** Returns the value inside `[n]`, if it is present. @throws DerError */
export function readTagged(values: readonly DerValue[], number: number, what: string): DerValue | undefined {
  const found = values.find(({ tag }) => tag === contextTag(number, true));
  if (found === undefined) return undefined;
  const [value, ...rest] = readChildren(found, contextTag(number, true), what);
  if (value === undefined || rest.length > 0) throw new DerError(`${what} is not a single value`);
  return value;
}

/** The fields of a certificate (RFC 5280 4.1), unchecked. */
export interface CertificateFields extends SignedFields {
  readonly kind: 'certificate';
  /** 1, 2 or 3. Invalid values are kept. */
  readonly version: number;
  /** The octets of the integer. */
  readonly serial: Buffer;
  /** The algorithm in the signed part. */
  readonly innerAlgorithm: AlgorithmField;
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly notBefore: TimeField;
  readonly notAfter: TimeField;
  readonly publicKey: Buffer;
  /** issuerUniqueID or subjectUniqueID. */
  readonly hasUniqueIds: boolean;
  /** Undefined if the extensions field is absent. */
  readonly extensions: readonly ExtensionField[] | undefined;
}

/** @throws DerError */
export function readCertificateFields(der: Buffer): CertificateFields {
  const { inner, ...around } = readSignedFields(readValue(der));
  const versioned = readTagged(inner, 0, 'the version');
  const version =
    versioned === undefined ? 1 : 1 + (expectTag(versioned, derTags.integer, 'the version').content[0] ?? 0);
  const [serial, algorithm, issuer, validity, subject, key, ...more] = versioned === undefined ? inner : inner.slice(1);
  const [notBefore, notAfter, ...rest] = readChildren(validity, derTags.sequence, 'the validity');
  if (rest.length > 0) throw new DerError('its validity has more than two times');
  const list = readTagged(more, 3, 'the extensions');
  return {
    kind: 'certificate',
    ...around,
    version,
    serial: expectTag(serial, derTags.integer, 'the serial number').content,
    innerAlgorithm: readAlgorithm(algorithm),
    issuer: readName(issuer, 'the issuer'),
    subject: readName(subject, 'the subject'),
    notBefore: readTime(notBefore, 'notBefore'),
    notAfter: readTime(notAfter, 'notAfter'),
    publicKey: expectTag(key, derTags.sequence, 'the public key').whole,
    hasUniqueIds: more.some(({ tag }) => tag === contextTag(1) || tag === contextTag(2)),
    extensions: list === undefined ? undefined : readExtensions(list),
  };
}

/** Every chain check reads the extensions of the same few CAs. */
const recentFields = new TextCache<CertificateFields>(64 * 1024);

/**
 * The fields of a certificate that OpenSSL has parsed. @throws DerError if it is not strict DER; OpenSSL is more
 * lenient
 */
export const certificateFieldsOf = ({ pem }: { readonly pem: string }): CertificateFields =>
  recentFields.getOrCompute(pem, () => readCertificateFields(toX509Certificate(pem, 'the certificate').raw));

export interface CrlEntryFields {
  /** Lower-case hexadecimal, as Node shows a certificate's serial. */
  readonly serial: string;
  /** The octets of the integer. */
  readonly octets: Buffer;
  readonly revokedAt: TimeField;
  readonly extensions: readonly ExtensionField[] | undefined;
}

/** The fields of a revocation list (RFC 5280 5.1), unchecked. */
export interface RevocationListFields extends SignedFields {
  readonly kind: 'revocation list';
  readonly version: number;
  readonly innerAlgorithm: AlgorithmField;
  readonly issuer: Buffer;
  readonly thisUpdate: TimeField;
  readonly nextUpdate: TimeField | undefined;
  /** Undefined if revokedCertificates is absent. */
  readonly revoked: readonly CrlEntryFields[] | undefined;
  readonly extensions: readonly ExtensionField[] | undefined;
}

/** @throws DerError */
export function readRevocationListFields(der: Buffer): RevocationListFields {
  const { inner, ...around } = readSignedFields(readValue(der));
  const versioned = inner[0]?.tag === derTags.integer;
  const [algorithm, issuer, thisUpdate, ...rest] = versioned ? inner.slice(1) : inner;
  const nextUpdate = isTime(rest[0]) ? readTime(rest[0], 'nextUpdate') : undefined;
  const revoked = rest.find(({ tag }) => tag === derTags.sequence);
  const list = readTagged(rest, 0, 'the extensions');
  return {
    kind: 'revocation list',
    ...around,
    version: versioned ? 1 + (inner[0]?.content[0] ?? 0) : 1,
    innerAlgorithm: readAlgorithm(algorithm),
    issuer: readName(issuer, 'the issuer'),
    thisUpdate: readTime(thisUpdate, 'thisUpdate'),
    nextUpdate,
    revoked:
      revoked === undefined
        ? undefined
        : readChildren(revoked, derTags.sequence, 'the revoked certificates').map(readRevoked),
    extensions: list === undefined ? undefined : readExtensions(list),
  };
}

function readRevoked(value: Parameters<typeof readChildren>[0]): CrlEntryFields {
  const [serial, revokedAt, extensions] = readChildren(value, derTags.sequence, 'a revoked certificate');
  const { content } = expectTag(serial, derTags.integer, 'a revoked serial number');
  return {
    serial: serialOf(content),
    octets: content,
    revokedAt: readTime(revokedAt, 'a revocation date'),
    extensions: extensions === undefined ? undefined : readExtensions(extensions),
  };
}

/**
 * Whether a value is a revocation list and not a certificate. A certificate starts with a version in `[0]` or a number,
 * and its third part is then not a time.
 */
export function looksLikeRevocationList(der: Buffer): boolean {
  const [signed] = readChildren(readValue(der), derTags.sequence, 'it');
  const parts = readChildren(signed, derTags.sequence, 'the signed part');
  const [first] = parts;
  if (first?.tag === contextTag(0, true)) return false;
  return isTime(first?.tag === derTags.integer ? parts[3] : parts[2]);
}
