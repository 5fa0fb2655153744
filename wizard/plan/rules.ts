import { isIP } from 'node:net';
import { endDatePrefix } from '#cluster/settings';
import {
  invisibleCharacters,
  isPeerName,
  PkiError,
  parseCertificates,
  parseSubtree,
  peerNameIn,
  tokenUriProblems,
} from '#pki';
import type { Finding } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import { isUnspecified, isUnusableAddress, isWildcardName } from './address.ts';
import { checkConfusableName } from './look-alikes.ts';

// Rules for single values. The plan file and the wizard's questions use the same ones.

/** Returns undefined for a valid value. */
export type ValidationRule<T> = (value: T) => Finding | undefined;

/**
 * Creates a rule that requires a pattern.
 * @param what - The text that follows the refused value in the message, such as `is not a path`.
 */
export const patternRule =
  (pattern: RegExp, what: string, hint?: string): ValidationRule<string> =>
  (value) =>
    pattern.test(value) ? undefined : { what: `${quoteValue(value)} ${what}`, hint };

/** @param kind - What the number is, for the message, such as `port`. */
export const positiveIntegerRule =
  (kind: string, max = Number.POSITIVE_INFINITY): ValidationRule<number> =>
  (value) => {
    if (Number.isInteger(value) && value >= 1 && value <= max) return undefined;
    const end = Number.isFinite(max) ? `to ${max}` : 'on';
    return { what: `${value} is not a valid ${kind}`, hint: `use a whole number from 1 ${end}` };
  };

/** @param kind - What the value is, for the message, such as `a user name`. */
function lengthFinding(kind: string, value: string, maxLength: number): Finding | undefined {
  if (value === '') return { what: `${kind} may not be empty` };
  if (value.length <= maxLength) return undefined;
  return { what: `${kind} has at most ${maxLength} characters, this one has ${value.length}` };
}

// X.520 ub-common-name.
export const maxCommonNameLength = 64;
// The common name of the CA is `NAME CA`.
const maxClusterNameLength = maxCommonNameLength - 3;
const maxRoleNameLength = 128;
const maxHostNameLength = 253;

/** Letters with their marks and, between letters, the joiners of Arabic and Indic scripts. */
const plainName = /^[\p{L}\p{N}_](?:[\p{L}\p{M}\p{N}._@+-]|[\u200c\u200d](?=\p{L}))*$/u;
const memberLabel = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;
/** Containers often have names with underscores, which programs resolve and find in certificates. */
const hostLabel = /^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$/i;

function nameRule(kind: string, maxLength: number): ValidationRule<string> {
  const hint = 'use letters, digits and . _ - @ +, beginning with a letter, a digit or _';
  return (value) => {
    const isPlain = plainName.test(value) && value.search(invisibleCharacters) < 0;
    const strange = isPlain ? undefined : { what: `${quoteValue(value)} is not a valid ${kind}`, hint };
    return lengthFinding(`a ${kind}`, value, maxLength) ?? strange;
  };
}

const withoutControls = patternRule(/^\P{Cc}*$/u, 'has a control character');

export const clusterNameRule = nameRule('cluster name', maxClusterNameLength);
const plainUserName = nameRule('user name', maxCommonNameLength);

export const userNameRule: ValidationRule<string> = (value) =>
  value.toLowerCase() === 'ca'
    ? {
        what: `${quoteValue(value)} is not a valid user name: ca.crt in the client kit is the CA certificate`,
        hint: 'choose another name',
      }
    : (plainUserName(value) ?? checkConfusableName(value));

/** The prefix of the role that identifies a cluster. */
export const identityPrefix = 'quorate-cluster/';

export const roleNameRule: ValidationRule<string> = (value) => {
  const finding = lengthFinding('a role name', value, maxRoleNameLength) ?? withoutControls(value);
  if (finding !== undefined) return finding;
  const reserved = [endDatePrefix, identityPrefix].find((prefix) => value.startsWith(prefix));
  if (reserved !== undefined)
    return { what: `role names that begin with ${reserved} are reserved`, hint: 'choose another name' };
  if (value !== 'root') return undefined;
  return {
    what: 'the role root is built in',
    hint: 'choose another name, or give users the role root without declaring it',
  };
};

const hasLabels = (value: string, label: RegExp): boolean =>
  value.length <= maxHostNameLength && value.split('.').every((each) => label.test(each));

/** The name of a user without a certificate, which the store allows to be almost any text. */
export const storeUserRule: ValidationRule<string> = (value) =>
  lengthFinding('a user name', value, Number.POSITIVE_INFINITY) ?? withoutControls(value);

/** A member's name is used in certificates, `name=url` lists and file names, so it must be valid as a host name. */
export const memberNameRule: ValidationRule<string> = (value) => {
  const finding = lengthFinding('a member name', value, maxCommonNameLength);
  if (finding !== undefined) return finding;
  const hint = 'use letters, digits, - and ., as in host names: m1, store-1.example.org';
  if (!hasLabels(value, memberLabel) || isIP(value) !== 0)
    return { what: `${quoteValue(value)} is not a valid member name`, hint };
  return value.toLowerCase() === 'localhost' ? { what: 'localhost is not a valid member name', hint } : undefined;
};

