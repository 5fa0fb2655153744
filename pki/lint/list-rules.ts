// Lint rules for revocation lists and their entries (RFC 5280 5).

import { derTags, expectTag } from '../x509/der.ts';
import { findExtension, readExtensionValue } from '../x509/extensions.ts';
import type { CrlEntryFields, RevocationListFields } from '../x509/fields.ts';
import { authorityKeyIdRule, commonExtensionRules, criticalityRules } from './extension-rules.ts';
import {
  type Check,
  isAfter,
  isEmptyName,
  isMinimalDerInteger,
  joinViolations,
  mustRule,
  type Rules,
  shouldRule,
  signatureRules,
  timeProblem,
} from './rule.ts';

const maxNumberOctets = 20;

/** Turns a check of one entry into a check of a whole list, which reports the first entry that fails. */
const ofEach =
  (check: Check<CrlEntryFields>): Check<RevocationListFields> =>
  (list) => {
    for (const entry of list.revoked ?? []) {
      const message = check(entry);
      if (message) return `${entry.serial}: ${message}`;
    }
    return undefined;
  };

const entryRules: Rules<RevocationListFields> = {
  'revoked-not-empty': mustRule(
    'RFC 5280 5.1.2.6',
    ({ revoked }) => revoked?.length === 0 && 'its list of revoked certificates is present but empty',
  ),
  'revoked-once': mustRule('RFC 5280 5.1.2.6', ({ revoked = [] }) => {
    const seen = new Set<string>();
    const twice = revoked.find(({ serial }) => seen.size === seen.add(serial).size);
    return twice && `${twice.serial} is listed twice`;
  }),
  'revoked-serial': mustRule(
    'X.690 8.3.2',
    ofEach(({ octets }) => !isMinimalDerInteger(octets) && 'its serial number is empty or has unneeded octets'),
  ),
  'revoked-time': mustRule(
    'RFC 5280 5.1.2.6',
    ofEach(({ revokedAt }) => timeProblem('its revocation date', revokedAt)),
  ),
  ...Object.fromEntries(
    Object.entries(commonExtensionRules('5.3')).map(([id, rule]) => [
      `entry-${id}`,
      { ...rule, check: ofEach(rule.check) },
    ]),
  ),
  reason: mustRule(
    'RFC 5280 5.3.1',
    ofEach((entry) => {
      const field = findExtension(entry, 'reasonCode');
      if (field === undefined) return undefined;
      const { tag, content } = readExtensionValue(field);
      const [code = -1] = content;
      const known = tag === 0x0a && content.length === 1 && code <= 10 && code !== 7;
      return joinViolations(!known && 'its reason is unknown', field.critical && 'its reason is critical');
    }),
  ),
  'reason-unspecified': shouldRule(
    'RFC 5280 5.3.1',
    ofEach((entry) => {
      const field = findExtension(entry, 'reasonCode');
      return (
        field && readExtensionValue(field).content[0] === 0 && 'its reason is "unspecified", which should be omitted'
      );
    }),
  ),
  'invalidity-date': mustRule(
    'RFC 5280 5.3.2',
    ofEach((entry) => {
      const field = findExtension(entry, 'invalidityDate');
      return (
        field &&
        readExtensionValue(field).tag !== derTags.generalizedTime &&
        'its invalidityDate is not a GeneralizedTime'
      );
    }),
  ),
};

export const crlRules: Rules<RevocationListFields> = {
  version: mustRule('RFC 5280 5.1.2.1', ({ version, extensions, revoked = [] }) => {
    const extended = extensions !== undefined || revoked.some((entry) => entry.extensions !== undefined);
    return joinViolations(
      extended && version !== 2 && `it has extensions, but its version is ${version}, not 2`,
      version > 2 && `there is no version ${version}`,
    );
  }),
  ...signatureRules('5.1.1.2'),
  'issuer-not-empty': mustRule('RFC 5280 5.1.2.3', ({ issuer }) => isEmptyName(issuer) && 'its issuer is empty'),
  'this-update': mustRule('RFC 5280 5.1.2.4', ({ thisUpdate }) => timeProblem('thisUpdate', thisUpdate)),
  'next-update': mustRule('RFC 5280 5.1.2.5', ({ nextUpdate }) =>
    nextUpdate === undefined ? 'it has no nextUpdate' : timeProblem('nextUpdate', nextUpdate),
  ),
  'update-order': mustRule(
    'RFC 5280 5.1.2.5',
    ({ thisUpdate, nextUpdate }) => isAfter(thisUpdate, nextUpdate) && 'its nextUpdate is before its thisUpdate',
  ),
  ...commonExtensionRules('5.2'),
  ...criticalityRules([
    ['authorityKeyIdentifier', 'must not', '5.2.1'],
    ['issuerAltName', 'must not', '5.2.2'],
    ['cRLNumber', 'must not', '5.2.3'],
    ['deltaCRLIndicator', 'must', '5.2.4'],
    ['issuingDistributionPoint', 'must', '5.2.5'],
    ['freshestCRL', 'must not', '5.2.6'],
    ['authorityInfoAccess', 'must not', '5.2.7'],
  ]),
  'authority-key-id': authorityKeyIdRule('5.2.1'),
  'list-number': mustRule('RFC 5280 5.2.3', (list) => {
    const field = findExtension(list, 'cRLNumber');
    if (field === undefined) return 'it has no number (cRLNumber)';
    const { content } = expectTag(readExtensionValue(field), derTags.integer, 'cRLNumber');
    return joinViolations(
      content.length > maxNumberOctets && `its number has ${content.length} octets, the maximum is ${maxNumberOctets}`,
      ((content[0] ?? 0) & 0x80) !== 0 && 'its number is negative',
    );
  }),
  ...entryRules,
};
