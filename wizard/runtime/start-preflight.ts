// The checks that precede every stop, replacement or addition of a member, on this machine and on hosts: its program
// runs, that version fits the cluster's data, and its disk is mounted. The drivers only gather the facts.

import { type RunningVersions, readRunningVersions } from '../client/etcd-versions.js';
import type { Session } from '../dir/session.js';
import type { Engine, VersionChange } from '../engine/engine.js';
import { engineFor } from '../engine/engines.js';
import { WizardError } from '../errors/errors.js';
import type { Finding } from '../errors/finding.js';
import { command } from '../errors/hints.js';
import type { Member, Plan } from '../plan/plan.js';

/** The program that a member starts with next. */
export interface Program {
  /** Its path, or a description. */
  readonly name: string;
  readonly runs: boolean;
  /** Undefined if it is unknown, or if the member gets restored data, which has a check of its own. */
  readonly version: string | undefined;
}

export interface StartFacts {
  readonly member: Member;
  /** Undefined if another check covers it, as for a release that is tested after its upload. */
  readonly program: Program | undefined;
  /** The mount point of its data folder, if that disk is not mounted. */
  readonly unmountedDisk: string | undefined;
}

export interface StartFinding extends Finding {
  readonly member: string;
}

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
function versionChangeOf({ member, program }: StartFacts, versions: RunningVersions): VersionChange | undefined {
  const to = program?.version;
  const all = [...versions.values()];
  const same = all.find(({ etcdserver }) => etcdserver === to);
  const from = (versions.get(member.name) ?? same ?? all[0])?.etcdserver;
  if (to === undefined || from === undefined || from === to) return undefined;
  return { from, to, running: all.flatMap(({ etcdserver, etcdcluster }) => [etcdserver, etcdcluster]) };
}

function findProgramObstacles(engine: Engine, facts: StartFacts, versions: RunningVersions): readonly Finding[] {
  const { program } = facts;
  if (program === undefined) return [];
  if (!program.runs)
    return [
      { what: `${program.name} does not run`, hint: `repair or reinstall it, until ${program.name} --version works` },
    ];
  const change = versionChangeOf(facts, versions);
  if (change === undefined) return [];
  return engine.checkUpgrade(change).map(({ what, hint }) => ({
    what: `it would start with ${program.name}, but ${what}`,
    hint: `install etcd ${change.from} in its place, and run the same command again; or ${hint}`,
  }));
}

/** Returns why these members would not start, and the warnings for their upgrades. Pure. */
export function judgeStarts(
  engine: Engine,
  starts: readonly StartFacts[],
  versions: RunningVersions,
): { readonly findings: readonly StartFinding[]; readonly warnings: readonly string[] } {
  const findings = starts.flatMap((facts) => {
    const { member, unmountedDisk } = facts;
    const ofDisk =
      unmountedDisk === undefined ? [] : [describeUnmountedDisk(unmountedDisk, 'run the same command again')];
    return [...ofDisk, ...findProgramObstacles(engine, facts, versions)].map((each) => ({
      ...each,
      member: member.name,
    }));
  });
  const changes = starts.flatMap((facts) => versionChangeOf(facts, versions) ?? []);
  return { findings, warnings: [...new Set(changes.flatMap((change) => engine.upgradeWarnings(change)))] };
}

/**
 * Checks that these members can start, and prints the warnings.
 * @param running - The cluster's members that may be running, with their present addresses.
 * @throws {@link WizardError} `host-unfit`, or `member-failed` for members on this machine, if a member would not start.
 */
export async function requireStartable(
  { plan, dir, signal, report }: Pick<Session, 'dir' | 'signal' | 'report'> & { readonly plan: Plan },
  starts: readonly StartFacts[],
  running: readonly Member[],
): Promise<void> {
  const engine = engineFor(plan);
  // Every version of the included store opens the data of the others.
  const compares = engine.name === 'etcd' && starts.some(({ program }) => program?.version !== undefined);
  const { findings, warnings } = judgeStarts(
    engine,
    starts,
    await readRunningVersions(compares ? running : [], dir, signal),
  );
  if (findings.length > 0) throw unstartableError(plan, starts, findings);
  for (const warning of warnings) report.warnOnce(warning);
}

function unstartableError(plan: Plan, starts: readonly StartFacts[], findings: readonly StartFinding[]): WizardError {
  const isLocal = plan.cluster.run === 'local';
  const hostOf = (name: string) => starts.find(({ member }) => member.name === name)?.member.host;
  const lines = findings.map(({ member, what }) => `\n  ${member}${isLocal ? '' : ` on ${hostOf(member)}`}: ${what}`);
  return new WizardError(isLocal ? 'member-failed' : 'host-unfit', `these members would not start:${lines.join('')}`, {
    failedChecks: findings,
    hint: [...new Set(findings.map(({ hint }) => hint))].join('\n'),
  });
}
