// Joins the members that were added to the plan to the running cluster.

import { readAppliedPlan } from '../../dir/plan-store.ts';
import { amendRecord } from '../../dir/record-write.ts';
import { waitOptions } from '../../dir/session.ts';
import { withRootClient } from '../../members/client/client.ts';
import { listEntryOf } from '../../members/client/member-match.ts';
import { addLearner, initialClusterFor, promoteLearner } from '../../members/client/membership.ts';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import { deliverChanges } from '../../members/rollout/deliver.ts';
import type { PlannedRollout } from '../../members/rollout/rollout.ts';
import { blockedSteps, incompleteRolloutError, retryHint, rollOut } from '../../members/rollout/rollout.ts';
import type { ChangeScope, RolloutDriver } from '../../members/runtime/driver.ts';
import { canStartMembers } from '../../members/runtime/runtime.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { withMember } from '../../plan/edit-text.ts';
import type { Member } from '../../plan/plan.ts';
import { withoutMembers } from '../member-state/added.ts';
import { observeLiveMembers } from '../member-state/live.ts';

export interface Join extends PlannedRollout {
  /** The driver that has started the member. */
  readonly driver: RolloutDriver;
}

/**
 * Checks the hosts and ports of added members before the cluster changes.
 * @throws {@link WizardError} `port-in-use`, `host-failed` or `host-unfit` if a check fails.
 */
export async function prepareAddedMembers(
  workspace: Workspace,
  added: readonly Member[],
  release: ReleaseOptions = {},
): Promise<void> {
  const { driver } = withoutMembers(workspace, added).runtime;
  if (canStartMembers(driver)) for (const member of added) await driver.prepareMember(workspace, member, release);
}

/**
 * Adds each member as a learner, starts it, and promotes it before the next is added. A second call continues an
 * interrupted one.
 */
export async function joinAddedMembers(
  workspace: Workspace,
  added: readonly Member[],
  release: ReleaseOptions = {},
): Promise<readonly Join[]> {
  const { list = [] } = await observeLiveMembers(workspace);
  // etcd allows one learner at a time, so a learner left by an interrupted command comes first.
  const learners = workspace.plan.members.filter((member) => listEntryOf(list, member)?.learner === true);
  const queue = [...learners, ...added.filter(({ name }) => !learners.some((learner) => learner.name === name))];
  const rollouts: Join[] = [];
  for (const [at, member] of queue.entries())
    rollouts.push(await joinOne(withoutMembers(workspace, queue.slice(at + 1)), { ...member, joins: true }, release));
  // Each member started with the member list as it was then, so deliver the final list.
  if (queue.length > 0) await deliverChanges(workspace, ['membership'], release);
  return rollouts;
}

async function joinOne(workspace: Workspace, member: Member, release: ReleaseOptions): Promise<Join> {
  const { plan, dirState, signal, report } = workspace;
  const initialCluster = await withRootClient(withoutMembers(workspace, [member]).plan, dirState, async (client) => {
    await addLearner(client, member, waitOptions(workspace));
    return initialClusterFor(member, await client.memberList({ signal }));
  });
  // Revocations have to reach the member from now on, even if the rest of the apply fails.
  if (!(await readAppliedPlan(dirState))?.members.some(({ name }) => name === member.name))
    await amendRecord(workspace, (text) => withMember(text, member));
  const members = plan.members.map((each) => (each.name === member.name ? member : each));
  const scopes = new Set<ChangeScope>(['certificates', 'settings', 'membership']);
  const request = { members: [member], scopes, release, initialCluster };
  const joining = openWorkspace(workspace, { ...plan, members });
  const driver = await openRollout(joining, request);
  const rollout = await rollOut(joining, request, { driver });
  const failed = rollout.facts.filter(({ failure }) => failure !== undefined);
  const error = incompleteRolloutError(failed, blockedSteps(rollout, scopes), retryHint(failed));
  if (error !== undefined) throw error;
  await withRootClient(plan, dirState, (client) => promoteLearner(client, member, waitOptions(workspace)));
  report.done(`${member.name} has joined the cluster as a voter`);
  return { ...rollout, driver };
}
