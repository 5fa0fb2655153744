import type { Workspace } from '../../../members/workspace.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { localMembers } from './local.ts';
import { manualMembers } from './manual.ts';
import type { MemberUpdater } from './updater.ts';

/**
 * Selects the member phase for local processes, for hosts over SSH, or for members that the user updates. A running
 * cluster that Quorate never installed is left to the user, because it may have no SSH access.
 */
export async function selectUpdater(
  { dirState, runtime: { driver } }: Workspace,
  live: LiveMembers,
): Promise<MemberUpdater> {
  const manager = await driver.manager(dirState);
  if (manager === 'local') return localMembers;
  const isNew = driver.kind === 'ssh' && live.serving.length === 0;
  const isOwn = (manager === 'ssh' || isNew) && (await driver.foreignMembers(dirState)).length === 0;
  return isOwn ? (await import('./hosts.ts')).hostMembers : manualMembers;
}
