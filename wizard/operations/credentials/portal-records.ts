// After a restore, only the portal's journal knows the certificates that it has issued since the snapshot.

import type { PortalView } from '../../access/records/synchronize.ts';
import { readRestoreHistory } from '../../dir/restore-history.ts';
import type { Workspace } from '../../members/workspace.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';

/** Leaves a step if the journal was not read, and may have certificates of these users. */
export async function checkPortalRecords(
  { plan, dirState, report }: Workspace,
  { journalRead, history, store }: PortalView,
  names: readonly string[],
): Promise<void> {
  if (journalRead) return;
  // A store that was never restored would know if an invitation had been used.
  const knowsAllDevices = store !== undefined && (await readRestoreHistory(dirState)).length === 0;
  const enrolments = ['signed-in', 'device-added', ...(knowsAllDevices ? [] : ['invited', 'approved'])];
  const hasEnrolled = history.some(({ user, kind }) => names.includes(user) && enrolments.includes(kind));
  const isJob = plan.portal?.jobs?.some(({ user }) => names.includes(user));
  if (hasEnrolled || isJob)
    leaveStep(
      report,
      `the portal did not answer, so certificates recorded only by the portal are not revoked yet; once it runs: ${command('apply')}`,
    );
}
