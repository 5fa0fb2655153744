import { isAbsolute, normalize } from 'node:path/posix';
import type { Finding } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import { isIpAddress, isUnusableAddress } from './address.ts';
import { patternRule, type ValidationRule } from './rules.ts';

// Validation rules for the values that configure where and how a member runs.

/** For each of these, `quorate-NAME` is already the name of a unit or folder on hosts. */
const reservedInstances: readonly string[] = ['certificates', 'crl', 'deploy', 'portal', 'upkeep'];

/**
 * An instance name becomes part of a user name. It must not contain `-`, which separates it from the rest of a unit's
 * name.
 */
export const instanceRule: ValidationRule<string> = (value) => {
  if (!/^[a-z][a-z0-9]{0,15}$/.test(value))
    return {
      what: `${quoteValue(value)} is not a valid instance name`,
      hint: 'use up to 16 lowercase letters and digits: events',
    };
  return reservedInstances.includes(value) ? { what: `${value} is reserved`, hint: 'choose another name' } : undefined;
};

/** Directories that must not be a data folder, because removing a member with its data empties the folder. */
const sharedFolders = /^\/(?:[^/]*|var\/(?:lib|log|tmp|local|opt)|(?:bin|boot|dev|etc|lib|proc|sbin|sys|usr)\/.*)$/;

/** Checks a path that appears in units and in host scripts, where it is not quoted. */
function checkHostPath(value: string, hint: string): Finding | undefined {
  if (!isAbsolute(value) || normalize(value) !== value || (value !== '/' && value.endsWith('/')))
    return { what: `${quoteValue(value)} must be an absolute path with no . or .. and no trailing /`, hint };
  if (!/^[\w./+@-]+$/.test(value))
    return { what: `${quoteValue(value)} has other characters than letters, digits and _ . / + @ -`, hint };
  return undefined;
}

export const dataDirRule: ValidationRule<string> = (value) => {
  const hint = 'use a folder for this data only: /srv/etcd';
  const finding = checkHostPath(value, hint);
  if (finding !== undefined) return finding;
  return sharedFolders.test(value) ? { what: `${value} is a top-level or system folder`, hint } : undefined;
};

export const listenAddressRule: ValidationRule<string> = (value) =>
  isIpAddress(value) && !isUnusableAddress(value) && !value.includes('%')
    ? undefined
    : {
        what: `${quoteValue(value)} is not an IP address to listen on`,
        hint: 'use an address of its host, or 0.0.0.0 for all',
      };

export const etcdVersionRule = patternRule(
  /^3\.([4-9]|[1-9]\d)\.(0|[1-9]\d{0,2})$/,
  'is not a release of etcd 3.4 or later',
  'write three numbers, without a v: 3.6.18',
);

export const etcdPathRule: ValidationRule<string> = (value) => {
  const hint = 'name the binary: /opt/etcd/bin/etcd';
  if (value.endsWith('/') || /\/s?bin$/.test(value)) return { what: `${quoteValue(value)} is a folder`, hint };
  return checkHostPath(value, hint);
};

type SettingValue = string | number | boolean;

/**
 * Converts a size with a unit to bytes, which is all that etcd accepts. As in Kubernetes, `4Gi` is 4 × 1024³, and `4G`
 * is 4 × 1000³.
 */
function inBytes(value: SettingValue): SettingValue {
  const [, amount, unit, binary] = /^(\d{1,12}(?:\.\d+)?) ?([kmg])(i)?b?$/.exec(String(value).toLowerCase()) ?? [];
  if (unit === undefined) return value;
  return Math.round(Number(amount) * (binary ? 1024 : 1000) ** ('kmg'.indexOf(unit) + 1));
}

export const withSizesInBytes = (settings: Record<string, SettingValue>): Record<string, SettingValue> =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name, name.endsWith('-bytes') ? inBytes(value) : value]),
  );
