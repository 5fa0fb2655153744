// Finds names and extensions that OpenSSL accepts, but that Go's crypto/x509 can't parse or does not support. The rules
// are those of its parser.go.

import { isIP } from 'node:net';
import { quote } from '../files/text.ts';
import { type DerValue, derTags, hasLargeArc, readChildren, readValues } from '../x509/der.ts';
import { extensionName, findExtension, generalNameTags, readExtensionSequence } from '../x509/extensions.ts';
import { attributesOf, type CertificateFields } from '../x509/fields.ts';

/** Completes the sentences "the certificate has …" and "have it issued again with …". */
export interface Obstacle {
  readonly what: string;
  readonly remedy: string;
}

const numericString = 0x12;
const stringTags: readonly number[] = [
  derTags.utf8String,
  derTags.printableString,
  derTags.teletexString,
  derTags.ia5String,
  derTags.bmpString,
  numericString,
];

/** The characters of X.680, and the two others that Go tolerates: `*` and `&`. */
const printable = /^[A-Za-z0-9 '()+,\-./:=?*&]*$/;

function nameObstacle({ subject, issuer }: CertificateFields): Obstacle | undefined {
  const remedy = 'names that are encoded as UTF8String';
  for (const { tag, content } of [subject, issuer].flatMap(attributesOf)) {
    if (!stringTags.includes(tag)) return { what: 'a name with an unsupported string type', remedy };
    const text = content.toString('latin1');
    if (tag === derTags.printableString && !printable.test(text))
      return { what: `the name ${quote(text)}, which is not a valid PrintableString`, remedy };
  }
  return undefined;
}

function repeatedExtensionObstacle({ extensions = [] }: CertificateFields): Obstacle | undefined {
  const oids = extensions.map(({ oid }) => oid);
  const repeated = oids.find((oid, at) => oids.indexOf(oid) < at);
  if (repeated === undefined) return undefined;
  return { what: `the extension ${extensionName(repeated)} twice`, remedy: 'each extension once' };
}

function largeOidObstacle(fields: CertificateFields): Obstacle | undefined {
  const usages = findExtension(fields, 'extKeyUsage');
  const isLarge =
    fields.extensions?.some(({ oid }) => oid.split('.').some((arc) => Number(arc) >= 2 ** 31)) ||
    (usages !== undefined && readExtensionSequence(usages, 'extKeyUsage').some(hasLargeArc));
  if (!isLarge) return undefined;
  return { what: 'an object identifier with a number above 2147483647', remedy: 'no such extension or key usage' };
}

const { dns, email, ip, uri, other, directory, registeredId } = generalNameTags;
const supportedNameTags: readonly number[] = [dns, email, ip, uri];

function altNameObstacle(fields: CertificateFields): Obstacle | undefined {
  const field = findExtension(fields, 'subjectAltName');
  if (field?.critical !== true) return undefined;
  if (readExtensionSequence(field, 'subjectAltName').some(({ tag }) => supportedNameTags.includes(tag)))
    return undefined;
  return {
    what: 'a critical subjectAltName without a DNS name, IP address, email address or URI',
    remedy: 'a subjectAltName that is not critical',
  };
}

/** Labels of visible ASCII characters. A constraint may also be empty, or begin with a dot. */
const isDomain = (text: string): boolean => /^(\.?[!-\-/-~]+(\.[!-\-/-~]+)*)?$/.test(text);

/** An address and a mask of the same length, whose ones all come first. */
function isNetwork(octets: Buffer): boolean {
  const mask = [...octets.subarray(octets.length / 2)].map((octet) => octet.toString(2).padStart(8, '0'));
  return [8, 32].includes(octets.length) && /^1*0*$/.test(mask.join(''));
}

/** Describes the name in a constraint if Go can't parse it. */
function describeMalformed({ tag, content }: DerValue): string | undefined {
  const text = content.toString('latin1');
  switch (tag) {
    case dns:
      return isDomain(text) ? undefined : `DNS ${quote(text)}`;
    case email:
      return isDomain(text.replace(/^[^@]+@/, '')) && !text.startsWith('@') ? undefined : `email ${quote(text)}`;
    case uri:
      return isDomain(text) && isIP(text) === 0 ? undefined : `URI ${quote(text)}`;
    case ip:
      return isNetwork(content) ? undefined : `IP ${quote(content.toString('hex'))}`;
    default:
      return undefined;
  }
}

const nameTypes: Readonly<Record<number, string>> = {
  [other]: 'otherName (such as a UPN)',
  [directory]: 'directoryName',
  [registeredId]: 'registeredID',
};

function constraintObstacle(fields: CertificateFields): Obstacle | undefined {
  const field = findExtension(fields, 'nameConstraints');
  if (field === undefined) return undefined;
  const names = readExtensionSequence(field, 'the name constraints')
    .flatMap(({ content }) => readValues(content))
    .flatMap((subtree) => readChildren(subtree, derTags.sequence, 'a subtree').slice(0, 1));
  const [malformed] = names.flatMap((name) => describeMalformed(name) ?? []);
  if (malformed !== undefined)
    return {
      what: `a malformed name constraint, ${malformed}`,
      remedy: 'constraints in the forms corp.example, .corp.example and 10.0.0.0/255.0.0.0',
    };
  const unsupported = field.critical ? names.find(({ tag }) => !supportedNameTags.includes(tag)) : undefined;
  if (unsupported === undefined) return undefined;
  return {
    what: `critical name constraints of the type ${nameTypes[unsupported.tag] ?? 'x400Address or ediPartyName'}`,
    remedy: 'name constraints that are not critical, or only of the types DNS, IP, email and URI',
  };
}

/** @throws {@link DerError} if a name or an extension is malformed. */
export const parserObstacle = (fields: CertificateFields): Obstacle | undefined =>
  nameObstacle(fields) ??
  repeatedExtensionObstacle(fields) ??
  largeOidObstacle(fields) ??
  altNameObstacle(fields) ??
  constraintObstacle(fields);
