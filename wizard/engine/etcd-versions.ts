// The conditions of etcd's upgrade guides (https://etcd.io/docs/latest/upgrades/), and the security fixes of its
// changelogs.

import coerce from 'semver/functions/coerce.js';
import type { Finding } from '../errors/finding.js';
import { command } from '../errors/hints.js';
import { manualPath } from '../version.js';
import type { VersionChange } from './engine.js';

/** For new clusters. */
export const defaultEtcdVersion = '3.6.17';

/** This is etcd's primary registry. */
export const etcdImage = (version: string): string => `gcr.io/etcd-development/etcd:v${version}`;

/** What new plans for pods have as `cluster.image`. */
export const newEtcdImage = etcdImage(defaultEtcdVersion);

/** For clusters whose version is neither in the plan nor recorded. Changing it would upgrade them unasked. */
export const unrecordedEtcdVersion = '3.5.33';

export const installHint =
  'add --etcd VERSION to the deploy command to download it, or --etcd FILE with an official archive';

/** etcd 3.3 and earlier accept any certificate of the CA as a member's. */
export const checkVersion = (version: string): readonly Finding[] =>
  coerce(version)?.compare('3.4.0') === -1 ? [{ what: `etcd ${version} is older than 3.4`, hint: installHint }] : [];

/**
 * By minor version: the first release in which permission to read one key does not allow watching all keys after it.
 */
const fixedWatchPermissions: Readonly<Record<number, string>> = { 5: '3.5.33', 6: '3.6.14', 7: '3.7.1' };

export function versionWarnings(version: string): readonly Finding[] {
  const parsed = coerce(version);
  if (parsed?.major !== 3) return [];
  if (parsed.minor <= 4) {
    const what = `etcd ${version} gets no security fixes, and does not enforce all permissions`;
    return [{ what, hint: `upgrade to ${fixedWatchPermissions[5]} or later` }];
  }
  const fixed = fixedWatchPermissions[parsed.minor];
  if (fixed === undefined || parsed.compare(fixed) >= 0) return [];
  return [
    {
      what: `etcd ${version} lets a user who may read one key watch all keys after it`,
      hint: `upgrade to ${fixed} or later`,
    },
  ];
}

/** By minor version: the oldest release from which members can be upgraded to the next one. */
const upgradeMinimums: Readonly<Record<number, string>> = { 5: '3.5.32', 6: '3.6.11' };

export function checkUpgrade(change: VersionChange): readonly Finding[] {
  const from = coerce(change.from);
  const to = coerce(change.to);
  if (to === null) return [];
  if (from === null) {
    const hint = 'repair the etcd on that host, so that etcd --version works; or replace the member';
    return [{ what: `the version of etcd that wrote its data is unknown, so ${change.to} may not read it`, hint }];
  }
  const text = `from etcd ${change.from} to ${change.to}`;
  // Until every member runs the new minor version, the cluster and its data stay at the previous one.
  const isUnfinished = to.minor === from.minor - 1 && change.running.some((each) => coerce(each)?.minor === to.minor);
  if (to.minor < from.minor && !isUnfinished) {
    const hint = `restore a snapshot from before the upgrade: ${command('recover --backup FILE')}, with the older release`;
    return [{ what: `it can't be downgraded ${text}: the older version can't read the newer data`, hint }];
  }
  if (to.minor > from.minor + 1) {
    const what = `it can't be upgraded ${text}: etcd only reads data from the previous minor version`;
    return [{ what, hint: `first upgrade all members to 3.${from.minor + 1}` }];
  }
  const minimum = upgradeMinimums[from.minor];
  if (to.minor <= from.minor || minimum === undefined || from.compare(minimum) >= 0) return [];
  return [
    {
      what: `it can't be upgraded ${text}: that needs ${minimum} or later`,
      hint: `first upgrade all members to ${minimum} or later`,
    },
  ];
}

/**
 * etcd 3.4 and 3.5 ignore the storage version, and read the format of 3.6. Later versions exit if it is above their
 * own.
 */
export function checkRestoredData(storageVersion: string, version: string): readonly Finding[] {
  const stored = coerce(storageVersion);
  const reader = coerce(version);
  if (stored === null || reader?.major !== 3) return [];
  if (stored.major === 3 && stored.minor <= Math.max(reader.minor, 6)) return [];
  const needed = `${stored.major}.${stored.minor}`;
  const hint = `use a snapshot from before the upgrade to ${needed}, or run the members with etcd ${needed}`;
  return [{ what: `the snapshot is from etcd ${needed}, and etcd ${version} can't read it`, hint }];
}

const warningsByStep = (): Readonly<Record<string, string>> => ({
  '4 5':
    'etcd does not support a rolling upgrade from 3.4 to 3.5 with auth enabled: save a snapshot first, and change no users or passwords until it is complete',
  '5 6': `etcd 3.6 does not start with data of the v2 API: if the cluster ever served it, run etcdutl check v2store first. It also panics if it replays log entries of 3.4: if the cluster has run 3.4, first see ${manualPath('how-to/upgrading')}`,
  '6 7': `etcd 3.7 panics if it replays log entries of 3.5: if the members have not restarted since their upgrade to 3.6, first run ${command('restart')} with 3.6`,
});

export function upgradeWarnings({ from, to }: VersionChange): readonly string[] {
  const warning = warningsByStep()[`${coerce(from)?.minor} ${coerce(to)?.minor}`];
  return warning === undefined ? [] : [warning];
}
