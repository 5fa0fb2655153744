// The phases of an apply. `apply.ts` runs all of them, and each command in `scoped/` runs a subset.

import type { ApplyStep } from '../../artifacts/apply.js';
import type { PlanEdit } from '../../dir/plan-store.js';
import type { WizardError } from '../../errors/errors.js';
import { reopenWorkspace, type Workspace } from '../../workspace.js';
import { changePlan } from '../change-plan.js';
import { reconcileUsersAndReport } from '../credentials/reconcile-report.js';
import { applyPlanFiles, type FileOptions } from '../plan-files.js';
import type { Alarms } from '../start/alarms.js';
import type { StartupResult } from '../start/local.js';

/** What the phases so far have found and done. */
export interface ApplyProgress {
  /** The current workspace. A phase that may have changed the plan returns a reopened workspace. */
  readonly workspace: Workspace;
  /** The users who were deleted from the plan and whose revocation was confirmed. */
  readonly revoke: readonly string[];
  readonly steps: readonly ApplyStep[];
  /** The processes that were started on this machine. */
  readonly started: StartupResult['started'];
  /** The members on this machine that are unavailable. */
  readonly faults: StartupResult['faults'];
  readonly alarms: Alarms;
  /** The members whose hosts were brought up to date. */
  readonly deployed: readonly string[];
  /** The error that explains why some members could not be updated. */
  readonly incomplete?: WizardError | undefined;
  /** Whether changed group roles could not be uploaded to the portal, which will therefore revert them. */
  readonly isPortalOutdated?: boolean;
}

export type Phase = (workspace: Workspace, progress: ApplyProgress) => Promise<Partial<ApplyProgress>> | Promise<void>;

const phaseOrder = ['check', 'files', 'members', 'access', 'portal', 'records', 'surroundings', 'report'] as const;

export type Phases = Partial<Record<(typeof phaseOrder)[number], Phase>>;

/**
 * Runs the selected phases in order. It continues if some members could not be updated, because revocations have to
 * take effect even then. That error is thrown at the end, and replaces any later error, which it has probably caused.
 */
export async function runPhases(workspace: Workspace, selected: Phases): Promise<ApplyProgress> {
  let progress: ApplyProgress = { workspace, revoke: [], steps: [], started: [], faults: [], alarms: [], deployed: [] };
  try {
    for (const name of phaseOrder) {
      const result = await selected[name]?.(progress.workspace, progress);
      progress = { ...progress, ...result };
    }
  } catch (error) {
    throw progress.incomplete ?? error;
  }
  if (progress.incomplete !== undefined) throw progress.incomplete;
  return progress;
}

/**
 * Returns the phase that makes DIR match the whole plan.
 * @param edit - Writes the workspace's plan to the plan file.
 */
export const filePhase =
  (options: Pick<FileOptions, 'passwords' | 'deletesUsers' | 'beforeMoves'>, edit?: PlanEdit): Phase =>
  async (workspace, { revoke }) => {
    const files = { deletesUsers: true, ...options, revoke };
    if (edit !== undefined) await changePlan(workspace, { ...files, edit });
    const steps = edit === undefined ? await applyPlanFiles(workspace, files) : [];
    return { steps, workspace: await reopenWorkspace(workspace) };
  };

/** Brings the history and the portal's records up to date with the store. */
export async function recordPhase(workspace: Workspace): Promise<void> {
  await reconcileUsersAndReport(workspace);
}
