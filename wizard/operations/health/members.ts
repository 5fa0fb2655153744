// Problems of members and their hosts. Pure.

import { availabilityFindings } from '../../doctor/availability.ts';
import {
  applyLive,
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorWarningFinding,
  withHint,
} from '../../doctor/finding.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { isEarly } from '../../members/runtime/stage.ts';
import { isFilesOnly, type Plan } from '../../plan/plan.ts';
import { type Hint, type NextStep, renderCommand } from '../../util/errors/hints.ts';
import { unplannedMembersHint } from '../member-state/unplanned.ts';
import { type Health, ifReadable } from './health.ts';
import type { MemberReport } from './report.ts';
import { hasStatus, isServing } from './report.ts';

const recover: Hint = [{ command: ['recover'] }];
const start: readonly NextStep[] = [{ command: ['up', '--detach'] }];

/** The member's name, or its endpoint if the name is unknown. */
export const memberLabel = ({ name, endpoint }: MemberReport): string => (name === '-' ? endpoint : name);

function memberProblem(member: MemberReport, repair: Hint): DoctorFinding | undefined {
  const { state, reason = state, next, command = ['recover'] } = member;
  const where = memberLabel(member);
  if (member.ended !== undefined) return doctorErrorFinding('unreachable', where, 'not running', start);
  // The default command is `recover`, which diagnoses the same faults and asks before it acts.
  if (next !== undefined) return { ...doctorErrorFinding('member-broken', where, reason, next), command };
  if (state === 'unreachable') return doctorErrorFinding('unreachable', where, 'does not respond', repair);
  if (state === 'error') {
    const code = member.connectionFailure === undefined ? 'request-failed' : 'handshake-failed';
    return doctorErrorFinding(code, where, reason, repair);
  }
  return member.isDiverged ? doctorErrorFinding('members-diverged', where, reason, repair) : undefined;
}

/**
 * Returns findings for members that are down or diverged, for a missing leader, and for alarms.
 * @param repair - The hint for problems whose cause is unknown.
 */
export function availabilityProblems(members: readonly MemberReport[], repair: Hint): DoctorFinding[] {
  const states = members.map((member) => ({
    where: memberLabel(member),
    lacksLeader: member.state === 'no leader' && member.next === undefined,
    alarms: member.alarms ?? [],
  }));
  return [...members.flatMap((member) => memberProblem(member, repair) ?? []), ...availabilityFindings(states, repair)];
}

/**
 * Whether every member has responded, but none with its status, as happens with wrong credentials. Nothing is then known
 * about their health, unless their own certificates are not valid.
 */
export const isHealthUnknown = (members: readonly MemberReport[]): boolean =>
  members.every(
    ({ state, connectionFailure }) =>
      state === 'error' && connectionFailure !== 'server-expired' && connectionFailure !== 'server-not-yet-valid',
  );

export const areStopped = (members: readonly MemberReport[]): boolean =>
  members.every(({ ended }) => ended !== undefined);

/**
 * The hint for a member that is down on a host without SSH. It lists several causes, because only the member's log
 * shows which applies.
 */
const repairWithoutSsh = (plan: Plan): Hint => [
  { text: 'if its data or its host is lost', command: ['recover'] },
  { text: `otherwise, ${runtimeFor(plan).texts.restartMember()}` },
  { text: 'a member stays down while its data is gone, as when its disk is not mounted' },
];

const isUndeployed = ({ plan, manager }: Health): boolean =>
  manager !== 'ssh' && ['systemd', 'static-pod'].includes(plan.cluster.run);

/** Whether the members belong on hosts, none of them responds, and none is known to have run. */
export function isNotInstalled(health: Health): boolean {
  const { members = [] } = ifReadable(health.cluster)?.report ?? {};
  const isSilent = members.every(({ state }) => state === 'unreachable');
  return isUndeployed(health) && isEarly(health.stage) && isSilent;
}

function installationProblems({ plan, outdatedInstallers }: Health, deploy: Hint): DoctorFinding[] {
  // No member of a new cluster serves until all of them run.
  const notRunning = `not installed yet${isFilesOnly(plan) ? ' on all hosts' : ''}, or not running`;
  if (outdatedInstallers === undefined)
    return [doctorAdvisoryFinding('not-deployed', 'the cluster', notRunning, deploy)];
  const { what, command } = outdatedInstallers;
  return [doctorAdvisoryFinding('not-deployed', 'the cluster', `${notRunning}; ${what}`, renderCommand(command))];
}

