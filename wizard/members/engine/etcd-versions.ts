// The versions of etcd that Quorate installs and recommends.

import coerce from 'semver/functions/coerce.js';
import type { Finding } from '../../util/errors/finding.ts';

/** For new clusters. */
export const defaultEtcdVersion = '3.6.18';

/** By minor version: the release that every hint names. The release workflow fails if etcd has a later one. */
export const latestEtcdReleases: Readonly<Record<number, string>> = { 5: '3.5.37', 6: defaultEtcdVersion, 7: '3.7.5' };

/** This is etcd's primary registry. */
export const etcdImage = (version: string): string => `gcr.io/etcd-development/etcd:v${version}`;

/** What new plans for pods have as `cluster.image`. */
export const newEtcdImage = etcdImage(defaultEtcdVersion);

export const installHint =
  'add --etcd VERSION to the deploy command to download it, or --etcd FILE with an official archive';

/** etcd 3.3 and earlier accept any certificate of the CA as a member's. */
export const checkVersion = (version: string): readonly Finding[] =>
  coerce(version)?.compare('3.4.0') === -1 ? [{ what: `etcd ${version} is older than 3.4`, hint: installHint }] : [];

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
