import type { Workspace } from '../../members/workspace.ts';
import type { MemberDisk } from '../restore/present-data.ts';
import { inspectMembers } from './observer.ts';

/**
 * Finds out which of the plan's members have data that Quorate can copy.
 * @param givenUp - The members whose data the operator has given up, and may not trust.
 */
export async function findMemberDisks(
  workspace: Workspace,
  givenUp: readonly string[] = [],
): Promise<readonly MemberDisk[]> {
  const { members, data } = await inspectMembers(workspace, workspace.plan.members);
  return members.map(({ member: { name }, state }) => {
    const hasFiles = (state === 'present' || state === 'damaged') && !givenUp.includes(name);
    const copy = hasFiles && data !== undefined ? (folder: string) => data.copy(name, folder) : undefined;
    return { name, copy, isDamaged: state === 'damaged' };
  });
}