function runningProblems(health: Health): DoctorFinding[] {
  const { plan, cluster } = health;
  const { members = [], absentMembers = [] } = ifReadable(cluster)?.report ?? {};
  const deploy: Hint = isFilesOnly(plan) ? runtimeFor(plan).texts.start : [{ command: ['deploy'] }];
  if (isNotInstalled(health)) return installationProblems(health, deploy);
  if (members.length > 0 && areStopped(members))
    return [doctorInfoFinding('store-unreachable', 'the cluster', 'no member is running', start)];
  // A member that has not joined is not expected to respond.
  const joined = members.filter((member) => hasStatus(member) || !absentMembers.includes(member.name));
  const hasStopped = joined.some(({ ended }) => ended !== undefined);
  const repair = hasStopped ? [...start, { text: 'if that is not enough', command: ['recover'] }] : recover;
  const isDownWithoutSsh = isFilesOnly(plan) && joined.some(({ state }) => state === 'unreachable');
  const found = availabilityProblems(joined, isDownWithoutSsh ? repairWithoutSsh(plan) : repair);
  if (!isUndeployed(health) || isFilesOnly(plan)) return found;
  return [
    ...found,
    doctorInfoFinding('not-deployed', 'the cluster', 'Quorate does not manage its members yet', deploy),
  ];
}

function membershipProblems({ plan, cluster, edits }: Health): DoctorFinding[] {
  const { members = [], absentMembers = [], unplannedMembers = [] } = ifReadable(cluster)?.report ?? {};
  // The leader may be a member that the plan lacks.
  const canChange = members.some(isServing) && !members.some(({ isDiverged }) => isDiverged);
  const added = ifReadable(edits)?.added.map(({ name }) => name) ?? [];
  const joinHint = (name: string): Hint => {
    if (!runtimeFor(plan).layout.hasMemberFiles) return unplannedMembersHint(plan);
    // A member that was not just added has been in the cluster before, so it needs `recover`.
    return canChange && added.includes(name) ? applyLive : recover;
  };
  const remove = canChange ? unplannedMembersHint(plan) : recover;
  return [
    ...absentMembers.map((name) =>
      doctorWarningFinding('members-differ', name, 'in the plan, but not in the cluster', joinHint(name)),
    ),
    ...unplannedMembers.map((name) =>
      doctorWarningFinding('members-differ', name, 'in the cluster, but not in the plan', remove),
    ),
  ];
}

/**
 * Notes the members that could not be compared with the others. It does so only for a healthy cluster, because a member
 * that is down already explains failed requests.
 */
function uncomparedMembers({ cluster }: Health): DoctorFinding[] {
  const { healthy = false, members = [] } = ifReadable(cluster)?.report ?? {};
  const what = 'not verified that it has the same member list and auth state as the others';
  return members
    .filter(({ isUncompared }) => healthy && isUncompared)
    .map(({ name }) => doctorInfoFinding('agreement-unknown', name, what, 'a request failed; run this command again'));
}

export function memberProblems(health: Health): DoctorFinding[] {
  const unfinished = ifReadable(health.cluster)?.unfinishedRecovery;
  const found = [...runningProblems(health), ...membershipProblems(health), ...uncomparedMembers(health)];
  if (unfinished === undefined) return found;
  return [
    doctorAdvisoryFinding('recovery-unfinished', 'the cluster', unfinished, recover),
    // `recover` also starts members, and other commands may refuse to until it has finished.
    ...found.map((each) => (['unreachable', 'member-broken'].includes(each.code) ? withHint(each, recover) : each)),
  ];
}

/**
 * Reports hosts with outdated files. Outdated certificates are an error, because a member accepts revoked certificates
 * until its host has the revocation list. If the host fetches the list, `revocationProblems` shows whether it has.
 */
export const hostProblems = ({ pendingOnHosts, outdatedControlPlane }: Health): DoctorFinding[] => [
  ...pendingOnHosts
    .filter(({ isFetched }) => !isFetched)
    .map(({ member, scope }) =>
      scope === 'certificates'
        ? doctorErrorFinding('host-outdated', member, 'its host lacks certificates or the revocation list', [
            { command: ['deploy', '--certificates'] },
          ])
        : doctorWarningFinding('host-outdated', member, 'its host lacks changed settings', applyLive),
    ),
  ...outdatedControlPlane.map((host) =>
    doctorWarningFinding('control-plane-outdated', host, 'it lacks the current files of the API server', [
      { command: ['kubeadm', '--yes'] },
    ]),
  ),
];
