import { aloneIn } from '../dir/lock.js';
import { tryEdit } from '../dir/plan-store.js';
import { withoutMember } from '../plan/edit-text.js';
import type { NewMember, Plan } from '../plan/plan.js';
import { type Added, addition, addMember } from './add.js';
import { type ChangeOptions, removalLines, retire, startNeeded } from './remove.js';
import { type Survivor, startNewCluster, survivorOf } from './survivor.js';

interface ReplaceOptions extends ChangeOptions {
  /** Asked before a new cluster is made from the data of one member, because a majority has lost its data. */
  readonly agree: (survivor: Survivor) => Promise<void>;
}

/**
 * Replaces a member by an empty one, which may have another address.
 * @throws WizardError `member-failed`, `unhealthy`, and what `agree` throws · ClusterError · PkiError
 */
export const replaceMember = (options: ReplaceOptions, member: NewMember, plan: Plan): Promise<Added> =>
  aloneIn(options.dir, options, async () => {
    const { dir, say, match } = options;
    const { name } = member;
    // Checks both changes of the plan before making the first one.
    await tryEdit(dir, (text, before) => addition(member)(withoutMember(text, name), before));
    try {
      await startNeeded(options, name, plan);
    } catch (error) {
      const survivor = await survivorOf(plan, dir, name);
      if (survivor === undefined) throw error;
      return recover(options, survivor, member, plan);
    }
    const removal = await retire(options, name, plan);
    await match(removal.plan);
    for (const line of removalLines(name, removal)) say(line);
    return addMember(options, member, removal.plan);
  });

/** Creates a new cluster from the data of one member, which all others join as new members. */
async function recover(
  options: ReplaceOptions,
  survivor: Survivor,
  replacement: NewMember,
  plan: Plan,
): Promise<Added> {
  const { dir, say, match, progress } = options;
  const { name } = survivor.member;
  await options.agree(survivor);
  await startNewCluster(plan, survivor, options);
  say(`created a new cluster from the data of ${name}`);
  // Removes all others from the plan first, so that after an interruption the plan matches the cluster.
  const others = plan.members.filter((member) => member.name !== name);
  let next = plan;
  for (const other of others) {
    const removal = await retire(options, other.name, next);
    next = removal.plan;
    for (const line of removalLines(other.name, removal)) say(line);
  }
  await match(next);
  for (const member of others) {
    progress(`adding ${member.name}`);
    await addMember(options, member.name === replacement.name ? replacement : member, next);
    next = await tryEdit(dir, (text) => text);
  }
  return 'voter';
}
