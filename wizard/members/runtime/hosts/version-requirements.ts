// Converts the engine's rules for versions and upgrades to host requirements.

import { isDeepStrictEqual } from 'node:util';
import { flagToEnvName } from '#cluster/settings';
import { effectiveSettings, type Member, type Plan, plannedEtcdPath } from '../../../plan/plan.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { engineFor } from '../../engine/engines.ts';
import {
  checkUpgrade,
  findRejectedSettings,
  minorOf,
  preparationsFor,
  upgradeCautions,
} from '../../engine/etcd-upgrades.ts';
import { describeFlawedEtcd, fixedEtcdOnHosts } from '../../engine/flawed-etcd.ts';
import type { Release } from '../../packaging/release.ts';
import {
  below,
  type Condition,
  equals,
  type HostRequirement,
  has,
  not,
  onlyIf,
  refuseIf,
  warnIf,
} from './conditions.ts';

export interface VersionGoal {
  readonly plan: Plan;
  readonly member: Member;
  /** The release to install. Undefined if the host keeps its current release. */
  readonly release: Release | undefined;
  /** The data that the member starts with: its own (the default), an adopted etcd's (`foreign`), or a snapshot's. */
  readonly data?: 'own' | 'foreign' | { readonly storageVersion: string };
}

type Rules = (version: string) => readonly HostRequirement[];

const upTo = (count: number): number[] => [...Array(count).keys()];

/** 3.0.0 to 3.11.49, which include every version that a rule names. Only etcd has such rules. */
const etcdVersions = upTo(12).flatMap((minor) => upTo(50).map((patch) => `3.${minor}.${patch}`));

const etcdMinorVersions = etcdVersions.filter((version) => version.endsWith('.0'));

/**
 * Turns rules for one version into requirements that cover any version, because an installer is written before its
 * host's version is known. Consecutive versions with the same result form one range.
 * @param key - The key of the version in the host's report.
 * @param versions - The versions at which the result of the rules may change.
 */
function forAnyVersion(key: string, rules: Rules, versions = etcdVersions): HostRequirement[] {
  const results = versions.map((from) => {
    // The suffix distinguishes the host's version from other versions in a message, so that it can be replaced below.
    const marked = `${from}+${key}`;
    const unmark = (text: string): string => text.replaceAll(marked, `{${key}}`);
    const found = rules(marked).map((each) => ({
      ...each,
      what: unmark(each.what),
      hint: each.hint && unmark(each.hint),
    }));
    return { from, found };
  });
  const ranges = results.filter(({ found }, at) => !isDeepStrictEqual(found, results[at - 1]?.found));
  return ranges.flatMap(({ from, found }, at) => {
    const next = ranges[at + 1];
    const lower = at === 0 ? [] : [not(below(key, from))];
    const upper = next === undefined ? [] : [below(key, next.from)];
    return onlyIf([has(key), ...lower, ...upper], found);
  });
}

const refusals = (findings: readonly Finding[], ...when: readonly Condition[]): HostRequirement[] =>
  findings.map(({ what, hint }) => refuseIf(when, what, hint));

const generalWarning = (what: string): HostRequirement => ({ ...warnIf([], what), isGeneral: true });

/** Shortens `3.5.33` to `3.5`. The report's key `running` lists the versions that the cluster runs in this form. */
export const minorVersion = (version: string): string => version.split('.', 2).join('.');

/**
 * An installer can't prepare an upgrade, so `deploy --script` does, and names the version in the key `prepared`. A member
 * that runs with `snapshot-count: 1` has been prepared by hand. Rollouts have their own check, in `checkStarts`.
 */
function unpreparedUpgradeRules(from: string, to: string): HostRequirement[] {
  const isUpgrade = (minorOf(to) ?? 0) > (minorOf(from) ?? 0);
  if (!isUpgrade || checkUpgrade({ from, to, running: [] }).length > 0) return [];
  const ofV2 = refuseIf(
    [has('v2-keys')],
    `its data has keys of the v2 API, with which etcd ${to} does not start`,
    'migrate and delete them; or, to discard them, upgrade with the setting v2-deprecation: write-only-skip-check',
  );
  const unprepared = refuseIf(
    [not(equals('prepared', minorVersion(to))), not(equals('ETCD_SNAPSHOT_COUNT', 1))],
    `it was not prepared for the upgrade from etcd ${from} to ${to}`,
    `while the members run, write the installers again with that version as cluster.etcdVersion or --etcd, which prepares them. If they can't be reached, save a snapshot, and first run this member on ${from} with snapshot-count: 1`,
  );
  const checksV2 = preparationsFor({ from, to }).includes('check-v2-store');
  return onlyIf([has('installer')], [unprepared, ...(checksV2 ? [ofV2] : [])]);
}

function upgradeRules(from: string, to: string): HostRequirement[] {
  const change = { from, to, running: [] };
  const canUndo = checkUpgrade({ ...change, running: [to] }).length === 0;
  const isFinished = canUndo ? [not(equals('running', minorVersion(to)))] : [];
  return [
    ...refusals(checkUpgrade(change), ...isFinished),
    ...upgradeCautions(change).map(generalWarning),
    ...unpreparedUpgradeRules(from, to),
  ];
}

const binaryChangeRules = new Map<string, readonly HostRequirement[]>();

