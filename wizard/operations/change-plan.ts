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

/**
 * Without a scope, it writes all files, and so refuses the pending edits that `apply` refuses.
 * @returns the workspace with the new plan
 * @throws WizardError `answer-refused`, `plan-refused`, `busy` · PkiError
 */
export function changePlan(
  session: Session,
  { edit, explain, prepare, newCsr, ...files }: PlanChange,
): Promise<Workspace> {
  const { dir, signal, now } = session;
  return withLock(dir, { signal }, async () => {
    const { before, plan, text } = await draftPlan(session, edit, explain);
    const next = openWorkspace(session, files.scope === undefined ? plan : await viewPlan(session, plan));
    if (files.scope === undefined) throwRefusals(await findRefusedEdits(next));
    if (text !== undefined && !files.scope?.endsAccess) await requireIssuable(dir, before, plan, now());
    await checkArtifacts({ ...next, ...files }, newCsr);
    await prepare?.(next);
    // The file may have been edited while a passphrase was asked for, so the edit is applied again.
    await editPlan(dir, edit);
    await applyPlanFiles(next, files);
    return next;
  });
}
