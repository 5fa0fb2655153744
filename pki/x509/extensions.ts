// The extensions of certificates, revocation lists and CSRs: their object identifiers, and parsers of their values.
import { contextTag, DerError, type DerValue, derTags, expectTag, readChildren, readOid, readValue } from './der.ts';
import type { ExtensionField } from './fields.ts';

/** The object identifiers of extensions, by their names in RFC 5280. */
export const extensionOids = {
  subjectDirectoryAttributes: '2.5.29.9',
  subjectKeyIdentifier: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  issuerAltName: '2.5.29.18',
  basicConstraints: '2.5.29.19',
  cRLNumber: '2.5.29.20',
  reasonCode: '2.5.29.21',
  invalidityDate: '2.5.29.24',
  deltaCRLIndicator: '2.5.29.27',
  issuingDistributionPoint: '2.5.29.28',
  certificateIssuer: '2.5.29.29',
  nameConstraints: '2.5.29.30',
  cRLDistributionPoints: '2.5.29.31',
  certificatePolicies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyIdentifier: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extKeyUsage: '2.5.29.37',
  freshestCRL: '2.5.29.46',
  inhibitAnyPolicy: '2.5.29.54',
  authorityInfoAccess: '1.3.6.1.5.5.7.1.1',
  subjectInfoAccess: '1.3.6.1.5.5.7.1.11',
} as const;

export type ExtensionName = keyof typeof extensionOids;

const names = new Map<string, ExtensionName>(
  (Object.keys(extensionOids) as ExtensionName[]).map((name) => [extensionOids[name], name]),
);

/** Returns the name of an extension, or its object identifier if it is unknown. */
export const extensionName = (oid: string): string => names.get(oid) ?? oid;
export const isKnownExtension = (oid: string): boolean => names.has(oid);

export const usageBits = [
  ...(['digitalSignature', 'nonRepudiation', 'keyEncipherment', 'dataEncipherment', 'keyAgreement'] as const),
  ...(['keyCertSign', 'cRLSign', 'encipherOnly', 'decipherOnly'] as const),
] as const;
export type UsageBit = (typeof usageBits)[number];

export const anyExtendedKeyUsage = '2.5.29.37.0';
export const serverAuth = '1.3.6.1.5.5.7.3.1';
export const clientAuth = '1.3.6.1.5.5.7.3.2';

/** The DER tag of each kind of GeneralName (RFC 5280 4.2.1.6). */
export const generalNameTags = {
  other: contextTag(0, true),
  email: contextTag(1),
  dns: contextTag(2),
  x400: contextTag(3, true),
  directory: contextTag(4, true),
  edi: contextTag(5, true),
  uri: contextTag(6),
  ip: contextTag(7),
  registeredId: contextTag(8),
} as const;

/** Anything that can have extensions: a certificate, a CSR, a revocation list or one of its entries. */
export interface ExtensionHolder {
  readonly extensions: readonly ExtensionField[] | undefined;
}

export const findExtension = ({ extensions }: ExtensionHolder, name: ExtensionName): ExtensionField | undefined =>
  extensions?.find(({ oid }) => oid === extensionOids[name]);

/**
 * Parses the value of an extension.
 * @throws {@link DerError} if the value is not valid DER.
 */
export const readExtensionValue = ({ value }: ExtensionField): DerValue => readValue(value);

/**
 * Parses the elements of an extension whose value is a sequence.
 * @throws {@link DerError} if the value is not a valid sequence.
 */
export const readExtensionSequence = (field: ExtensionField, what: string): DerValue[] =>
  readChildren(readExtensionValue(field), derTags.sequence, what);

interface BasicConstraints {
  readonly isAuthority: boolean;
  /** Whether the CA flag is encoded explicitly. DER requires the flag to be omitted when it is false. */
  readonly marked: boolean;
  readonly pathLength: Buffer | undefined;
}

/**
 * Parses the basicConstraints extension. Returns undefined if it is absent.
 * @throws {@link DerError} if the extension is malformed.
 */
export function basicConstraints(subject: ExtensionHolder): BasicConstraints | undefined {
  const field = findExtension(subject, 'basicConstraints');
  if (field === undefined) return undefined;
  const parts = readExtensionSequence(field, 'basicConstraints');
  const mark = parts[0]?.tag === derTags.boolean ? parts[0] : undefined;
  const [length, ...rest] = mark === undefined ? parts : parts.slice(1);
  if (rest.length > 0) throw new DerError('basicConstraints has more than a CA flag and a path length');
  return {
    isAuthority: mark !== undefined && mark.content[0] !== 0,
    marked: mark !== undefined,
    pathLength: length === undefined ? undefined : expectTag(length, derTags.integer, 'the path length').content,
  };
}

/**
 * Returns the object identifiers in the extKeyUsage extension, or undefined if it is absent.
 * @throws {@link DerError} if the extension is malformed.
 */
export function extendedUsages(subject: ExtensionHolder): string[] | undefined {
  const field = findExtension(subject, 'extKeyUsage');
  return field && readExtensionSequence(field, 'extKeyUsage').map((usage) => readOid(usage, 'an extended key usage'));
}

/**
 * Returns the usages that the keyUsage extension allows, or undefined if it is absent.
 * @throws {@link DerError} if the extension is malformed.
 */
export function keyUsages(subject: ExtensionHolder): UsageBit[] | undefined {
  const field = findExtension(subject, 'keyUsage');
  if (field === undefined) return undefined;
  const [, ...octets] = expectTag(readExtensionValue(field), derTags.bitString, 'keyUsage').content;
  return usageBits.filter((_, bit) => (octets[bit >> 3] ?? 0) & (0x80 >> (bit & 7)));
}
