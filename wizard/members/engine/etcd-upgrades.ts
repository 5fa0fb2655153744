// What a change of etcd's minor version needs, according to etcd's guides (https://etcd.io/docs/latest/upgrades/ and
// /downgrades/) and its source. Refusals, the steps of a rollout, and the steps for users all follow from these tables.

import coerce from 'semver/functions/coerce.js';
import satisfies from 'semver/functions/satisfies.js';
import type { V2Request } from '#cluster/snapshots';
import { parseRelease } from '../../plan/etcd-flags.ts';
import { findRejectedValues } from '../../plan/flag-rules.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import { latestEtcdReleases } from './etcd-versions.ts';

export interface VersionChange {
  readonly from: string;
  readonly to: string;
  /** The versions that the cluster's members report now, including the cluster version. */
  readonly running: readonly string[];
}

/** A step that precedes the first restart with another minor version. */
export type Preparation = 'save-snapshot' | 'save-raft-snapshot' | 'check-v2-store' | 'enable-downgrade';

interface MinorVersion {
  /** The oldest release of the previous minor version that can be upgraded to this one. */
  readonly minimum?: string;
  /**
   * Whether it can replay this log entry of the v2 API. A member replays all entries after its last Raft snapshot when
   * it starts, and panics at any other. Absent if it replays all.
   */
  readonly replays?: (request: V2Request, version: string) => boolean;
  /** Whether it is the first version that refuses to start with keys of the v2 API. */
  readonly dropsV2Store?: boolean;
  /** Whether a running cluster can return to the previous minor version. */
  readonly canDowngrade: boolean;
  readonly caution?: string;
}

/** The entries that 3.5 writes whenever a member starts. */
const isMetadata = ({ method, path }: V2Request): boolean =>
  method === 'PUT' && /^\/0\/(version|members\/\w+\/attributes)$/.test(path);

const minorVersions: Readonly<Record<number, MinorVersion>> = {
  5: {
    // etcd's downgrade to 3.4 needs all users to be deleted first.
    canDowngrade: false,
    caution: 'etcd 3.4 and 3.5 replicate passwords in different formats: set none until all members run 3.5',
  },
  6: {
    minimum: '3.5.32',
    // v2ToV3Request in etcdserver/apply_v2.go. 3.4 writes an entry of another kind for every request to /health.
    replays: isMetadata,
    dropsV2Store: true,
    canDowngrade: true,
  },
  7: {
    minimum: '3.6.11',
    // Apply in etcdserver/apply/apply.go.
    replays: (request, version) => isMetadata(request) && satisfies(coerce(version) ?? '', '>=3.7.4'),
    canDowngrade: true,
  },
};

const newestKnown = Math.max(...Object.keys(minorVersions).map(Number));

/** A later version than those in the table is assumed to keep their limits, and to add none. */
const traitsOf = (minor: number): MinorVersion =>
  minorVersions[minor] ?? { canDowngrade: minor > newestKnown, ...(minor > newestKnown && { replays: () => false }) };

/** Undefined unless it is a version of etcd 3. */
export function minorOf(version: string): number | undefined {
  const parsed = coerce(version);
  return parsed?.major === 3 ? parsed.minor : undefined;
}

/** Until every member runs a new minor version, and after a downgrade is enabled, the data has the older format. */
const hasOlderFormat = ({ to, running }: VersionChange): boolean =>
  running.some((each) => minorOf(each) === minorOf(to));

/** The steps that precede this change, in their order. None for a patch release, or for a change that is impossible. */
export function preparationsFor(change: Pick<VersionChange, 'from' | 'to'>): readonly Preparation[] {
  const [from, to] = [minorOf(change.from), minorOf(change.to)];
  if (from === undefined || to === undefined || Math.abs(to - from) !== 1) return [];
  if (to < from) return traitsOf(from).canDowngrade ? ['save-snapshot', 'enable-downgrade'] : ['save-snapshot'];
  const { replays, dropsV2Store } = traitsOf(to);
  return [
    'save-snapshot',
    ...(replays === undefined ? [] : (['save-raft-snapshot'] as const)),
    ...(dropsV2Store === true ? (['check-v2-store'] as const) : []),
  ];
}

/** Whether etcd 3.6 refuses to start on keys of the v2 API with these settings. */
export const checksV2Store = (settings: Readonly<Record<string, unknown>>): boolean =>
  settings['v2-deprecation'] !== 'write-only-skip-check';

/** The preparations as instructions, for members that Quorate does not control. */
export function manualPreparations(change: VersionChange): readonly string[] {
  const [from, to] = [`3.${minorOf(change.from)}`, `3.${minorOf(change.to)}`];
  const texts: Readonly<Record<Preparation, string>> = {
    'save-snapshot': `save a snapshot: ${command('snapshot save')}`,
    'save-raft-snapshot': `have each member save a Raft snapshot: restart it on ${from} with snapshot-count: 1, and then again without that setting`,
    'check-v2-store': 'run etcdutl check v2store on the data of each member, and delete the v2 keys that it finds',
    'enable-downgrade': `run etcdctl downgrade enable ${to}, and wait until etcdctl endpoint status shows the storage version ${to} for all members`,
  };
  const isDone = (step: Preparation): boolean => step === 'enable-downgrade' && hasOlderFormat(change);
  return preparationsFor(change).flatMap((step) => (isDone(step) ? [] : texts[step]));
}

