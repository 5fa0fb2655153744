// RFC 5280 5: revocation lists and their entries.

import { derTags, expectTag } from '../x509/der.js';
import { extension, innerValue } from '../x509/extensions.js';
import type { RevocationListFields, RevokedField } from '../x509/fields.js';
import { authorityKeyIdRule, commonExtensionRules, criticalityRules } from './extension-rules.js';
import {
  all,
  type Check,
  isAfter,
  isEmptyName,
  isMinimal,
  must,
  type Rules,
  should,
  signatureRules,
  timeProblem,
} from './rule.js';

const numberOctetsMax = 20;

/** Checks each entry, and reports the first that violates the rule. */
const ofEach =
  (check: Check<RevokedField>): Check<RevocationListFields> =>
  (list) => {
    for (const entry of list.revoked ?? []) {
      const message = check(entry);
      if (message) return `${entry.serial}: ${message}`;
    }
    return undefined;
  };

const entryRules: Rules<RevocationListFields> = {
  'revoked-not-empty': must(
    'RFC 5280 5.1.2.6',
    ({ revoked }) => revoked?.length === 0 && 'its list of revoked certificates is present but empty',
  ),
  'revoked-once': must('RFC 5280 5.1.2.6', ({ revoked = [] }) => {
    const seen = new Set<string>();
    const twice = revoked.find(({ serial }) => seen.size === seen.add(serial).size);
    return twice && `${twice.serial} is listed twice`;
  }),
  'revoked-serial': must(
    'X.690 8.3.2',
    ofEach(({ octets }) => !isMinimal(octets) && 'its serial number is empty or has unneeded octets'),
  ),
  'revoked-time': must(
    'RFC 5280 5.1.2.6',
    ofEach(({ revokedAt }) => timeProblem('its revocation date', revokedAt)),
  ),
  ...Object.fromEntries(
    Object.entries(commonExtensionRules('5.3')).map(([id, rule]) => [
      `entry-${id}`,
      { ...rule, check: ofEach(rule.check) },
    ]),
  ),
  reason: must(
    'RFC 5280 5.3.1',
    ofEach((entry) => {
      const field = extension(entry, 'reasonCode');
      if (field === undefined) return undefined;
      const { tag, content } = innerValue(field);
      const [code = -1] = content;
      const known = tag === 0x0a && content.length === 1 && code <= 10 && code !== 7;
      return all(!known && 'its reason is unknown', field.critical && 'its reason is critical');
    }),
  ),
  'reason-unspecified': should(
    'RFC 5280 5.3.1',
    ofEach((entry) => {
      const field = extension(entry, 'reasonCode');
      return field && innerValue(field).content[0] === 0 && 'its reason is "unspecified", which should be omitted';
    }),
  ),
  'invalidity-date': must(
    'RFC 5280 5.3.2',
    ofEach((entry) => {
      const field = extension(entry, 'invalidityDate');
      return (
        field && innerValue(field).tag !== derTags.generalizedTime && 'its invalidityDate is not a GeneralizedTime'
      );
    }),
  ),
};

export const listRules: Rules<RevocationListFields> = {
  version: must('RFC 5280 5.1.2.1', ({ version, extensions, revoked = [] }) => {
    const extended = extensions !== undefined || revoked.some((entry) => entry.extensions !== undefined);
    return all(
      extended && version !== 2 && `it has extensions, but its version is ${version}, not 2`,
      version > 2 && `there is no version ${version}`,
    );
  }),
  ...signatureRules('5.1.1.2'),
  'issuer-not-empty': must('RFC 5280 5.1.2.3', ({ issuer }) => isEmptyName(issuer) && 'its issuer is empty'),
  'this-update': must('RFC 5280 5.1.2.4', ({ thisUpdate }) => timeProblem('thisUpdate', thisUpdate)),
  'next-update': must('RFC 5280 5.1.2.5', ({ nextUpdate }) =>
    nextUpdate === undefined ? 'it has no nextUpdate' : timeProblem('nextUpdate', nextUpdate),
  ),
  'update-order': must(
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
  'list-number': must('RFC 5280 5.2.3', (list) => {
    const field = extension(list, 'cRLNumber');
    if (field === undefined) return 'it has no number (cRLNumber)';
    const { content } = expectTag(innerValue(field), derTags.integer, 'cRLNumber');
    return all(
      content.length > numberOctetsMax && `its number has ${content.length} octets, the maximum is ${numberOctetsMax}`,
      ((content[0] ?? 0) & 0x80) !== 0 && 'its number is negative',
    );
  }),
  ...entryRules,
};
