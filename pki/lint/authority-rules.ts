// Lint rules for key usages and for CAs (RFC 5280 4.2.1.3, 4.2.1.9, 4.2.1.10).

import { createPublicKey } from 'node:crypto';
import { contextTag, derTags, readChildren, tryParseDer } from '../x509/der.ts';
import {
  basicConstraints,
  findExtension,
  generalNameTags,
  keyUsages,
  readExtensionSequence,
  readExtensionValue,
} from '../x509/extensions.ts';
import type { CertificateFields } from '../x509/fields.ts';
import { hasExtension, isCritical, joinViolations, mustRule, type Rules, shouldRule } from './rule.ts';

const hasCaFlag = (fields: CertificateFields): boolean =>
  tryParseDer(() => basicConstraints(fields)?.isAuthority) === true;
const hasKeyCertSign = (fields: CertificateFields): boolean =>
  tryParseDer(() => keyUsages(fields)?.includes('keyCertSign')) === true;

const encryptionUsages = ['keyEncipherment', 'dataEncipherment', 'keyAgreement', 'encipherOnly', 'decipherOnly'];

/** Usages that a type of key cannot have. */
const invalidUsages: Readonly<Record<string, readonly [usages: readonly string[], source: string]>> = {
  ec: [['keyEncipherment', 'dataEncipherment'], 'RFC 8813 3'],
  ed25519: [encryptionUsages, 'RFC 8410 5'],
  'ml-dsa-65': [encryptionUsages, 'RFC 9881 5'],
  'ml-dsa-87': [encryptionUsages, 'RFC 9881 5'],
};

function keyType({ publicKey }: CertificateFields): string {
  try {
    return createPublicKey({ key: publicKey, format: 'der', type: 'spki' }).asymmetricKeyType ?? '';
  } catch {
    return '';
  }
}

export const authorityRules: Rules<CertificateFields> = {
  'key-usage-of-authority': mustRule(
    'RFC 5280 4.2.1.3',
    (fields) => hasCaFlag(fields) && !hasKeyCertSign(fields) && 'it is a CA, but its keyUsage lacks keyCertSign',
  ),
  'key-usage-not-empty': mustRule(
    'RFC 5280 4.2.1.3',
    (fields) => keyUsages(fields)?.length === 0 && 'its keyUsage allows nothing',
  ),
  'key-usage-minimal': mustRule('X.690 11.2.2', (fields) => {
    const field = findExtension(fields, 'keyUsage');
    if (field === undefined) return undefined;
    const { tag, content } = readExtensionValue(field);
    const [unused = 0, ...octets] = content;
    const last = octets.at(-1) ?? 0;
    const minimal = tag !== derTags.bitString || last === 0 || (last & (1 << unused)) !== 0;
    return !minimal && 'its keyUsage ends in bits that are not set, which DER leaves out';
  }),
  'key-usage-fits': mustRule('RFC 5280 4.2.1.3', (fields) => {
    const type = keyType(fields);
    const [usages = [], source = ''] = invalidUsages[type] ?? [];
    const odd = (tryParseDer(() => keyUsages(fields)) ?? []).filter((usage) => usages.includes(usage));
    return odd.length > 0 && `a key of type ${type} cannot be used for ${odd.join(' and ')} (${source})`;
  }),
  'key-usage-there': shouldRule(
    'RFC 5280 4.2.1.3',
    (fields) => fields.extensions !== undefined && !hasExtension(fields, 'keyUsage') && 'it has no keyUsage',
  ),
  'authority-marked': mustRule(
    'RFC 5280 4.2.1.9',
    (fields) =>
      hasKeyCertSign(fields) &&
      basicConstraints(fields)?.isAuthority !== true &&
      'its keyUsage has keyCertSign, but basicConstraints does not say that it is a CA',
  ),
  'authority-mark-critical': mustRule(
    'RFC 5280 4.2.1.9',
    (fields) =>
      hasCaFlag(fields) &&
      !isCritical(fields, 'basicConstraints') &&
      'it is a CA, but basicConstraints is not critical',
  ),
  'authority-mark-left-out': mustRule('X.690 11.5', (fields) => {
    const found = tryParseDer(() => basicConstraints(fields));
    return found?.marked && !found.isAuthority && 'basicConstraints contains CA:FALSE, the default, which DER omits';
  }),
  'path-length': mustRule('RFC 5280 4.2.1.9', (fields) => {
    const given = tryParseDer(() => basicConstraints(fields)?.pathLength);
    if (given === undefined) return undefined;
    return joinViolations(
      !(hasCaFlag(fields) && hasKeyCertSign(fields)) &&
        'it has a path length, which only CAs with keyCertSign may have',
      (given.length === 0 || ((given[0] ?? 0) & 0x80) !== 0) && 'its path length is negative',
    );
  }),
  'name-constraints-of-authority': mustRule(
    'RFC 5280 4.2.1.10',
    (fields) =>
      hasExtension(fields, 'nameConstraints') &&
      !hasCaFlag(fields) &&
      'it has name constraints, which only CAs may have',
  ),
  'name-constraints-form': mustRule('RFC 5280 4.2.1.10', (fields) => {
    const field = findExtension(fields, 'nameConstraints');
    if (field === undefined) return undefined;
    const lists = readExtensionSequence(field, 'nameConstraints');
    const trees = lists.flatMap((list) => readChildren(list, list.tag, 'a list of subtrees'));
    const bases = trees.map((tree) => readChildren(tree, derTags.sequence, 'a subtree'));
    return joinViolations(
      lists.length === 0 && 'its name constraints are empty',
      lists.length > 0 && trees.length === 0 && 'a list of its name constraints is empty',
      bases.some(
        ([base]) => base?.tag === generalNameTags.ip && base.content.length !== 8 && base.content.length !== 32,
      ) && 'an address of its name constraints has no mask: 8 octets for IPv4, 32 for IPv6',
      bases.some((parts) => parts.slice(1).some(({ tag }) => tag === contextTag(0) || tag === contextTag(1))) &&
        'a subtree of its name constraints has a minimum or a maximum',
    );
  }),
};
