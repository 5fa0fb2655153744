import type { PassphraseSource } from '../dir/authority.js';
import { aloneIn } from '../dir/lock.js';
import { tryEdit } from '../dir/plan-store.js';
import { withoutMember } from '../plan/edit-text.js';
import type { NewMember, Plan } from '../plan/plan.js';
import { type Added, addition, addMember } from './add.js';
import { type MemberRemoval, removeMember } from './remove.js';
import { ensureQuorum, type QuorumOptions, type Survivor, startNewCluster, survivorOf } from './survivor.js';

interface ChangeOptions extends QuorumOptions {
  readonly passphrases: PassphraseSource;
  /** Makes DIR match the plan. */
  readonly match: (plan: Plan) => Promise<unknown>;
  readonly say: (text: string) => void;
}

interface ReplaceOptions extends ChangeOptions {
  /** Asked before a new cluster is made from the data of one member, because a majority has lost its data. */
  readonly agree: (survivor: Survivor) => Promise<void>;
}

/** Removes a member from cluster, plan and DIR. @throws like `ensureQuorum`, `removeMember` */
export const takeOut = (options: ChangeOptions, name: string, plan: Plan): Promise<MemberRemoval> =>
  aloneIn(options.dir, options, async () => {
    await startNeeded(options, name, plan);
    const removal = await removeMember({ ...options, name }, plan);
    await options.match(removal.plan);
    return removal;
  });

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
    const removal = await removeMember({ ...options, name }, plan);
    await match(removal.plan);
    for (const line of removalLines(name, removal)) say(line);
    return join(options, member, removal.plan);
  });

/** Adds a member to plan, DIR and cluster. @throws like `addMember` */
export async function join(options: Omit<ChangeOptions, 'passphrases'>, member: NewMember, plan: Plan): Promise<Added> {
  const added = await addMember({ ...options, member }, plan);
  if (added === 'voter') options.say(joined(member.name));
  return added;
}

export const joined = (name: string): string => `${name} has joined the cluster as a voter`;

export const removalLines = (name: string, { wasLive, revoked, data }: MemberRemoval): readonly string[] => [
  wasLive ? `removed ${name} from the cluster` : `${name} was not in the cluster`,
  ...(revoked.length === 0 ? [] : [`revoked ${revoked.join(', ')}`]),
  ...(data === undefined ? [] : [`moved its data to ${data}; you can delete it`]),
];

/** Starts stopped members if the change needs them for a quorum. */
async function startNeeded(options: ChangeOptions, leaving: string, plan: Plan): Promise<void> {
  const started = await ensureQuorum(plan, leaving, options);
  if (started.length > 0)
    options.say(`started ${started.join(', ')}, because the cluster needs a quorum for this change`);
}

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
    const removal = await removeMember({ ...options, name: other.name }, next);
    next = removal.plan;
    for (const line of removalLines(other.name, removal)) say(line);
  }
  await match(next);
  for (const member of others) {
    progress(`adding ${member.name}`);
    await join(options, member.name === replacement.name ? replacement : member, next);
    next = await tryEdit(dir, (text) => text);
  }
  return 'voter';
}
