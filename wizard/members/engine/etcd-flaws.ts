// The flaws in etcd's access control, from its changelogs.

import coerce from 'semver/functions/coerce.js';
import type { Finding } from '../../util/errors/finding.ts';
import { latestEtcdReleases } from './etcd-versions.ts';

/** The day on which the table was last compared with etcd's changelogs. */
export const etcdFlawsDate = '2026-12-28';

interface EtcdFlaw {
  /** Completes a sentence that begins with the version. */
  readonly effect: string;
  /** The first release without the flaw, for each supported minor version that has it. */
  readonly fixedIn: readonly string[];
  /** Whether a cluster that Quorate has set up is open to it. */
  readonly isExposed: boolean;
}

/** Messages name only the first flaw that a version has, so the worst come first. */
export const etcdFlaws: readonly EtcdFlaw[] = [
  // https://github.com/etcd-io/etcd/pull/22386
  { effect: 'lets any user disable auth once an alarm is raised', fixedIn: ['3.5.36'], isExposed: true },
  // https://github.com/etcd-io/etcd/pull/22867
  {
    effect: 'lets a user who may read one key read all keys after it',
    fixedIn: ['3.5.37', '3.6.18', '3.7.5'],
    isExposed: true,
  },
  // GHSA-xg4h-6gfc-h4m8
  {
    effect: 'lets a user who may read one key watch all keys after it',
    fixedIn: ['3.5.33', '3.6.14', '3.7.1'],
    isExposed: true,
  },
  // CVE-2026-33343, and https://github.com/etcd-io/etcd/pull/21681
  { effect: 'skips permission checks in transactions', fixedIn: ['3.5.30', '3.6.11'], isExposed: true },
  // CVE-2026-33413
  { effect: 'serves several APIs without permission checks', fixedIn: ['3.5.28', '3.6.9'], isExposed: true },
  // GHSA-3wh4-j44w-pg92. Quorate does not set that flag, and tests each revocation with a connection.
  {
    effect: 'ignores the revocation list with --listen-client-http-urls',
    fixedIn: ['3.5.32', '3.6.13'],
    isExposed: false,
  },
  // https://github.com/etcd-io/etcd/pull/23151, not released yet. Quorate admits no client to the gateway while that user
  // has a role: see access/probes/gateway-user.ts.
  {
    effect: "runs requests to the HTTP gateway as the user in the gateway's own certificate",
    fixedIn: ['3.5.38', '3.6.19', '3.7.6'],
    isExposed: false,
  },
];

/** Says why this version must not get a new cluster. Empty if no known flaw exposes it. */
export function versionWarnings(version: string): readonly Finding[] {
  const parsed = coerce(version);
  if (parsed?.major !== 3) return [];
  if (parsed.minor <= 4) {
    const what = `etcd ${version} gets no security fixes, and does not enforce all permissions`;
    return [{ what, hint: `upgrade to ${latestEtcdReleases[5]} or later` }];
  }
  const isLater = (fix: string): boolean => fix.startsWith(`3.${parsed.minor}.`) && parsed.compare(fix) < 0;
  const flaw = etcdFlaws.find(({ fixedIn, isExposed }) => isExposed && fixedIn.some(isLater));
  if (flaw === undefined) return [];
  return [{ what: `etcd ${version} ${flaw.effect}`, hint: `upgrade to ${latestEtcdReleases[parsed.minor]} or later` }];
}
