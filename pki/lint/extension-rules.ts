// Lint rules for extensions (RFC 5280 4.2), including which of them must be critical.

import { contextTag, derTags, readChildren, readOid, tryParseDer } from '../x509/der.ts';
import {
  anyExtendedKeyUsage,
  type ExtensionHolder,
  type ExtensionName,
  extendedUsages,
  extensionName,
  findExtension,
  generalNameTags,
  isKnownExtension,
  readExtensionSequence,
  readExtensionValue,
  serverAuth,
} from '../x509/extensions.ts';
import type { CertificateFields } from '../x509/fields.ts';
import {
  hasExtension,
  isAuthority,
  isCritical,
  isEmptyName,
  isSelfIssued,
  mustRule,
  type Rule,
  type Rules,
  shouldRule,
} from './rule.ts';

/**
 * Builds the rules for any list of extensions, whether of a certificate, a revocation list or one of its entries.
 * @param section - The section of RFC 5280 to cite.
 */
export const commonExtensionRules = (section: string): Rules<ExtensionHolder> => ({
  'extensions-once': mustRule(`RFC 5280 ${section}`, ({ extensions = [] }) => {
    const twice = extensions.find(({ oid }, index) => extensions.findIndex((each) => each.oid === oid) !== index);
    return twice && `it has the extension ${extensionName(twice.oid)} twice`;
  }),
  'extensions-not-empty': mustRule(
    `RFC 5280 ${section}`,
    ({ extensions }) => extensions?.length === 0 && 'its list of extensions is present but empty',
  ),
  'critical-known': mustRule(`RFC 5280 ${section}`, ({ extensions = [] }) => {
    const unknown = extensions.find(({ oid, critical }) => critical && !isKnownExtension(oid));
    return unknown && `the extension ${unknown.oid} is critical but unknown, so verifiers reject it`;
  }),
  'default-left-out': mustRule('X.690 11.5', ({ extensions = [] }) => {
    const marked = extensions.find(({ critical, marked }) => marked && !critical);
    return marked && `the extension ${extensionName(marked.oid)} contains critical=FALSE, the default, which DER omits`;
  }),
});

type Criticality = readonly [ExtensionName, 'must' | 'must not' | 'should' | 'should not', section: string];

/** Builds one rule per extension that checks its critical flag. */
export const criticalityRules = (rows: readonly Criticality[]): Rules<ExtensionHolder> =>
  Object.fromEntries(
    rows.map(([name, wanted, section]) => {
      const critical = !wanted.endsWith('not');
      const rule = wanted.startsWith('must') ? mustRule : shouldRule;
      const check = (subject: ExtensionHolder): string | false =>
        hasExtension(subject, name) &&
        isCritical(subject, name) !== critical &&
        `${name} is ${critical ? 'not ' : ''}critical`;
      return [`${name}-${critical ? 'critical' : 'not-critical'}`, rule(`RFC 5280 ${section}`, check)];
    }),
  );

/**
 * Builds the rule that requires an authorityKeyIdentifier with a key identifier.
 * @param section - The section of RFC 5280 to cite.
 */
export const authorityKeyIdRule = (section: string): Rule<ExtensionHolder> =>
  mustRule(`RFC 5280 ${section}`, (subject) => {
    const field = findExtension(subject, 'authorityKeyIdentifier');
    if (field === undefined) return 'it has no authorityKeyIdentifier';
    const identifies = readExtensionSequence(field, 'authorityKeyIdentifier').some(({ tag }) => tag === contextTag(0));
    return !identifies && 'its authorityKeyIdentifier has no key identifier';
  });

const authorityKeyId = authorityKeyIdRule('4.2.1.1');

