// Whether a member can run on a host that is reached over SSH. Pure.

import { canonicalHost, hostOfUrl } from '../../../plan/address.ts';
import { hasPeerNetwork, type Member, type Plan, peerHostOf, plannedEtcdPath } from '../../../plan/plan.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { command } from '../../../util/errors/hints.ts';
import { engineFor } from '../../engine/engines.ts';
import { preparationsFor } from '../../engine/etcd-upgrades.ts';
import type { Release } from '../../packaging/release.ts';
import type { MinorChange } from '../driver.ts';
import type { HostLayout } from '../host-layout.ts';
import { type Program, type Remedy, type StartFacts, versionsAfter } from '../start-preflight.ts';
import { findViolations, type HostRequirement } from './conditions.ts';
import type { HostFacts, HostProbe } from './facts.ts';
import { addressRequirements, hostRequirements } from './requirements.ts';
import { minorVersion } from './version-requirements.ts';

export interface HostCheckInput {
  readonly plan: Plan;
  readonly layout: HostLayout;
  readonly member: Member;
  readonly facts: HostFacts;
  readonly probe: HostProbe;
  /** The release to install. Undefined if the host keeps its current release. */
  readonly release: Release | undefined;
  readonly tools?: Release | undefined;
  /** Whether it is an adopted member that has not been taken over yet. */
  readonly isAdopted: boolean;
  /** Whether DIR has deployed no member yet. */
  readonly isFirstDeployment?: boolean;
  /** The versions that the cluster's members report. */
  readonly versions: readonly string[];
  /** The change of version that is prepared before the member restarts. */
  readonly prepared?: MinorChange | undefined;
  /** Set if a restore replaces the member's data. */
  readonly restored?: { readonly storageVersion: string } | undefined;
}

/**
 * Combines the host's reports with facts that it can't know: its clock offset, and the versions that the cluster runs.
 */
function reportOf({ facts, probe, versions, prepared }: HostCheckInput): string {
  const clock = `${probe.aheadMs > 0 ? 'ahead' : 'behind'} ${Math.round(Math.abs(probe.aheadMs) / 1000)}`;
  const running = versionsAfter(prepared, versions).map((version) => `running ${minorVersion(version)}`);
  return [facts.report, probe.report, clock, ...running].join('\n');
}

/**
 * Returns a hint if the member's `host` was changed but its `ssh` still leads to the old server. That is the case if
 * the member runs there at another address.
 */
function moveHint({ member, facts: { runs, runsAt } }: HostCheckInput): string | undefined {
  const { name, host, ssh } = member;
  const before = runs && runsAt !== undefined ? hostOfUrl(new URL(runsAt.client)) : host;
  if (ssh === undefined || canonicalHost(before) === canonicalHost(host)) return undefined;
  const move = command('member replace', name, hasPeerNetwork(member) ? `${host},${peerHostOf(member)}` : host);
  return `ssh of ${name} (${ssh}) still leads to the host on which it runs. To move it to another server, set host back to ${before}, and run ${move}`;
}

function violationsOf(check: HostCheckInput, severity: HostRequirement['severity']): HostRequirement[] {
  const { facts, isAdopted, restored } = check;
  const data = restored ?? (isAdopted && facts.foreign?.version !== undefined ? 'foreign' : 'own');
  const requirements = hostRequirements({ ...check, data, installsPackages: true, moveHint: moveHint(check) });
  return findViolations(requirements, reportOf(check)).filter((each) => each.severity === severity);
}

/** Returns the host's problems that have to be fixed before anything is changed. */
export function checkHost(check: HostCheckInput): readonly Finding[] {
  return [
    ...violationsOf(check, 'error').map(({ what, hint, field }) => ({ what, hint, ...(field && { field }) })),
    ...(check.isAdopted ? checkTakeOver(check) : []),
  ];
}