/**
 * The rules for a change between two etcd binaries that the host already has, as after an edit of `cluster.etcdPath`.
 * They are the same for every plan, and take thousands of comparisons, so they are cached.
 * @param fromKey - The key of the version that wrote the data.
 */
function forAnyBinaryChange(fromKey: string): readonly HostRequirement[] {
  const toVersion: Rules = (to) => forAnyVersion(fromKey, (from) => upgradeRules(from, to));
  const rules = binaryChangeRules.get(fromKey) ?? forAnyVersion('version', toVersion, etcdMinorVersions);
  binaryChangeRules.set(fromKey, rules);
  return rules;
}

function otherVersionAt(path: string, named: string | undefined): HostRequirement[] {
  if (named === undefined) return [];
  const what = `cluster.etcdVersion is ${named}, but ${path} is etcd {version}; correct or remove that field`;
  return [warnIf([has('version'), not(equals('version', named))], what)];
}

/**
 * For the installer of a new cluster that contains no etcd: refuses a host's own if that does not enforce permissions.
 * A member with data is exempt, because the cluster may have run without Quorate seeing it.
 */
export function flawedEtcdRequirements(plan: Plan): HostRequirement[] {
  const rules: Rules = (version) => refusals(describeFlawedEtcd(plan, version, fixedEtcdOnHosts(plan)));
  const { etcdVersion } = plan.cluster;
  return onlyIf(
    [not(has('data')), ...(etcdVersion === undefined ? [] : [not(equals('version', etcdVersion))])],
    forAnyVersion('version', rules).map((each) => ({ ...each, hint: `${each.hint}; then write the installers again` })),
  );
}

/** The requirements for a host that keeps its own binary. */
function keptBinaryRequirements({ plan, data = 'own' }: VersionGoal, rules: Rules): HostRequirement[] {
  const engine = engineFor(plan);
  const path = plannedEtcdPath(plan);
  const canChange = engine.name === 'etcd' && plan.cluster.run === 'systemd' && data === 'own';
  const ofUnit = onlyIf([has('data')], forAnyBinaryChange('unit-version'));
  // The binary may have been replaced since the member started. Only installers report the version of the process.
  const ofProcess = onlyIf([not(has('unit-version'))], forAnyBinaryChange('process-version'));
  const ofChange = canChange ? [...ofUnit, ...ofProcess] : [];
  if (path === undefined) {
    const key = data === 'foreign' ? 'foreign-version' : 'version';
    const isAbsent = [not(has('program')), not(has(key))];
    const ofAbsence = refuseIf(isAbsent, `it has no ${engine.command[0]}`, engine.installHint);
    return [ofAbsence, ...forAnyVersion(key, rules), ...ofChange];
  }
  const hint = 'install etcd there, or correct cluster.etcdPath in the plan';
  return [
    refuseIf([not(has('program'))], `it has no etcd at ${path}`, hint),
    refuseIf([has('program'), not(has('version'))], `${path} does not report a version of etcd`, hint),
    ...forAnyVersion('version', rules),
    ...otherVersionAt(path, plan.cluster.etcdVersion),
    ...(data === 'foreign' ? forAnyBinaryChange('foreign-version') : ofChange),
  ];
}

export function versionRequirements(goal: VersionGoal): HostRequirement[] {
  const { plan, member, release, data = 'own' } = goal;
  const engine = engineFor(plan);
  const settings = Object.keys(effectiveSettings(plan, member));
  const ignoredSettings = (version: string, when: (variable: string) => Condition): HostRequirement[] =>
    settings.flatMap((name) => refusals(engine.findIgnoredSettings([name], version), when(flagToEnvName(name))));
  const rules: Rules = (version) => [
    ...refusals(engine.checkVersion(version)),
    ...refusals(
      engine.name === 'etcd' ? findRejectedSettings(effectiveSettings(plan, member), version) : [],
      has('installer'),
    ),
    // A setting that the host already has with this version must not block a restart or a recovery.
    ...ignoredSettings(version, (variable) => not(has(variable))),
    ...(typeof data === 'object' ? refusals(engine.checkRestoredData(data.storageVersion, version)) : []),
    ...[...engine.versionWarnings(version), ...engine.findIgnoredSettings(settings, version)].map(({ what, hint }) =>
      generalWarning(`${what}; ${hint}`),
    ),
  ];

  if (release === undefined) return keptBinaryRequirements(goal, rules);
  const key = data === 'foreign' ? 'foreign-version' : 'version';
  const { version, archive } = release;
  if (typeof data === 'object' || engine.name !== 'etcd') return [...rules(version)];
  const keepsData = data === 'own' ? [has('data'), has('program')] : [];
  const ofChange = [
    ...onlyIf([has(key)], ignoredSettings(version, has)),
    ...forAnyVersion(key, (from) => upgradeRules(from, version)),
    // An image whose tag is not a version can't be checked.
    ...(archive === undefined ? [] : onlyIf([not(has(key))], upgradeRules('', version))),
  ];
  // The installed unit runs another binary than the linked one if cluster.etcdPath was removed from the plan.
  const ofUnit = forAnyVersion('unit-version', (from) => upgradeRules(from, version));
  return [
    ...rules(version),
    ...onlyIf([...keepsData, not(has('unit-version')), not(equals(key, version))], ofChange),
    ...onlyIf([has('data')], ofUnit),
  ];
}
