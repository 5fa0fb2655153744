// The checks that precede every stop, replacement or addition of a member, on this machine and on hosts: its program
// runs, that version fits the cluster's data, and its disk is mounted. The drivers only gather the facts.

import type { Session } from '../../dir/session.ts';
import { effectiveSettings, type Member, type Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import { type RunningVersions, readRunningVersions, servesV2Api } from '../client/etcd-versions.ts';
import {
  checkStoredData,
  checkUpgrade,
  findRejectedSettings,
  minorOf,
  preparationReminders,
  preparationsFor,
  upgradeCautions,
  type VersionChange,
} from '../engine/etcd-upgrades.ts';
import type { MinorChange, PreparedChanges } from './driver.ts';

/** The program that a member starts with next. */
export interface Program {
  /** Its path, or a description. */
  readonly name: string;
  readonly runs: boolean;
  /** Undefined if it is unknown. */
  readonly version: string | undefined;
}

export interface StartFacts {
  readonly member: Member;
  /** Undefined if another check covers it, as for a release that is tested after its upload. */
  readonly program: Program | undefined;
  /** The mount point of its data folder, if that disk is not mounted. */
  readonly unmountedDisk: string | undefined;
  /** Whether the member gets restored data, whose version has a check of its own. */
  readonly isRestored?: boolean;
  /** The cluster version in the data of a stopped member, if it is known. */
  readonly stored?: string | undefined;
  /** Set if the member is stopped, and its data was not prepared for the program's version. */
  readonly unprepared?: Remedy | undefined;
}

export interface StartFinding extends Finding {
  readonly member: string;
  readonly host: string;
}

const about = ({ name, host }: Member, finding: Finding): StartFinding => ({ ...finding, member: name, host });

export interface Remedy {
  readonly what: string;
  readonly hint: string;
}

/** @param start - The command that starts the member once the disk is mounted. */
export function describeUnmountedDisk(mountPoint: string, start: string): Remedy {
  return {
    what: `the disk of its data folder is not mounted at ${mountPoint}`,
    hint: `mount ${mountPoint}; then ${start}. If that disk is lost, remove its mount from /etc/fstab or systemd, and run ${command('recover')}`,
  };
}

/** The change of version that a start makes. A member that does not run is compared with its peers. */
function versionChangeOf(
  { member, program, isRestored }: StartFacts,
  versions: RunningVersions,
): VersionChange | undefined {
  const to = isRestored ? undefined : program?.version;
  const all = [...versions.values()];
  const same = all.find(({ etcdserver }) => etcdserver === to);
  const from = (versions.get(member.name) ?? same ?? all[0])?.etcdserver;
  if (to === undefined || from === undefined || from === to) return undefined;
  return { from, to, running: all.flatMap(({ etcdserver, etcdcluster }) => [etcdserver, etcdcluster]) };
}

/** The change of minor version among these that the caller prepares. */
function findMinorChange(
  changes: readonly VersionChange[],
  versions: RunningVersions,
  prepares: PreparedChanges,
): MinorChange | undefined {
  const isPrepared = (change: VersionChange): boolean => {
    const preparations = preparationsFor(change);
    if (prepares === 'all' && preparations.includes('enable-downgrade')) return true;
    return prepares !== 'none' && preparations.length > 0 && checkUpgrade(change).length === 0;
  };
  const change = changes.find(isPrepared);
  if (change === undefined) return undefined;
  const { from, to } = change;
  const members = [...versions].flatMap(([name, { etcdserver }]) =>
    minorOf(etcdserver) === minorOf(from) ? name : [],
  );
  return { from, to, preparations: preparationsFor(change), convertsData: checkUpgrade(change).length > 0, members };
}

/** The versions that count as running once the change is prepared: enabling a downgrade lowers the cluster version. */
export const versionsAfter = (prepared: MinorChange | undefined, running: readonly string[]): readonly string[] =>
  prepared?.preparations.includes('enable-downgrade') === true ? [...running, prepared.to] : running;

function findProgramObstacles(
  facts: StartFacts,
  versions: RunningVersions,
  prepared: MinorChange | undefined,
): readonly Finding[] {
  const { program, unprepared, stored, isRestored } = facts;
  if (program === undefined) return [];
  if (!program.runs)
    return [
      { what: `${program.name} does not run`, hint: `repair or reinstall it, until ${program.name} --version works` },
    ];
  const change = versionChangeOf(facts, versions);
  const refusals = change && checkUpgrade({ ...change, running: versionsAfter(prepared, change.running) });
  if (isRestored) return [];
  if (!refusals?.length)
    return [...checkStoredData(stored, program.version ?? ''), unprepared ?? []].flat().slice(0, 1);
  return refusals.map(({ what, hint }) => ({
    what: `it would start with ${program.name}, but ${what}`,
    hint: `install etcd ${change?.from} in its place, and run the same command again; or ${hint}`,
  }));
}

export interface StartVerdict {
  /** Why members would not start. */
  readonly findings: readonly StartFinding[];
  readonly warnings: readonly string[];
  /** The change of version that the caller has to prepare first. */
  readonly change: MinorChange | undefined;
}

/** Pure. */
export function judgeStarts(
  starts: readonly StartFacts[],
  versions: RunningVersions,
  prepares: PreparedChanges,
): StartVerdict {
  const changes = starts.flatMap((facts) => versionChangeOf(facts, versions) ?? []);
  const change = findMinorChange(changes, versions, prepares);
  const findings = starts.flatMap((facts) => {
    const { member, unmountedDisk } = facts;
    const ofDisk =
      unmountedDisk === undefined ? [] : [describeUnmountedDisk(unmountedDisk, 'run the same command again')];
    return [...ofDisk, ...findProgramObstacles(facts, versions, change)].map((each) => about(member, each));
  });
  const reminders = prepares === 'none' ? changes.flatMap(preparationReminders) : [];
  return { findings, warnings: [...new Set([...changes.flatMap(upgradeCautions), ...reminders])], change };
}

type StartSite = Pick<Session, 'dir' | 'signal' | 'report'> & { readonly plan: Plan };

/** A member that serves the v2 API writes log entries for it at any time, such as for each request to /health. */
async function findV2Servers({ dir, signal }: StartSite, running: readonly Member[]): Promise<StartFinding[]> {
  const what = 'it still serves the v2 API, which etcd 3.6 lacks';
  const hint = 'remove the setting enable-v2, and apply that with etcd 3.5 first';
  const found = await mapConcurrent(running, async (member) =>
    (await servesV2Api(member, dir, signal)) ? [about(member, { what, hint })] : [],
  );
  return found.flat();
}

/**
 * Asks the running members for their versions, and judges these starts.
 * @param running - The cluster's members that may be running, with their present addresses.
 */
export async function checkStarts(
  site: StartSite,
  starts: readonly StartFacts[],
  running: readonly Member[],
  prepares: PreparedChanges,
): Promise<StartVerdict> {
  const { plan, dir, signal } = site;
  // Every version of the included store opens the data of the others.
  const compares =
    plan.cluster.engine === 'etcd' &&
    starts.some(({ program, isRestored }) => program?.version !== undefined && !isRestored);
  const verdict = judgeStarts(starts, await readRunningVersions(compares ? running : [], dir, signal), prepares);
  const ofSettings = starts.flatMap(({ member, program }) =>
    findRejectedSettings(effectiveSettings(plan, member), program?.version ?? '').map((each) => about(member, each)),
  );
  const ofV2 = verdict.change?.preparations.includes('check-v2-store') ? await findV2Servers(site, running) : [];
  return { ...verdict, findings: [...verdict.findings, ...ofSettings, ...ofV2] };
}

/**
 * Prints the verdict's warnings.
 * @throws {@link WizardError} `host-unfit`, or `member-failed` for members on this machine, if a member would not start.
 */
export function requireStartable({ plan, report }: StartSite, { findings, warnings }: StartVerdict): void {
  if (findings.length > 0) throw unstartableError(plan, findings);
  for (const warning of warnings) report.warnOnce(warning);
}

function unstartableError(plan: Plan, findings: readonly StartFinding[]): WizardError {
  const isLocal = plan.cluster.run === 'local';
  const lines = findings.map(({ member, host, what }) => `\n  ${member}${isLocal ? '' : ` on ${host}`}: ${what}`);
  return new WizardError(isLocal ? 'member-failed' : 'host-unfit', `these members would not start:${lines.join('')}`, {
    failedChecks: findings.map(({ host, ...finding }) => finding),
    hint: [...new Set(findings.map(({ hint }) => hint))].join('\n'),
  });
}
