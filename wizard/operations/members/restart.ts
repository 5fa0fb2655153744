// `quorate restart`: a rolling restart that applies no edit of the plan.

import { pathExists } from '#pki';
import { restartRecord } from '../../dir/pid-files.ts';
import type { ObservedState } from '../../members/rollout/model.ts';
import { observeCluster } from '../../members/rollout/observe.ts';
import { canRestart, hasQuorum } from '../../members/rollout/quorum.ts';
import { type PlannedRollout, rollOut, startsMember } from '../../members/rollout/rollout.ts';
import type { ChangeScope, MinorChange } from '../../members/runtime/driver.ts';
import { votersForRestart } from '../../members/runtime/restart-quorum.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Member, quorumSize } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames, pluralize } from '../../util/format.ts';
import { withdrawBeforeStart } from '../local/withdrawals.ts';

/**
 * The only scope that a restart applies. Renewed certificates and revocations reach the members, as with any command.
 */
const scope: ChangeScope = 'certificates';

const votersIn = (observed: ObservedState): ObservedState => observed.filter(({ role }) => role === 'voter');

/** `without m3, the cluster needs m1 for its quorum` */
export function describeQuorumNeed(needed: string, observed: ObservedState): string {
  const down = votersIn(observed).flatMap((each) => (each.isServing ? [] : each.name));
  const need = `the cluster needs ${needed} for its quorum`;
  return down.length === 0 ? need : `without ${formatNames(down)}, ${need}`;
}

function quorumAtRiskError(name: string, observed: ObservedState): WizardError {
  return new WizardError('unhealthy', describeQuorumNeed(name, observed), {
    hint: [{ text: 'for the cause, and how to repair it', command: ['status'] }],
  });
}

const unresponsiveError = (): WizardError =>
  new WizardError(
    'unhealthy',
    'no majority of the members is known to serve, so a restart might interrupt the cluster',
    {
      hint: [{ text: 'if the machine is busy, try again later; otherwise', command: ['recover'] }],
    },
  );

/** Returns the error that explains why the rollout does not restart this member. */
function obstacleOf(name: string, { facts, deferred, observed }: PlannedRollout): WizardError {
  const failure = facts.find(({ member }) => member.name === name)?.failure;
  if (failure !== undefined) return failure;
  if (deferred.some(({ step, reason }) => step.member === name && reason === 'quorum'))
    return quorumAtRiskError(name, observed);
  if (deferred.some(({ reason }) => reason === 'unresponsive')) return unresponsiveError();
  return new WizardError('plan-differs', `${name} would load a change that is not in effect yet`, {
    hint: [{ text: 'to review that change, and restart with it', command: ['apply', '--live'] }],
  });
}

/**
 * A rollout restarts members together if they show signs of having no quorum, because its change may repair that. A
 * plain restart changes nothing, so it does not rely on those signs, and never stops a running majority at once.
 */
function refuseUnseenOutage({ facts, observed, phases }: PlannedRollout): void {
  if (hasQuorum(observed)) return;
  const running = facts.flatMap(({ member, host }) => (host?.isRunning === false ? [] : member.name));
  const needed = votersForRestart(votersIn(observed).length);
  const keepsMajority = phases.every((steps) => {
    const stopping = steps.filter((step) => startsMember(step) && running.includes(step.member));
    return running.length - stopping.length >= needed;
  });
  if (keepsMajority || running.length < needed) return;
  throw unresponsiveError();
}

function announcePause({ plan, report }: Workspace, observed: ObservedState): void {
  const { length } = votersIn(observed);
  if (hasQuorum(observed) && votersForRestart(length) === 0)
    report.warn(`with ${pluralize(length, 'member')}, ${plan.cluster.name} serves no clients during a restart`);
}

/**
 * Refuses a restart if too many members would stay stopped for a quorum. The restarted members would wait for them
 * until they time out.
 */
async function requireRunningMajority(workspace: Workspace, members: readonly Member[]): Promise<void> {
  const { plan, dir } = workspace;
  const stopped = await stoppedMembers(workspace);
  const leftStopped = stopped.filter((name) => !members.some((member) => member.name === name));
  const { length: size } = plan.members;
  // A killed restart of the only member leaves it stopped, and is finished by this one.
  const isStopped = stopped.length === size && !(size === 1 && (await pathExists(restartRecord(dir))));
  if (!isStopped && size - leftStopped.length >= quorumSize(size)) return;
  const what = isStopped ? 'is stopped' : `has no quorum without ${formatNames(leftStopped)}`;
  throw new WizardError('not-running', `${plan.cluster.name} ${what}`, {
    hint: `to start it: ${command('up --detach')}`,
  });
}

/**
 * Starts any of `members` that are stopped, and then restarts the others one at a time, the leader last. Nothing is
 * changed unless all of them can be restarted.
 * @param reviewChange - Called first if the installed etcd has another minor version than the members. Throw to abort.
 * @returns The members' names, in the order in which they were started.
 */
export async function restartInTurn(
  workspace: Workspace,
  members: readonly Member[],
  reviewChange: (change: MinorChange) => Promise<void>,
): Promise<readonly string[]> {
  await requireRunningMajority(workspace, members);
  const startedBy = ({ phases }: PlannedRollout): readonly string[] =>
    phases.flat().flatMap((step) => (startsMember(step) ? step.member : []));
  const review = async (rollout: PlannedRollout): Promise<void> => {
    const omitted = members.find(({ name }) => !startedBy(rollout).includes(name));
    if (omitted !== undefined) throw obstacleOf(omitted.name, rollout);
    refuseUnseenOutage(rollout);
    announcePause(workspace, rollout.observed);
    if (rollout.minorChange !== undefined) await reviewChange(rollout.minorChange);
    await withdrawBeforeStart(workspace, startedBy(rollout), { onlyWithdraws: true });
  };
  const request = { members, scopes: new Set([scope]), restart: scope, startsStopped: true, allowsDowngrade: true };
  return startedBy(await rollOut(workspace, request, { review }));
}

/**
 * Sorts members that the user has to restart: stopped members first, and the leader last. It throws `unhealthy` if
 * restarting one of them would cost the quorum.
 */
export async function orderForRestart(workspace: Workspace, members: readonly Member[]): Promise<readonly Member[]> {
  const { members: observed } = await observeCluster(workspace, workspace.plan.members, []);
  const isNamed = (name: string): boolean => members.some((member) => member.name === name);
  const afterStarts = observed.map((each) => ({ ...each, isServing: each.isServing || isNamed(each.name) }));
  const needed = hasQuorum(observed) ? members.find(({ name }) => !canRestart(afterStarts, name)) : undefined;
  if (needed !== undefined) throw quorumAtRiskError(needed.name, afterStarts);
  if (!hasQuorum(observed))
    workspace.report.warn('no majority of the members is known to serve, so the leader is unknown');
  announcePause(workspace, observed);
  const rankOf = ({ name }: Member): number => {
    const { isServing = false, isLeader = false } = observed.find((each) => each.name === name) ?? {};
    return Number(isServing) + Number(isLeader);
  };
  return members.toSorted((a, b) => rankOf(a) - rankOf(b));
}