/** An IP address or DNS name that others can connect to. */
export const hostRule: ValidationRule<string> = (value) => {
  if (value === '') return { what: 'a host may not be empty' };
  if (/^[a-z]+:\/\//i.test(value))
    return { what: `${quoteValue(value)} is a URL`, hint: 'write only the address or name, without https:// and port' };
  if (/^\[.*\]$/.test(value)) return { what: `${quoteValue(value)} has brackets`, hint: `write ${value.slice(1, -1)}` };
  if (isWildcardName(value))
    return {
      what: `${quoteValue(value)} is a wildcard`,
      hint: "name one host; a wildcard belongs in a member's addresses, or in --san",
    };
  if (value.includes('%'))
    return {
      what: `${quoteValue(value)} has a zone, which certificates can't contain`,
      hint: 'use an address without %',
    };
  if (isUnspecified(value))
    return {
      what: `${value} is not an address that others can connect to`,
      hint: 'use the address at which clients and other members reach it',
    };
  if (isUnusableAddress(value)) return { what: `${value} is a multicast or broadcast address` };
  if (isIP(value) !== 0) return undefined;
  if (/^\d+(\.\d+){3}-[\d.]+$/.test(value))
    return { what: `${quoteValue(value)} is a range of addresses`, hint: 'write each address' };
  // URL parsers read a name whose last label is a number as an IPv4 address (WHATWG URL, "ends in a number").
  if (/(^|\.)\d+$/.test(value))
    return { what: `${quoteValue(value)} is not a valid IPv4 address`, hint: 'use four numbers from 0 to 255' };
  if (hasLabels(value, hostLabel)) return undefined;
  const port = /^[^:]+:\d+$/.test(value)
    ? 'set the port in clientPort and peerPort'
    : 'use an IP address or a DNS name';
  return { what: `${quoteValue(value)} is neither a DNS name nor an IP address`, hint: port };
};

/** A further name in a member's certificates. */
export const certifiedNameRule: ValidationRule<string> = (value) => {
  if (!value.includes('*')) return hostRule(value);
  if (isPeerName(value)) return { what: `${quoteValue(value)} covers the name that identifies peers` };
  const domain = value.slice('*.'.length);
  const isDomain = domain.includes('.') && isIP(domain) === 0 && hostRule(domain) === undefined;
  if (isWildcardName(value) && isDomain) return undefined;
  return {
    what: `${quoteValue(value)} is not a valid wildcard`,
    hint: 'write *. and a domain of at least two labels: *.etcd.example.org',
  };
};

export const portRule = positiveIntegerRule('port', 65_535);
export const certificateDaysRule = positiveIntegerRule('number of days', 3650);

/** X.520 ub-organization-name. */
export const organizationRule: ValidationRule<string> = (value) => {
  if (value === '' || value !== value.trim())
    return { what: 'an organization may not be empty, or begin or end with a space' };
  const seen = patternRule(/^\P{C}*$/u, 'has an invisible character');
  return lengthFinding('an organization', value, maxCommonNameLength) ?? seen(value);
};

/** A domain or network for name constraints. */
export const nameConstraintRule: ValidationRule<string> = (value) =>
  parseSubtree(value) === undefined
    ? {
        what: `${quoteValue(value)} is neither a domain nor a network`,
        hint: 'examples: example.org, 10.0.0.0/8, 10.0.0.1, fd00::/8',
      }
    : undefined;

export const peerDomainRule: ValidationRule<string> = (value) =>
  parseSubtree(peerNameIn(value))?.value === peerNameIn(value)
    ? undefined
    : { what: `${quoteValue(value)} is not a domain in lower case`, hint: 'example: corp.example' };

/** The plan has the certificates themselves, so that a change of trust is always an edit that can be reviewed. */
export const caCertificatesRule: ValidationRule<string> = (value) => {
  const hint = 'write "- |", and below it the indented lines of the CA certificate in PEM';
  if (value.includes('PRIVATE KEY')) return { what: 'contains a private key, which does not belong in the plan', hint };
  if (!value.includes('-----BEGIN ')) return { what: 'is not a certificate in PEM', hint };
  try {
    const leaf = parseCertificates(Buffer.from(value), 'the entry').find(({ isAuthority }) => !isAuthority);
    return leaf && { what: `${quoteValue(leaf.commonName)} is not a CA`, hint: 'use the certificate of its issuer' };
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    return { what: error.message, hint };
  }
};

export const pkcs11UriRule: ValidationRule<string> = (value) => {
  const reasons = tokenUriProblems(value);
  const hint = 'example: pkcs11:token=NAME;object=NAME?module-path=/usr/lib/softhsm/libsofthsm2.so';
  return reasons.length === 0 ? undefined : { what: `is not a valid PKCS#11 URI: ${reasons.join('; ')}`, hint };
};

export const imageRule = patternRule(/^[\w][\w.\-/:@]*$/, 'is not a valid container image');
