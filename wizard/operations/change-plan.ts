// How a command changes the plan: all checks first, then one write, then the files that follow from it.

import { checkArtifacts } from '../artifacts/apply.js';
import { requireIssuable } from '../certificates/plan-edits.js';
import { withLock } from '../dir/lock.js';
import { draftPlan, type Explain, type PlanEdit } from '../dir/plan-store.js';
import { editPlan } from '../dir/plan-write.js';
import type { Session } from '../dir/session.js';
import { openWorkspace, viewPlan, type Workspace } from '../workspace.js';
import { findRefusedEdits, throwRefusals } from './edits/refusals.js';
import { applyPlanFiles, type FileOptions } from './plan-files.js';

export interface PlanChange extends FileOptions {
  readonly edit: PlanEdit;
  readonly explain?: Explain;
  /** Runs after the checks, for what has to precede the plan, such as a revocation. It may still refuse. */
  readonly prepare?: ((next: Workspace) => Promise<unknown>) | undefined;
  /** The path in DIR of a certificate signing request that `prepare` writes. The caller has checked it. */
  readonly newCsr?: string | undefined;
}

/** A change that has passed all checks, and is not written yet. */
export interface CheckedPlanChange {
  /** With the new plan. */
  readonly next: Workspace;
  readonly edit: PlanEdit;
  readonly files: FileOptions;
}

/**
 * Changes nothing. Without a scope, the change writes all files, so this refuses the pending edits that `apply` refuses.
 * Needs DIR's lock until the change is written.
 * @throws {@link WizardError} `answer-refused` or `plan-refused`
 */
export async function checkPlanChange(
  session: Session,
  { edit, explain, newCsr, ...files }: Omit<PlanChange, 'prepare'>,
): Promise<CheckedPlanChange> {
  const { dir, now } = session;
  const { before, plan, text } = await draftPlan(session, edit, explain);
  const next = openWorkspace(session, files.scope === undefined ? plan : await viewPlan(session, plan));
  if (files.scope === undefined) throwRefusals(await findRefusedEdits(next));
  if (text !== undefined && !files.scope?.endsAccess) await requireIssuable(dir, before, plan, now());
  await checkArtifacts({ ...next, ...files }, newCsr);
  return { next, edit, files };
}

/** @returns the workspace with the new plan */
export async function writePlanChange({ next, edit, files }: CheckedPlanChange): Promise<Workspace> {
  // The file may have been edited while a passphrase was asked for, so the edit is applied again.
  await editPlan(next.dir, edit, next.planView);
  await applyPlanFiles(next, files);
  return next;
}

/**
 * Checks and writes a change under DIR's lock.
 * @returns the workspace with the new plan
 */
export function changePlan(session: Session, { prepare, ...change }: PlanChange): Promise<Workspace> {
  return withLock(session.dir, { signal: session.signal }, async () => {
    const checked = await checkPlanChange(session, change);
    await prepare?.(checked.next);
    return writePlanChange(checked);
  });
}