/** Whether the host lacks an address that its member has to listen on. */
export const lacksAddress = ({ member, probe }: HostCheckInput): boolean =>
  findViolations(addressRequirements({ member }), probe.report).length > 0;

function checkTakeOver({ layout, member, facts, release }: HostCheckInput): Finding[] {
  if (facts.foreign === undefined) {
    const hint = `its unit must be named ${layout.service}.service and start etcd directly; otherwise use the plan without quorate deploy`;
    return [{ what: 'no etcd runs there that could be taken over', hint }];
  }
  const { data, isElsewhere, hasLogElsewhere, version } = facts.foreign;
  if (hasLogElsewhere) {
    const hint = `on that host: stop etcd, move the log to ${data}/member/wal, and start etcd without --wal-dir`;
    return [{ what: 'its write-ahead log is in a separate folder (--wal-dir)', hint }];
  }
  if (isElsewhere) {
    const what = `its data is on a separate disk, in ${data}, and the plan says ${layout.dataFolder(member)}`;
    return [{ what, hint: `set dataDir: ${data} in the plan` }];
  }
  const installed = facts.release?.version;
  if (release !== undefined || version === undefined || version === installed) return [];
  const what = `etcd ${version} runs there, but the one in PATH is ${installed ?? 'missing'}`;
  return [{ what, hint: `add --etcd FILE to install it: an archive of etcd ${version}` }];
}

/** Preflight warnings. Those that don't name a member are identical for all hosts. */
export const hostWarnings = (check: HostCheckInput): readonly string[] =>
  violationsOf(check, 'warning').map(({ what, isGeneral }) => (isGeneral ? what : `${check.member.name}: ${what}`));

type StartInput = Pick<HostCheckInput, 'plan' | 'layout' | 'member' | 'facts' | 'release' | 'isAdopted'> & {
  /** Whether the host also gets the plan's unit, and is checked with `checkHost`. */
  readonly getsPlan: boolean;
  /** Whether the member's data is replaced with a snapshot, which `checkHost` compares with the version. */
  readonly isRestored: boolean;
};

/** The binary that a host already has, and that its unit starts next. */
function installedProgram({ plan, facts, getsPlan }: StartInput): Program {
  const ofUnit = getsPlan ? undefined : facts.unitVersion;
  const version = ofUnit ?? facts.release?.version ?? '';
  const path = ofUnit === undefined ? plannedEtcdPath(plan) : undefined;
  return { name: path ?? engineFor(plan).command[0], runs: version !== '', version };
}

function nextProgram(input: StartInput): Program | undefined {
  const { layout, facts, release, isAdopted } = input;
  // A drop-in may start any binary.
  if (facts.obstacles.some(({ kind }) => kind === 'override')) return undefined;
  // A release is tested after its upload.
  if (release !== undefined) return { name: 'the release', runs: true, version: release.version || undefined };
  return layout.script === 'systemd' && !isAdopted ? installedProgram(input) : undefined;
}

/** Only a running member can save a Raft snapshot. One that an interrupted upgrade has switched has saved it. */
function describeUnprepared({ member, facts }: StartInput, to: string | undefined): Remedy | undefined {
  const from = facts.unitVersion ?? facts.release?.version;
  if (facts.runs || facts.data.length === 0 || from === undefined || to === undefined) return undefined;
  if (!preparationsFor({ from, to }).includes('save-raft-snapshot')) return undefined;
  return {
    what: `it is stopped, so its data can't be prepared for etcd ${to}`,
    hint: `start it with etcd ${from} first: ${command('restart', member.name)}`,
  };
}

/** The facts about a host for `checkStarts`. */
export function startFactsOf(input: StartInput): StartFacts {
  const { member, facts, isRestored } = input;
  const program = nextProgram(input);
  return {
    member,
    program,
    isRestored,
    unmountedDisk: facts.unmountedDisk,
    unprepared: isRestored ? undefined : describeUnprepared(input, program?.version),
  };
}
