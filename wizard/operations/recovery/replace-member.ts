import assert from 'node:assert';
import type { Member } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { type JoinOutcome, type MembershipOptions, withMembershipLock } from '../members/add.js';
import { rejectPortalHostRemoval } from '../members/remove.js';
import { type RecoveryRequest, recoverCluster } from './recover.js';

/** Replaces a member by an empty one, which may have another address. @throws like `recoverCluster` */
export const replaceMember = (
  workspace: Workspace,
  member: Member,
  options: MembershipOptions & Pick<RecoveryRequest, 'review' | 'onRestored'>,
): Promise<JoinOutcome> =>
  withMembershipLock(workspace, async () => {
    const { plan, dir, runtime } = workspace;
    if (plan.members.some(({ name, host }) => name === member.name && host !== member.host))
      rejectPortalHostRemoval(plan, member.name);
    await recoverCluster(workspace, {
      ...options,
      replacements: new Map([[member.name, member]]),
      restores: false,
      onlyNamed: true,
      findBackup: () => assert.fail('a replacement restores no backup'),
    });
    return (await runtime.driver.manager(dir)) !== 'user' ? 'voter' : 'waits-for-start';
  });
