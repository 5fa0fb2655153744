// Parses the common parts of certificates and revocation lists (RFC 5280 4.1, 5.1), without checking their values.

import { toX509Certificate } from './certificate.ts';
import { contextTag, DerError, type DerValue, derTags, expectTag, readChildren, readOid, readValue } from './der.ts';
import { TextCache } from './text-cache.ts';

export interface AlgorithmField {
  readonly oid: string;
  /** The complete DER encoding of the AlgorithmIdentifier, including its parameters. */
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
  /** Whether the critical flag is encoded explicitly. DER requires the flag to be omitted when it is false. */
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

/**
 * Splits a certificate or revocation list into its signed part, algorithm and signature. `inner` holds the fields of
 * the signed part.
 * @throws {@link DerError} if the structure is malformed.
 */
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

/**
 * Parses the AlgorithmIdentifier of a signature.
 * @throws {@link DerError} if it is missing or malformed.
 */
export function readAlgorithm(value: DerValue | undefined): AlgorithmField {
  const [oid] = readChildren(value, derTags.sequence, 'the signature algorithm');
  return { oid: readOid(oid, 'the signature algorithm'), whole: value?.whole ?? Buffer.alloc(0) };
}

/**
 * Returns the complete encoding of a distinguished name.
 * @throws {@link DerError} if the name is missing or is not a sequence.
 */
export const readName = (value: DerValue | undefined, what: string): Buffer =>
  expectTag(value, derTags.sequence, what).whole;

/** An attribute of a distinguished name. */
export interface Attribute {
  readonly oid: string;
  readonly tag: number;
  readonly content: Buffer;
}

/**
 * Parses a distinguished name in DER into its attributes.
 * @throws {@link DerError} if the name is malformed.
 */
export const attributesOf = (name: Buffer): Attribute[] =>
  readChildren(readValue(name), derTags.sequence, 'a name').flatMap((part) => {
    const fields = readChildren(part, derTags.set, 'a part of a name');
    if (fields.length === 0) throw new DerError('a part of a name is empty');
    return fields.map((field) => {
      const [oid, value, ...rest] = readChildren(field, derTags.sequence, 'a field of a name');
      if (value === undefined || rest.length > 0) throw new DerError('a field of a name is not a type and a value');
      return { oid: readOid(oid, "a name field's type"), tag: value.tag, content: value.content };
    });
  });

/** Formats the octets of a serial number as Node does (hexadecimal, without the sign octet), but in lower case. */
export const serialOf = (octets: Buffer): string => octets.toString('hex').replace(/^00(?=[89a-f])/, '');

export const isTime = (value: DerValue | undefined): boolean =>
  value?.tag === derTags.utcTime || value?.tag === derTags.generalizedTime;

/**
 * Parses a UTCTime or GeneralizedTime.
 * @throws {@link DerError} if the value is missing or has another type.
 */
export function readTime(value: DerValue | undefined, what: string): TimeField {
  if (value === undefined) throw new DerError(`${what} is missing`);
  if (!isTime(value)) throw new DerError(`${what} is not a time`);
  const text = value.content.toString('latin1');
  return value.tag === derTags.utcTime
    ? { kind: 'UTCTime', text, date: dateOf(/^\d{2}/.test(text) ? century(text) : '') }
    : { kind: 'GeneralizedTime', text, date: dateOf(text) };
}

/** Adds the century to a UTCTime. Years from 50 to 99 are in the 20th century (RFC 5280 4.1.2.5.1). */
const century = (text: string): string => `${Number(text.slice(0, 2)) >= 50 ? '19' : '20'}${text}`;

function dateOf(text: string): Date | undefined {
  const match = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)?(\.\d+)?(Z|[+-]\d{4})$/.exec(text);
  if (match === null) return undefined;
  const [, year, month, day, hour, minute, second = '00', , zone = 'Z'] = match;
  const offset = zone === 'Z' ? zone : `${zone.slice(0, 3)}:${zone.slice(3)}`;
  const plain = `${year}-${month}-${day}T${hour}:${minute}:${second}`;
  const date = new Date(`${plain}${offset}`);
  // JavaScript reads the 31st of a shorter month as a day of the next month, so check that the date round-trips.
  const real = new Date(`${plain}Z`);
  return Number.isNaN(date.getTime()) || real.toISOString().slice(0, 19) !== plain ? undefined : date;
}

/**
 * Parses a sequence of extensions, without interpreting their values.
 * @throws {@link DerError} if the sequence is malformed.
 */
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

/**
 * Returns the value inside the explicit tag `[number]`, or undefined if `values` has no such tag.
 * @throws {@link DerError} if the tag does not contain exactly one value.
 */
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
  /** The content octets of the serial number's DER integer. */
  readonly serial: Buffer;
  /** The signature algorithm as stated inside the signed part. */
  readonly innerAlgorithm: AlgorithmField;
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly notBefore: TimeField;
  readonly notAfter: TimeField;
  readonly publicKey: Buffer;
  /** Whether the certificate has an issuerUniqueID or a subjectUniqueID. */
  readonly hasUniqueIds: boolean;
  /** Undefined if the extensions field is absent. */
  readonly extensions: readonly ExtensionField[] | undefined;
}

/**
 * Parses the fields of a certificate in DER.
 * @throws {@link DerError} if the certificate is malformed.
 */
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

/** Caches parsed fields, because every chain check reads the extensions of the same few CAs. */
const recentFields = new TextCache<CertificateFields>(64 * 1024);

/**
 * Returns the fields of a certificate that OpenSSL has already parsed.
 * @throws {@link DerError} if the certificate is not strict DER. This can happen because OpenSSL is more lenient.
 */
export const certificateFieldsOf = ({ pem }: { readonly pem: string }): CertificateFields =>
  recentFields.getOrCompute(pem, () => readCertificateFields(toX509Certificate(pem, 'the certificate').raw));

export interface CrlEntryFields {
  /** Lower-case hexadecimal, as Node shows a certificate's serial. */
  readonly serial: string;
  /** The content octets of the serial number's DER integer. */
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

/**
 * Parses the fields of a revocation list in DER.
 * @throws {@link DerError} if the list is malformed.
 */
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
 * Whether DER data is a revocation list rather than a certificate. A list has a time directly after its issuer, whereas
 * a certificate has a sequence there. Only a certificate can start with a version in the tag `[0]`.
 */
export function looksLikeRevocationList(der: Buffer): boolean {
  const [signed] = readChildren(readValue(der), derTags.sequence, 'it');
  const parts = readChildren(signed, derTags.sequence, 'the signed part');
  const [first] = parts;
  if (first?.tag === contextTag(0, true)) return false;
  return isTime(first?.tag === derTags.integer ? parts[3] : parts[2]);
}
