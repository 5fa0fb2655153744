import { join } from 'node:path';
import { withoutMember } from '../../plan/edit-text.js';
import type { Member, NewMember } from '../../plan/plan.js';
import { peerUrl } from '../../plan/plan.js';
import { memberFiles, memberFolder, upkeepFiles } from '../../workspace/layout.js';
import { editPlan, type PlanEdit, previewPlanEdit } from '../../workspace/plan-store.js';
import { moveToRetired } from '../../workspace/set-aside.js';
import type { Workspace } from '../../workspace/workspace.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { MembershipOptions } from './add.js';
import { addMemberEdit, type JoinOutcome, joinCluster, withMembershipLock } from './add.js';
import { rebuildFromSurvivor } from './rebuild.js';
import { describeMemberRemoval, evictMember, rejectPortalHostRemoval } from './remove.js';
import { ensureQuorum, findSurvivor, type Survivor } from './survivor.js';

interface ReplaceOptions extends MembershipOptions {
  /**
   * Asks for confirmation before a new cluster is created from one member's data, after a majority has lost its data.
   */
  readonly agree: (survivor: Survivor) => Promise<void>;
}

/**
 * Replaces a member by an empty one, which may have another address. The plan has the member at all times, so that an interrupted
 * replacement can be repeated.
 * @throws WizardError `member-failed`, `unhealthy`, and what `agree` throws · ClusterError · PkiError
 */
export const replaceMember = (workspace: Workspace, wanted: NewMember, options: ReplaceOptions): Promise<JoinOutcome> =>
  withMembershipLock(workspace, async () => {
    const { plan, dir, runtime, say, now } = workspace;
    const member: Member = { addresses: [], ...wanted, joins: true };
    const { name } = member;
    const existing = plan.members.find((each) => each.name === name);
    const left = existing?.host === member.host ? undefined : existing;
    if (left !== undefined) rejectPortalHostRemoval(plan, name);
    const edit: PlanEdit = (text, before) => addMemberEdit(member)(withoutMember(text, name), before);
    await previewPlanEdit(dir, edit);
    if (existing === undefined || peerUrl(existing) !== peerUrl(member))
      await runtime.prepareMember(workspace, member, options.release ?? {});
    try {
      await ensureQuorum(workspace, name);
    } catch (error) {
      const survivor = await findSurvivor(plan, dir, name);
      if (survivor === undefined) throw error;
      await options.agree(survivor);
      const joining = plan.members
        .filter((each) => each !== survivor.member)
        .map((each) => (each === existing ? member : each));
      await rebuildFromSurvivor(workspace, { survivor: survivor.member, joining, unreachable: [] }, options);
      return 'voter';
    }
    for (const line of describeMemberRemoval(name, await evictMember(workspace, name))) say(line);
    if (left !== undefined) await runtime.uninstall(workspace, left);
    await retireMemberKeys(dir, name, now());
    return joinCluster(openWorkspace(workspace, await editPlan(dir, edit)), member, options);
  });

/** Certificates first: apply issues one for a key that has none, but refuses a certificate without its key. */
const keyPairFiles = [
  memberFiles.serverCertificate,
  memberFiles.peerCertificate,
  upkeepFiles.certificate,
  upkeepFiles.key,
  memberFiles.serverKey,
  memberFiles.peerKey,
];

/** The next apply creates new keys for the member. */
export async function retireMemberKeys(dir: string, name: string, now: Date): Promise<void> {
  for (const file of keyPairFiles) await moveToRetired(dir, join(memberFolder(name), file), now);
}
