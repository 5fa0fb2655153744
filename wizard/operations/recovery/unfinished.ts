import { readAbandonedHosts } from '../../dir/abandoned-hosts.ts';
import { readRestoreRecord } from '../../dir/restore-record.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import type { Workspace } from '../../members/workspace.ts';
import { command } from '../../util/errors/hints.ts';
import { describeAbsentMembers } from '../member-state/unplanned.ts';
import { membersAwaitingRebuild } from '../migrations/rebuild-record.ts';
import { findResponders } from './live-clusters.ts';

/**
 * Describes what `quorate recover` still has to do, or returns undefined if there is nothing.
 * @param absent - The members of the plan that the running cluster lacks.
 */
export async function findUnfinishedRecovery(
  workspace: Workspace,
  absent: readonly string[] = [],
): Promise<string | undefined> {
  const { plan, dir, dirState, signal, now, runtime } = workspace;
  if ((await runtime.driver.manager(dirState)) === 'user') return undefined;
  const returned = await findResponders(
    { plan, dir, dirState, signal },
    await readAbandonedHosts(plan, dirState, now()),
  );
  if (returned.length > 0)
    return `hosts that were given up are back, and serve clients: ${returned.map(({ member }) => member.host).join(', ')}`;
  if (await isReplacingData(dir)) return 'a restore was interrupted';
  if (absent.length > 0) return describeAbsentMembers(absent);
  if ((await readRestoreRecord(dirState))?.revisionPending === true)
    return 'an interrupted recovery has not raised the revision';
  const awaited = (await membersAwaitingRebuild(plan, dirState)).map(({ name }) => name);
  return awaited.length === 0 ? undefined : `an interrupted recovery has taken ${awaited.join(', ')} out of the plan`;
}

export async function warnOfUnfinishedRecovery(workspace: Workspace, absent?: readonly string[]): Promise<void> {
  const what = await findUnfinishedRecovery(workspace, absent);
  if (what !== undefined) workspace.report.warn(`${what}; to repair it: ${command('recover')}`);
}