export const extensionRules: Rules<CertificateFields> = {
  ...commonExtensionRules('4.2'),
  ...criticalityRules([
    ['authorityKeyIdentifier', 'must not', '4.2.1.1'],
    ['subjectKeyIdentifier', 'must not', '4.2.1.2'],
    ['keyUsage', 'should', '4.2.1.3'],
    ['policyMappings', 'should', '4.2.1.5'],
    ['issuerAltName', 'should not', '4.2.1.7'],
    ['subjectDirectoryAttributes', 'must not', '4.2.1.8'],
    ['nameConstraints', 'must', '4.2.1.10'],
    ['policyConstraints', 'must', '4.2.1.11'],
    ['cRLDistributionPoints', 'should not', '4.2.1.13'],
    ['inhibitAnyPolicy', 'must', '4.2.1.14'],
    ['freshestCRL', 'must not', '4.2.1.15'],
    ['authorityInfoAccess', 'must not', '4.2.2.1'],
    ['subjectInfoAccess', 'must not', '4.2.2.2'],
  ]),
  'authority-key-id': {
    ...authorityKeyId,
    check: (fields) => !isSelfIssued(fields) && fields.extensions !== undefined && authorityKeyId.check(fields),
  },
  'subject-key-id': mustRule(
    'RFC 5280 4.2.1.2',
    (fields) =>
      isAuthority(fields) &&
      !hasExtension(fields, 'subjectKeyIdentifier') &&
      'it is a CA without a subjectKeyIdentifier',
  ),
  'subject-key-id-of-leaf': shouldRule(
    'RFC 5280 4.2.1.2',
    (fields) =>
      !isAuthority(fields) &&
      fields.extensions !== undefined &&
      !hasExtension(fields, 'subjectKeyIdentifier') &&
      'it has no subjectKeyIdentifier',
  ),
  'subject-key-id-form': mustRule('RFC 5280 4.2.1.2', (fields) => {
    const field = findExtension(fields, 'subjectKeyIdentifier');
    if (field === undefined) return undefined;
    const { tag, content } = readExtensionValue(field);
    return !(tag === derTags.octetString && content.length > 0) && 'its subjectKeyIdentifier is not an OCTET STRING';
  }),
  'alt-name-when-no-subject': mustRule(
    'RFC 5280 4.1.2.6',
    (fields) =>
      isEmptyName(fields.subject) &&
      !isCritical(fields, 'subjectAltName') &&
      'its subject is empty, but it has no critical subjectAltName',
  ),
  'alt-name-not-critical': shouldRule(
    'RFC 5280 4.2.1.6',
    (fields) =>
      !isEmptyName(fields.subject) &&
      isCritical(fields, 'subjectAltName') &&
      'subjectAltName is critical although there is a subject',
  ),
  'extended-usages': mustRule(
    'RFC 5280 4.2.1.12',
    (fields) => extendedUsages(fields)?.length === 0 && 'its extKeyUsage is empty',
  ),
  'extended-usage-any': shouldRule(
    'RFC 5280 4.2.1.12',
    (fields) =>
      isCritical(fields, 'extKeyUsage') &&
      extendedUsages(fields)?.includes(anyExtendedKeyUsage) &&
      'its extKeyUsage allows any use, but is critical',
  ),
  'server-names': mustRule(
    'RFC 9525 2',
    (fields) =>
      extendedUsages(fields)?.includes(serverAuth) &&
      !hasExtension(fields, 'subjectAltName') &&
      'it is for servers, but has no subjectAltName; clients ignore the common name',
  ),
  ...notEmptyRules('cRLDistributionPoints', 'authorityInfoAccess', 'subjectInfoAccess', 'certificatePolicies'),
  'policies-once': mustRule('RFC 5280 4.2.1.4', (fields) => {
    const field = findExtension(fields, 'certificatePolicies');
    const policies = (field === undefined ? [] : readExtensionSequence(field, 'certificatePolicies')).map((policy) =>
      readOid(readChildren(policy, derTags.sequence, 'a policy')[0], 'a policy'),
    );
    return new Set(policies).size !== policies.length && 'it has a policy twice';
  }),
};

