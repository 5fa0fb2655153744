import { readAbandonedHosts } from '../../dir/abandoned-hosts.js';
import { readRestoreRecord } from '../../dir/restore-record.js';
import { isReplacingData } from '../../dir/staged-data.js';
import type { Workspace } from '../../members/workspace.js';
import { command } from '../../util/errors/hints.js';
import { describeAbsentMembers } from '../member-state/unplanned.js';
import { membersAwaitingRebuild } from '../migrations/rebuild-record.js';
import { findResponders } from './live-clusters.js';

/**
 * Describes what `quorate recover` still has to do, or returns undefined if there is nothing.
 * @param absent - The members of the plan that the running cluster lacks.
 */
export async function findUnfinishedRecovery(
  workspace: Workspace,
  absent: readonly string[] = [],
): Promise<string | undefined> {
  const { plan, dir, signal, now, runtime } = workspace;
  if ((await runtime.driver.manager(dir)) === 'user') return undefined;
  const returned = await findResponders({ plan, dir, signal }, await readAbandonedHosts(plan, dir, now()));
  if (returned.length > 0)
    return `hosts that were given up are back, and serve clients: ${returned.map(({ member }) => member.host).join(', ')}`;
  if (await isReplacingData(dir)) return 'a restore was interrupted';
  if (absent.length > 0) return describeAbsentMembers(absent);
  if ((await readRestoreRecord(dir))?.revisionPending === true)
    return 'an interrupted recovery has not raised the revision';
  const awaited = (await membersAwaitingRebuild(plan, dir)).map(({ name }) => name);
  return awaited.length === 0 ? undefined : `an interrupted recovery has taken ${awaited.join(', ')} out of the plan`;
}

export async function warnOfUnfinishedRecovery(workspace: Workspace, absent?: readonly string[]): Promise<void> {
  const what = await findUnfinishedRecovery(workspace, absent);
  if (what !== undefined) workspace.report.warn(`${what}; to repair it: ${command('recover')}`);
}
