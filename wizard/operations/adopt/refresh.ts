import { type EtcdClient, formatHexId } from '#cluster';
import { requireSameCa } from '../../dir/adopted-ca.ts';
import { recordAdoptedMembers } from '../../dir/adoption.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { withLock } from '../../dir/lock.ts';
import { editPlan } from '../../dir/plan-write.ts';
import { respondingMembers } from '../../members/client/survey.ts';
import { withMember, withoutMember } from '../../plan/edit-text.ts';
import { type Member, type Plan, peerUrl } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';

export interface MemberChanges {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

const isAmong = (members: readonly Member[], member: Member): boolean =>
  members.some((each) => each.name === member.name && each.host === member.host && peerUrl(each) === peerUrl(member));

const withoutPeerHost = ({ peerHost: _, ...member }: Member): Member => member;

/**
 * Checks that all responding members belong to one cluster. After a restore of only some members, each part would list
 * only its own members.
 */
export async function requireOneCluster(client: EtcdClient, signal: AbortSignal): Promise<void> {
  const members = await respondingMembers(client, signal);
  if (new Set(members.map(({ status }) => status.header.clusterId)).size <= 1) return;
  const parts = members.map(({ endpoint, status }) => `${formatHexId(status.header.clusterId)} at ${endpoint}`);
  throw new WizardError('plan-differs', `the members belong to different clusters: ${parts.join('; ')}`, {
    hint: 'stop the members with the wrong data, or restore one snapshot on all of them',
  });
}

/** Merges a live member with its entry in the plan, to keep fields that the cluster does not report, such as `ssh`. */
const withPlannedFields = ({ members }: Plan, live: Member): Member => ({
  ...withoutPeerHost(members.find(({ name }) => name === live.name) ?? live),
  ...live,
});

/**
 * Updates the members in the plan of a cluster that another tool runs. Entries of unchanged members stay as they are.
 * It throws `plan-differs` or `authority-differs` if the plan is for another cluster.
 * @param ca - The CA that the cluster was verified with, or undefined if that was DIR's CA.
 */
export async function refreshAdoptedMembers(
  plan: Plan,
  dirState: DirState,
  live: readonly Member[],
  ca: string | undefined,
): Promise<MemberChanges> {
  const { dir } = dirState;
  const added = live
    .filter((member) => !isAmong(plan.members, member))
    .map((member) => withPlannedFields(plan, member));
  const removed = plan.members.filter((member) => !isAmong(live, member)).map(({ name }) => name);
  if (!live.some((member) => isAmong(plan.members.map(withoutPeerHost), withoutPeerHost(member))))
    throw new WizardError('plan-differs', `this cluster has none of the members of the plan in ${dir}`, {
      hint: 'choose another folder with --dir',
    });
  if (ca !== undefined) await requireSameCa(dir, Buffer.from(ca), '--cacert');
  await withLock(dir, {}, async () => {
    await editPlan({ dir, dirState }, (text) => added.reduce(withMember, removed.reduce(withoutMember, text)));
    await recordAdoptedMembers(
      dirState,
      live.map(({ name }) => name),
    );
  });
  return { added: added.map(({ name }) => name), removed };
}