/** The instructions in one warning, for an upgrade that is possible and that Quorate can't prepare. */
export function preparationReminders(change: VersionChange): readonly string[] {
  const isUpgrade = (minorOf(change.to) ?? 0) > (minorOf(change.from) ?? 0);
  const steps = isUpgrade && checkUpgrade(change).length === 0 ? manualPreparations(change) : [];
  const when = `before the first member is upgraded to etcd 3.${minorOf(change.to)}`;
  return steps.length === 0 ? [] : [`${when}, ${steps.join('; then ')}`];
}

/** What users have to avoid during this change. */
export function upgradeCautions({ from, to }: Pick<VersionChange, 'from' | 'to'>): readonly string[] {
  const minor = minorOf(to) ?? 0;
  const { caution } = traitsOf(minor);
  return caution !== undefined && minorOf(from) === minor - 1 ? [caution] : [];
}

function checkDowngrade(change: VersionChange, from: number, to: number): readonly Finding[] {
  if (to === from - 1 && hasOlderFormat(change)) return [];
  const refusal = `it can't be downgraded from etcd ${change.from} to ${change.to}`;
  if (!traitsOf(from).canDowngrade) {
    const hint = `run ${command('snapshot save')}, then ${command('recover --backup FILE')} with the older release`;
    return [{ what: `${refusal}: the older version can't read the newer data`, hint }];
  }
  if (to < from - 1) {
    const hint = `first downgrade all members to 3.${from - 1}`;
    return [{ what: `${refusal}: etcd goes back one minor version at a time`, hint }];
  }
  const commands = `${command('deploy --allow-downgrade')}, or ${command('restart')} if the older etcd is installed already`;
  const byHand = manualPreparations(change).join('; then ');
  const hint = `to go back with all data while all members run: ${commands}. For members that Quorate does not control, ${byHand}`;
  return [{ what: `${refusal} until the downgrade is enabled`, hint }];
}

/** The hint for a release that has to come first. */
function upgradeFirstTo(minor: number): string {
  const via = latestEtcdReleases[minor];
  const deploy = command(`deploy --etcd ${via ?? 'VERSION'}`);
  return `first upgrade all members to ${via ?? `3.${minor}`}: ${deploy}, or install that etcd yourself and run ${command('restart')}`;
}

/** Why members with data can't make this change now. */
export function checkUpgrade(change: VersionChange): readonly Finding[] {
  const from = coerce(change.from);
  const to = coerce(change.to);
  if (to === null) return [];
  if (from === null) {
    const hint = 'repair the etcd on that host, so that etcd --version works; or replace the member';
    return [{ what: `the version of etcd that wrote its data is unknown, so ${change.to} may not read it`, hint }];
  }
  if (to.minor === from.minor) return [];
  if (to.minor < from.minor) return checkDowngrade(change, from.minor, to.minor);
  const refusal = `it can't be upgraded from etcd ${change.from} to ${change.to}`;
  const { minimum } = traitsOf(from.minor + 1);
  if (minimum !== undefined && from.compare(minimum) < 0)
    return [{ what: `${refusal}: that needs a later release of 3.${from.minor}`, hint: upgradeFirstTo(from.minor) }];
  if (to.minor === from.minor + 1) return [];
  const hint = upgradeFirstTo(from.minor + 1);
  return [{ what: `${refusal}: etcd only reads data from the previous minor version`, hint }];
}

/** The minor version of a stored cluster version. A new cluster stores 3.0 until it knows its members' versions. */
export const dataMinorOf = (stored: string | undefined): number | undefined => minorOf(stored ?? '') || undefined;

/**
 * Why a stopped member can't start with this version.
 * @param stored - The cluster version in its data, which lacks the patch release.
 */
export function checkStoredData(stored: string | undefined, version: string): readonly Finding[] {
  const [from, to] = [dataMinorOf(stored), minorOf(version)];
  if (from === undefined || to === undefined || to === from || to === from + 1) return [];
  const later =
    to < from ? 'Quorate can downgrade members only while they run' : 'then upgrade one minor version at a time';
  return [
    {
      what: `its data is from etcd 3.${from}, which the installed etcd ${version} can't read`,
      hint: `install etcd 3.${from} again, and start the members; ${later}`,
    },
  ];
}

/** Finds the settings with which this version exits, although other versions accept them. */
export function findRejectedSettings(settings: Readonly<Record<string, unknown>>, version: string): Finding[] {
  const read = (flag: string): string => String(settings[flag] ?? '');
  return findRejectedValues({ read, release: parseRelease(version) }).map(({ what, hint }) => ({
    what,
    hint: `in the plan, ${hint}; then run ${command('apply --live')}`,
  }));
}

/** Whether this version can't replay all of a log's entries of the v2 API. */
export function panicsAt(requests: readonly V2Request[], version: string): boolean {
  const { replays } = traitsOf(minorOf(version) ?? 0);
  return replays !== undefined && !requests.every((request) => replays(request, version));
}

/** Whether `panicsAt` can be true for this version. */
export const limitsReplay = (version: string): boolean => traitsOf(minorOf(version) ?? 0).replays !== undefined;
