import { computeDrift, readLiveAccess } from '../../access/drift.ts';
import type { UserOrRoleChange } from '../../access/preview.ts';
import { userFindings } from '../../doctor/access.ts';
import type { Workspace } from '../../members/workspace.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';

// Reports pending access changes. Passwords are not compared, because the store takes 0.1 s to check each one.

const maxShown = 10;

const isPending = ({ action }: UserOrRoleChange): boolean => action !== 'keep';

/** Warns if users and roles of the running cluster differ from the plan, or are not enforced. */
export async function printPendingAccess(workspace: Workspace): Promise<void> {
  const { report } = workspace;
  const live = await readLiveAccess(workspace);
  const drift = computeDrift(live);
  if ('unknown' in live || 'unknown' in drift) return;
  const doubts = userFindings(live.facts);
  for (const { where, what, hint } of doubts.slice(0, maxShown)) report.warn(`${where}: ${what}; ${hint}`);
  if (doubts.length > maxShown) report.say(`  and ${doubts.length - maxShown} more: ${command('doctor')}`);
  if (!drift.authIsOn)
    report.warn(`auth is disabled, so permissions have no effect: ${command('bootstrap')} enables it`);
  const pending = drift.changes.filter(isPending);
  if (pending.length === 0) return;
  report.warn(`access changes are pending: ${command('access apply')} applies them`);
  for (const { kind, name, because, diff } of pending.slice(0, maxShown))
    report.say(`  ${kind} ${quoteIfNeeded(name)}: ${diff.join(', ') || because}`);
  if (pending.length > maxShown) report.say(`  and ${pending.length - maxShown} more: ${command('access plan')}`);
}
