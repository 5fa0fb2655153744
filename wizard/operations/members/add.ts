import { requireCa } from '../../artifacts/missing-ca.js';
import { WizardError } from '../../errors.js';
import type { ReleaseOptions } from '../../packaging/release.js';
import { withMember } from '../../plan/edit-text.js';
import { type Member, type NewMember, type Plan, peerUrl } from '../../plan/plan.js';
import { deliverChanges } from '../../rollout/deliver.js';
import { withSshPool } from '../../runtime/hosts/ssh-pool.js';
import { withRootClient } from '../../store/client.js';
import { findMemberInfo, retryUntil, tryPromote } from '../../store/membership.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../workspace/plan-store.js';
import { openWorkspace, type Workspace } from '../../workspace/workspace.js';

export interface MembershipOptions {
  /** Makes DIR match the plan. */
  readonly applyPlan: (plan: Plan) => Promise<unknown>;
  /** The release for a host that has none installed. */
  readonly release?: ReleaseOptions;
}

/** `waits-for-start`: the new member is a learner and has to be started on its host. */
export type JoinOutcome = 'voter' | 'waits-for-start';

/** Runs a membership change under DIR's lock. */
export const withMembershipLock = <Result>(workspace: Workspace, work: () => Promise<Result>): Promise<Result> =>
  withLock(workspace.dir, workspace, async () => {
    workspace.runtime.requireOwnMembers('add, replace or remove them');
    await requireCa(workspace.plan, workspace.dir);
    return withSshPool(workspace, work);
  });

/**
 * Adds a member to a running cluster: first as a learner, which does not count for the quorum, then as a voter once it is up to date.
 * Each step checks what is left to do, so a repeated call continues.
 * @throws WizardError `plan-refused`, `busy`, `host-unfit`, `unhealthy` · ClusterError if the cluster rejects it
 */
export const addMember = (workspace: Workspace, wanted: NewMember, options: MembershipOptions): Promise<JoinOutcome> =>
  withMembershipLock(workspace, async () => {
    const { plan, dir, runtime } = workspace;
    const member: Member = { addresses: [], ...wanted, joins: true };
    const known = plan.members.find(({ name }) => name === member.name);
    if (known !== undefined && peerUrl(known) !== peerUrl(member)) throw otherAddress(known);
    if (known === undefined) {
      // Refuses an invalid plan and an unfit host before the cluster changes.
      await previewPlanEdit(dir, addMemberEdit(member));
      await runtime.prepareMember(workspace, member, options.release ?? {});
    }
    return joinCluster(workspace, member, options);
  });

/** Adds the member to the cluster, and to the plan if that lacks it. The caller has checked its host and ports. */
export async function joinCluster(
  workspace: Workspace,
  member: Member,
  options: MembershipOptions,
): Promise<JoinOutcome> {
  const { plan, dir, signal, say, progress } = workspace;
  progress(`adding ${member.name} as a learner`);
  await withRootClient(plan, dir, (client) =>
    retryUntil(
      async () => findMemberInfo(await client.memberList({ signal }), member) !== undefined,
      () => client.memberAdd([peerUrl(member)], true, { signal }),
      workspace,
    ),
  );
  const next = plan.members.some(({ name }) => name === member.name)
    ? plan
    : await editPlan(dir, addMemberEdit(member));
  await options.applyPlan(next);
  await deployMembershipChange(openWorkspace(workspace, next), options);
  // It may have been started by hand.
  if (!(await withRootClient(plan, dir, (client) => tryPromote(client, member, signal)))) return 'waits-for-start';
  say(`${member.name} has joined the cluster as a voter`);
  return 'voter';
}

/** Starts new members, and gives the others the member list and the revocations. */
export async function deployMembershipChange(workspace: Workspace, { release }: MembershipOptions): Promise<void> {
  const { plan, dir, runtime } = workspace;
  if (!(await runtime.isManaged(dir))) return;
  if (
    await runtime.confirmChange(
      workspace,
      plan.members.map(({ name }) => name),
    )
  )
    await deliverChanges(workspace, ['certificates', 'membership'], release);
}

/** Adds the member to the text of a plan. */
export const addMemberEdit =
  (member: NewMember): PlanEdit =>
  (text) =>
    withMember(text, { ...member, joins: true });

function otherAddress({ name, host, peerPort }: Member): WizardError {
  const hint = `quorate member replace ${name} ADDRESS moves it; or choose another name`;
  return new WizardError(
    'answer-refused',
    `the plan already has a member ${name}, at ${host} with peer port ${peerPort}`,
    { hint },
  );
}
