// The versions of etcd that Quorate installs, and the security fixes in etcd's changelogs.

import coerce from 'semver/functions/coerce.js';
import type { Finding } from '../../util/errors/finding.js';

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

/** The release of a minor version that every hint names. It has no security warning. */
export const recommendedRelease = (minor: number): string | undefined =>
  coerce(defaultEtcdVersion)?.minor === minor ? defaultEtcdVersion : fixedWatchPermissions[minor];

export function versionWarnings(version: string): readonly Finding[] {
  const parsed = coerce(version);
  if (parsed?.major !== 3) return [];
  if (parsed.minor <= 4) {
    const what = `etcd ${version} gets no security fixes, and does not enforce all permissions`;
    return [{ what, hint: `upgrade to ${recommendedRelease(5)} or later` }];
  }
  const fixed = fixedWatchPermissions[parsed.minor];
  if (fixed === undefined || parsed.compare(fixed) >= 0) return [];
  return [
    {
      what: `etcd ${version} lets a user who may read one key watch all keys after it`,
      hint: `upgrade to ${recommendedRelease(parsed.minor)} or later`,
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