function notEmptyRules(...names: readonly ExtensionName[]): Rules<CertificateFields> {
  const isEmpty = (fields: CertificateFields, name: ExtensionName): boolean => {
    const field = findExtension(fields, name);
    return field !== undefined && readExtensionSequence(field, name).length === 0;
  };
  return Object.fromEntries(
    names.map((name) => [
      `${name}-not-empty`,
      mustRule('RFC 5280 4.2', (fields) => isEmpty(fields, name) && `${name} is empty`),
    ]),
  );
}

// Lint rules for subject alternative names (RFC 5280 4.2.1.6).

interface AltName {
  readonly tag: number;
  readonly content: Buffer;
}

const namesOf = (fields: CertificateFields): AltName[] =>
  tryParseDer(() => {
    const field = findExtension(fields, 'subjectAltName');
    return field === undefined ? [] : readExtensionSequence(field, 'subjectAltName');
  }) ?? [];

const texts = (fields: CertificateFields, tag: number): string[] =>
  namesOf(fields)
    .filter((name) => name.tag === tag)
    .map(({ content }) => content.toString('latin1'));

const isAscii = (text: string): boolean => /^[\x21-\x7e]+$/.test(text);
/**
 * Whether a text is a DNS name by RFC 1034 3.5. Labels may also start with a digit (RFC 1123 2.1), and the first label
 * may be `*` (RFC 6125 6.4.3).
 */
const isDnsName = (text: string): boolean =>
  text.length <= 253 &&
  /^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/i.test(text);

const shown = (text: string): string => JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);

export const altNameRules: Rules<CertificateFields> = {
  'alt-name-not-empty': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const field = findExtension(fields, 'subjectAltName');
    return (
      field !== undefined &&
      readExtensionSequence(field, 'subjectAltName').length === 0 &&
      'its subjectAltName is empty'
    );
  }),
  'alt-name-kinds': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const known: readonly number[] = Object.values(generalNameTags);
    const odd = namesOf(fields).find(({ tag }) => !known.includes(tag));
    return odd && `its subjectAltName has a name of an unknown kind (tag ${odd.tag})`;
  }),
  'alt-name-dns': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const odd = texts(fields, generalNameTags.dns).find((name) => !isDnsName(name));
    return odd !== undefined && `${shown(odd)} is not a DNS name`;
  }),
  'alt-name-address-in-dns': mustRule('RFC 9525 6.2', (fields) => {
    const odd = texts(fields, generalNameTags.dns).find((name) => /^\d+(\.\d+){3}$/.test(name));
    return odd !== undefined && `${odd} is an address in a DNS name, where clients do not look for it`;
  }),
  'alt-name-address': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const odd = namesOf(fields).find(
      ({ tag, content }) => tag === generalNameTags.ip && content.length !== 4 && content.length !== 16,
    );
    return odd && `an address of its subjectAltName has ${odd.content.length} octets, not 4 or 16`;
  }),
  'alt-name-email': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const odd = texts(fields, generalNameTags.email).find((name) => !isAscii(name) || !/^[^@<>]+@[^@<>]+$/.test(name));
    return odd !== undefined && `${shown(odd)} is not a mailbox`;
  }),
  'alt-name-uri': mustRule('RFC 5280 4.2.1.6', (fields) => {
    const odd = texts(fields, generalNameTags.uri).find(
      (name) => !isAscii(name) || !/^[a-z][a-z0-9+.-]*:./i.test(name),
    );
    return odd !== undefined && `${shown(odd)} is not an absolute URI`;
  }),
  'alt-name-once': shouldRule('RFC 5280 4.2.1.6', (fields) => {
    const all = namesOf(fields).map(({ tag, content }) => `${tag}:${content.toString('hex')}`);
    return new Set(all).size !== all.length && 'a name is in its subjectAltName twice';
  }),
};
