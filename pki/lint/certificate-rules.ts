// Lint rules for the basic fields of a certificate (RFC 5280 4.1).

import { createPublicKey } from 'node:crypto';
import { derTags, tryParseDer } from '../x509/der.ts';
import { type Attribute, attributesOf, type CertificateFields } from '../x509/fields.ts';
import { minRsaExponent } from '../x509/keys.ts';
import {
  isAfter,
  isAuthority,
  isEmptyName,
  isMinimalDerInteger,
  isSelfIssued,
  joinViolations,
  mustRule,
  type Rules,
  shouldRule,
  signatureRules,
  timeProblem,
} from './rule.ts';

const stringTags = new Map<number, string>([
  [derTags.printableString, 'PrintableString'],
  [derTags.utf8String, 'UTF8String'],
  [derTags.ia5String, 'IA5String'],
  [derTags.teletexString, 'TeletexString'],
  [derTags.bmpString, 'BMPString'],
  [0x1c, 'UniversalString'],
]);

/** The maximum length in characters of each attribute of a name, by object identifier (RFC 5280 A.1). */
const bounds: Readonly<Record<string, readonly [name: string, max: number]>> = {
  '2.5.4.3': ['the common name', 64],
  '2.5.4.5': ['the serial number of the subject', 64],
  '2.5.4.7': ['the locality', 128],
  '2.5.4.8': ['the state', 128],
  '2.5.4.10': ['the organization', 64],
  '2.5.4.11': ['the organizational unit', 64],
  '2.5.4.12': ['the title', 64],
};

const country = '2.5.4.6';
/**
 * The attributes of type IA5String: domainComponent and emailAddress (RFC 5280 A.1). All others are a DirectoryString
 * or a PrintableString.
 */
const ia5Attributes: readonly string[] = ['0.9.2342.19200300.100.1.25', '1.2.840.113549.1.9.1'];

const both = ({ issuer, subject }: CertificateFields): Attribute[] => [
  ...attributesOf(issuer),
  ...attributesOf(subject),
];

/** The length in characters for UTF-8, otherwise in octets. */
const lengthOf = ({ tag, content }: Attribute): number =>
  tag === derTags.utf8String ? [...content.toString('utf8')].length : content.length;

/**
 * The attributes of the issuer and the subject. Empty if either is malformed, which the rule `names-readable` reports.
 */
const attributes = (fields: CertificateFields): Attribute[] => tryParseDer(() => both(fields)) ?? [];

const maxSerialOctets = 20;

export const certificateRules: Rules<CertificateFields> = {
  version: mustRule('RFC 5280 4.1.2.1', ({ version, extensions }) =>
    joinViolations(
      extensions !== undefined && version !== 3 && `it has extensions, but its version is ${version}, not 3`,
      version > 3 && `there is no version ${version}`,
    ),
  ),
  'version-3': shouldRule(
    'RFC 5280 4.1.2.1',
    ({ version, extensions }) =>
      version === 1 && extensions === undefined && 'it has version 1, without names, usages and CA flag',
  ),
  'serial-positive': mustRule('RFC 5280 4.1.2.2', ({ serial }) =>
    joinViolations(
      serial.length === 0 && 'its serial number has no octets',
      serial.length > 0 && serial.every((octet) => octet === 0) && 'its serial number is 0',
      ((serial[0] ?? 0) & 0x80) !== 0 && 'its serial number is negative',
    ),
  ),
  'serial-length': mustRule(
    'RFC 5280 4.1.2.2',
    ({ serial }) =>
      serial.length > maxSerialOctets &&
      `its serial number has ${serial.length} octets, the maximum is ${maxSerialOctets}`,
  ),
  'serial-minimal': mustRule(
    'X.690 8.3.2',
    ({ serial }) =>
      serial.length > 0 && !isMinimalDerInteger(serial) && 'its serial number has more octets than it needs',
  ),
  ...signatureRules('4.1.1.2', isSelfIssued),
  'time-encoding': mustRule('RFC 5280 4.1.2.5', ({ notBefore, notAfter }) =>
    joinViolations(timeProblem('notBefore', notBefore), timeProblem('notAfter', notAfter)),
  ),
  'validity-order': mustRule(
    'RFC 5280 4.1.2.5',
    ({ notBefore, notAfter }) => isAfter(notBefore, notAfter) && 'it ends before it begins',
  ),
  'unique-ids': mustRule(
    'RFC 5280 4.1.2.8',
    ({ hasUniqueIds }) => hasUniqueIds && 'it has a unique identifier of its issuer or subject, which RFC 5280 forbids',
  ),
  'names-readable': mustRule('RFC 5280 4.1.2.4', (fields) => {
    both(fields);
    return undefined;
  }),
  'issuer-not-empty': mustRule('RFC 5280 4.1.2.4', ({ issuer }) => isEmptyName(issuer) && 'its issuer is empty'),
  'authority-subject': mustRule(
    'RFC 5280 4.1.2.6',
    (fields) => isAuthority(fields) && isEmptyName(fields.subject) && 'it is a CA without a subject',
  ),
  'name-strings': shouldRule('RFC 5280 4.1.2.4', (fields) => {
    const odd = attributes(fields).find(({ oid, tag }) => {
      const usual = ia5Attributes.includes(oid) ? [derTags.ia5String] : [derTags.printableString, derTags.utf8String];
      return !usual.some((each) => each === tag);
    });
    if (odd === undefined) return undefined;
    const kind = stringTags.get(odd.tag) ?? `value with tag ${odd.tag}`;
    return `a part of a name (${odd.oid}) is a ${kind}, not a UTF8String or PrintableString`;
  }),
  'name-lengths': mustRule('RFC 5280 A.1', (fields) => {
    const long = attributes(fields).find(
      (each) => lengthOf(each) > (bounds[each.oid]?.[1] ?? Number.POSITIVE_INFINITY),
    );
    if (long === undefined) return undefined;
    const [name, max] = bounds[long.oid] ?? ['', 0];
    return `${name} has ${lengthOf(long)} characters, the maximum is ${max}`;
  }),
  country: mustRule('RFC 5280 A.1', (fields) => {
    const isOdd = ({ oid, tag, content }: Attribute): boolean =>
      oid === country && (tag !== derTags.printableString || content.length !== 2);
    return attributes(fields).some(isOdd) && 'the country is not a PrintableString of two letters';
  }),
  'public-key': mustRule('RFC 5280 4.1.2.7', keyProblem),
};

const rsaBitsMin = 2048;

/** Reports a public key that is weak or unreadable. Any key type is accepted, since RFC 5280 prescribes none. */
function keyProblem({ publicKey }: CertificateFields): string | undefined {
  try {
    const key = createPublicKey({ key: publicKey, format: 'der', type: 'spki' });
    const { modulusLength, publicExponent = minRsaExponent } = key.asymmetricKeyDetails ?? {};
    const weak = key.asymmetricKeyType === 'rsa' && modulusLength !== undefined && modulusLength < rsaBitsMin;
    return joinViolations(
      weak && `its RSA key has ${modulusLength} bits, the minimum is ${rsaBitsMin}`,
      publicExponent < minRsaExponent &&
        `its RSA key has the exponent ${publicExponent}, the minimum is ${minRsaExponent}`,
    );
  } catch {
    return 'its public key cannot be read';
  }
}
