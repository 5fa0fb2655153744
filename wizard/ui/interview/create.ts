// Writes the plan of `quorate init`, and the files that follow from it.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { publicMode, writeNewFile } from '#pki';
import { computePendingSteps } from '../../artifacts/apply.ts';
import { fitPlanToCa } from '../../certificates/ca.ts';
import { planFile } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { checkNewCluster } from '../../members/runtime/new-cluster.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { runPhases } from '../../operations/apply/apply.ts';
import { leavesEdits } from '../../operations/apply/phases/next-start.ts';
import { findRefusedInputs } from '../../operations/edits/inputs.ts';
import { checkEdits } from '../../operations/edits/lockouts.ts';
import { throwRefusals } from '../../operations/edits/refusals.ts';
import type { Plan } from '../../plan/plan.ts';
import { printNewPlan, printPlan } from '../../plan/print.ts';
import { type ExitCode, exitCodes, WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';
import type { Context } from '../cli/command.ts';
import { formatApplySteps } from '../cli/commands/apply.ts';
import { findPlan, readWorkspace, withEditedPlan } from '../cli/commands/plan-file.ts';
import { warnIfNodeOutdated } from '../cli/node-release.ts';

/**
 * Creates the error for a plan in DIR that differs from the requested plan.
 * @param answers - The source of the requested plan, as the message names it, such as "your answers".
 */
export function planDiffers(dir: string, answers: string): WizardError {
  const path = join(dir, planFile);
  const hint = `choose another --dir; to change this cluster, edit ${path} and run ${command('apply')}, which also takes --set, --san and --listen`;
  return new WizardError('plan-differs', `${path} already exists and differs from ${answers}`, { hint });
}

export const nothingWritten = (): WizardError =>
  new WizardError('cancelled', 'cancelled: nothing was written', { hint: `${command('init')} asks again` });

/**
 * Rejects a plan whose files can't be created, for example because an input file is missing or the CA in DIR may not
 * sign one of its names.
 */
export async function refuseUnusableInputs(context: Context, chosen: Plan): Promise<void> {
  const plan = await fitPlanToCa(context.dir, chosen);
  const steps = await computePendingSteps(plan, context.dirState, context.now());
  throwRefusals(await findRefusedInputs(openWorkspace(context, plan), steps));
}

/** Prints the plan and the steps that would create its files, for `--dry-run`. */
export async function previewFolder({ terminal, dirState, now }: Context, plan: Plan): Promise<ExitCode> {
  terminal.result(printPlan(plan).trimEnd());
  for (const line of formatApplySteps(await computePendingSteps(plan, dirState, now()))) terminal.say(line);
  return exitCodes.done;
}

const needsApply = (what: string): WizardError =>
  new WizardError('plan-differs', what, { hint: [{ text: 'to review and apply the edits', command: ['apply'] }] });

interface FolderOptions {
  /** False if DIR had this plan already. */
  readonly isNew: boolean;
  readonly passwords?: ReadonlyMap<string, string>;
}

/**
 * Writes the plan to DIR, unless DIR has one already, and creates the plan's files. Messages are held back until the
 * caller prints its result.
 * @returns The plan that is now in DIR.
 */
export async function writeFolder(
  context: Context,
  chosen: Plan,
  { isNew, passwords = new Map() }: FolderOptions,
): Promise<Plan> {
  const { terminal, dir, dirState, signal, now } = context;
  terminal.holdMessages();
  if (isNew) warnIfNodeOutdated(terminal, now());
  const { driver } = runtimeFor(chosen);
  if (isNew && driver.kind === 'statefulset') await driver.requireOwnSecret(dirState);
  await checkNewCluster({ ...context, plan: chosen });
  const plan = await withLock(dir, { command: 'init', signal }, async () => {
    // Another command may have written or changed the plan since this one looked for it.
    const found = await findPlan(context);
    const fitted = await fitPlanToCa(dir, chosen);
    if (found === undefined) {
      await writeNewFile(join(dir, planFile), printNewPlan(fitted), publicMode);
      beginWork();
    } else if (isNew && !isDeepStrictEqual(found, fitted)) throw planDiffers(dir, 'your answers');
    const workspace = await readWorkspace(await withEditedPlan(context));
    if (await leavesEdits(workspace)) throw needsApply('the plan may have edits that the cluster lacks');
    // The `--yes` of `init` accepts the defaults. It does not confirm a step that can't be undone.
    const deleted = await checkEdits(workspace);
    if (deleted.length > 0)
      throw needsApply(`the plan no longer has ${formatNames(deleted)}, and init removes no user`);
    return (await runPhases(workspace, { job: 'idle', revoke: [], passwords })).workspace.plan;
  });
  return plan;
}

/** Describes the work of `writeFolder`. */
export const describeFolder = ({ terminal, dir }: Context, isNew: boolean): string =>
  isNew ? `created the folder ${terminal.path(dir)}` : `the files in ${terminal.path(dir)} match the plan`;

/** Reports the work of `writeFolder`, before a result that is about running members. */
export const announceFolder = (context: Context, isNew: boolean): void =>
  context.terminal.say(describeFolder(context, isNew));
