// What `quorate up` does about pending edits of the plan, before it starts the members.

import { PkiError } from '#pki';
import { describeLostRecord, readRecord } from '../../../dir/applied-plan.ts';
import { textOf } from '../../../dir/dir-state.ts';
import { listPendingFields, parseDirPlan, readAppliedPlan } from '../../../dir/plan-store.ts';
import { requireLocal } from '../../../members/runtime/runtimes.ts';
import { reopenWorkspace } from '../../../members/workspace.ts';
import type { Call } from '../../../operations/steps/context.ts';
import { formatFields } from '../../../plan/differences.ts';
import { exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { isBeforeWork } from '../../../util/errors/work.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { printResult } from '../result.ts';
import { printChanges, printChangeWarnings } from './changes.ts';
import { withSteps } from './inner-steps.ts';
import { readPlan, readWorkspace, withEditedPlan } from './plan-file.ts';

/** Applies the edits as `quorate apply` does, but leaves stopped members to `up`. Returns false if they are declined. */
async function applyEdits(context: Context, given: Options<'up'>): Promise<boolean> {
  const { terminal } = context;
  const { applyAndReport, confirmChanges } = await import('./apply.ts');
  const { listApplicableChanges } = await import('../../../operations/apply/apply.ts');
  const workspace = await readWorkspace(await withEditedPlan(context));
  requireLocal(workspace.plan);
  const listed = await listApplicableChanges(workspace, { starts: false });
  const asks = given.yes !== true;
  if (asks) printChanges(terminal, workspace.plan, listed, terminal.say);
  printChangeWarnings(terminal, listed.changes);
  if (asks && !(await confirmChanges(listed.changes))) return false;
  const result = await applyAndReport(context, workspace, listed);
  const code = await printResult(terminal, given, result);
  if (code === exitCodes.failed) throw new WizardError('unverified', 'the edits were not verified');
  return true;
}

/** Describes why the plan file is not what `up` would start. Undefined if it is. */
async function describePending(context: Context): Promise<string | undefined> {
  const { state } = await readRecord(context.dirState);
  if (state === 'unapplied') return 'the plan has not been applied';
  if (state !== 'present') return describeLostRecord(context.dir, state);
  const fields = await listPendingFields(await reopenWorkspace(await withEditedPlan(context)));
  return fields.length === 0 ? undefined : `the plan has pending edits of ${formatFields(fields)}`;
}

const applyingEdits: Call = {
  name: 'up',
  isPart: true,
  changesDir: true,
  applies: 'plan',
  endsAccess: true,
  controlsMembers: true,
};

async function applyIfConfirmed(context: Context, given: Options<'up'>): Promise<string | undefined> {
  const pending = await describePending(context);
  // Starting some members, or an empty cluster, is a repair, and no time for other changes.
  const isRepair = (given.members ?? []).length > 0 || given.newCluster === true;
  if (pending === undefined || isRepair || !(given.yes === true || context.terminal.interactive)) return pending;
  const code = await withSteps(context, applyingEdits, async (inner) =>
    (await applyEdits(inner, given)) ? exitCodes.done : exitCodes.cancelled,
  );
  return code === exitCodes.done ? undefined : pending;
}

/** Whether the plan file takes away access. One that can't be read may do so. */
async function mayWithdrawAccess({ dirState, now }: Context): Promise<boolean> {
  const { withdrawsAccess } = await import('../../../operations/apply/lost-access.ts');
  const applied = await readAppliedPlan(dirState);
  const edited = await textOf(dirState.planFile)
    .then((text) => parseDirPlan(dirState, text))
    .catch(() => undefined);
  return applied === undefined || edited === undefined || withdrawsAccess(applied, edited.plan, now());
}

/**
 * Applies pending edits after a question, or with `--yes`. Otherwise they stay pending, and so does a plan that is
 * invalid, outdated or refused, unless `--yes` asks for it.
 * @returns Whether edits stay pending that may withdraw access.
 * @throws {@link WizardError} `plan-differs` if DIR then has no record, so that nothing says what to start.
 */
export async function offerPendingEdits(context: Context, given: Options<'up'>): Promise<boolean> {
  const { terminal, dirState } = context;
  requireLocal(await readPlan(context));
  const pending = await applyIfConfirmed(context, given).catch((error: unknown) => {
    const isAboutPlan = error instanceof PkiError || (error instanceof WizardError && error.code === 'plan-refused');
    if (given.yes === true || !isAboutPlan || !isBeforeWork()) throw error;
    return `the plan can't be applied, and ${command('plan')} says why`;
  });
  if (pending === undefined) return false;
  const { state } = await readRecord(dirState);
  const hint = [{ text: 'to review and apply the plan', command: ['apply'] }];
  if (state === 'missing' || state === 'damaged') throw new WizardError('plan-differs', pending, { hint });
  if (state !== 'present') return false;
  terminal.warn(`${pending}; the members run as they were last applied`);
  return mayWithdrawAccess(context);
}
