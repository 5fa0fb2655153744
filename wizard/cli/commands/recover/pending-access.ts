import { readLiveAccess } from '../../../access/drift.js';
import { WizardError } from '../../../errors/errors.js';
import { listPlannedAccess } from '../../../operations/apply/access-changes.js';
import { type PlannedRecovery, replacesData } from '../../../operations/recovery/recover.js';
import { quorumSize } from '../../../plan/plan.js';
import type { Workspace } from '../../../workspace.js';

/**
 * A restored cluster gets the plan's users and roles, so that the snapshot can't return access that has ended. That
 * also applies the pending edits. This lists them, if the cluster can still say what is in effect.
 */
export async function warnOfPendingAccess(workspace: Workspace, recovery: PlannedRecovery): Promise<void> {
  const hasQuorum = recovery.observed.clusters.some(
    ({ members, serving }) => serving.length >= quorumSize(members.length),
  );
  if (!hasQuorum || !replacesData(recovery)) return;
  const live = await readLiveAccess(workspace).catch((error: unknown) => {
    // A damaged record in DIR must not prevent a restore.
    if (!(error instanceof WizardError && error.code === 'files-refused')) throw error;
  });
  if (live === undefined || 'unknown' in live || !live.authIsOn) return;
  const lines = listPlannedAccess(workspace.plan, live, []).map(({ subject, effect }) => `\n  ${subject}: ${effect}`);
  if (lines.length > 0) workspace.report.warn(`the restore also applies these edits of the plan:${lines.join('')}`);
}
