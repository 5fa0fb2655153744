import { WizardError } from '../../errors.js';
import { withMember, withoutMember } from '../../plan/edit-text.js';
import { type Member, type Plan, peerUrl } from '../../plan/plan.js';
import { recordAdoptedMembers } from '../../workspace/adoption.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan } from '../../workspace/plan-store.js';

export interface MemberChanges {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

const isAmong = (members: readonly Member[], member: Member): boolean =>
  members.some((each) => each.name === member.name && peerUrl(each) === peerUrl(member));

/**
 * Updates the members in the plan of a cluster that another tool runs. Entries of unchanged members stay as they are.
 * @throws WizardError `plan-differs` if the plan is for another cluster, `busy`, `plan-refused`
 */
export async function refreshAdoptedMembers(plan: Plan, dir: string, live: readonly Member[]): Promise<MemberChanges> {
  const added = live.filter((member) => !isAmong(plan.members, member));
  const removed = plan.members.filter((member) => !isAmong(live, member)).map(({ name }) => name);
  if (removed.length === plan.members.length)
    throw new WizardError('plan-differs', `this cluster has none of the members of the plan in ${dir}`, {
      hint: 'choose another folder with --dir',
    });
  await withLock(dir, {}, async () => {
    await editPlan(dir, (text) => added.reduce(withMember, removed.reduce(withoutMember, text)));
    await recordAdoptedMembers(
      dir,
      live.map(({ name }) => name),
    );
  });
  return { added: added.map(({ name }) => name), removed };
}
