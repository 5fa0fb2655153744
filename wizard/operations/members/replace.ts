import { join } from 'node:path';
import { withoutMember } from '../../plan/edit-text.js';
import type { NewMember, Plan } from '../../plan/plan.js';
import { memberFiles, memberFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan, type PlanEdit, tryEdit } from '../../workspace/plan-store.js';
import { setAside } from '../../workspace/set-aside.js';
import { type Added, addition, addMember } from './add.js';
import { type ChangeOptions, evict, refusePortalHost, removalLines, retire, startNeeded } from './remove.js';
import { type Survivor, startNewCluster, survivorOf } from './survivor.js';

interface ReplaceOptions extends ChangeOptions {
  /** Asked before a new cluster is made from the data of one member, because a majority has lost its data. */
  readonly agree: (survivor: Survivor) => Promise<void>;
}

/**
 * Replaces a member by an empty one, which may have another address. The plan has the member at all times, so that an interrupted
 * replacement can be repeated.
 * @throws WizardError `member-failed`, `unhealthy`, and what `agree` throws · ClusterError · PkiError
 */
export const replaceMember = (options: ReplaceOptions, member: NewMember, plan: Plan): Promise<Added> =>
  withLock(options.dir, options, async () => {
    const { dir, say, now } = options;
    const { name } = member;
    const left = plan.members.find((each) => each.name === name && each.host !== member.host);
    if (left !== undefined) refusePortalHost(plan, name);
    const edit: PlanEdit = (text, before) => addition(member)(withoutMember(text, name), before);
    await tryEdit(dir, edit);
    try {
      await startNeeded(options, name, plan);
    } catch (error) {
      const survivor = await survivorOf(plan, dir, name);
      if (survivor === undefined) throw error;
      return recover(options, survivor, member, plan);
    }
    for (const line of removalLines(name, await evict(options, name, plan))) say(line);
    if (left !== undefined) await options.clearHost?.(left);
    for (const file of keyPairFiles) await setAside(dir, join(memberFolder(name), file), now);
    return addMember(options, member, await editPlan(dir, edit));
  });

/** Certificates first: apply issues one for a key that has none, but refuses a certificate without its key. */
const keyPairFiles = [
  memberFiles.serverCertificate,
  memberFiles.peerCertificate,
  memberFiles.serverKey,
  memberFiles.peerKey,
];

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
