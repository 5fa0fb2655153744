import { loadLedgerEngine } from '#pki';
import { warnOfOrphans } from '../../operations/apply/up.ts';
import type { Plan } from '../../plan/plan.ts';
import type { ExitCode, WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { Options } from '../cli/catalogue/options.ts';
import type { Context } from '../cli/command.ts';
import { findPlan, readPlan, withEditedPlan } from '../cli/commands/plan-file.ts';
import { answersFromOptions, describeReplacedAssignments, readInitOptions, refuseMixtures } from './given-answers.ts';

/** Creates the error for a run without a terminal or `--yes`, so that a cron job can't create a cluster by accident. */
function unattended({ dir }: Context, existing: Plan | undefined, hasAnswers: boolean): WizardError {
  const what =
    existing === undefined ? 'accepts the defaults: three members on this machine' : `applies the plan in ${dir}`;
  return usageError(
    'there is no terminal to ask on, so nothing was changed',
    hasAnswers ? 'add --yes' : `${command('init --yes')} ${what}`,
  );
}

/** Runs `quorate init`, which is also what `quorate` does without a command. */
export async function initCommand(context: Context, options: Options<'init'>): Promise<ExitCode> {
  const given = readInitOptions(options);
  const { interactive } = context.terminal;
  const { answers: file, yes = false, dryRun = false } = given;
  const hasAnswers = file === undefined && Object.keys(answersFromOptions(given)).length > 0;
  const asks = interactive && !yes;
  refuseMixtures(given, asks);
  await loadLedgerEngine();
  for (const warning of describeReplacedAssignments(given)) context.report.warn(warning);
  const applied = await findPlan(context);
  const writesNewFiles = given.filesOnly === true && applied === undefined;
  if (!interactive && !yes && !dryRun && !writesNewFiles && file === undefined)
    throw unattended(context, applied, hasAnswers);
  if (applied === undefined) await warnOfOrphans(context);
  const isGuided = asks && file === undefined;
  if (applied !== undefined && isGuided && !hasAnswers && !dryRun) return (await import('./menu.ts')).runMenu(context);
  const existing = applied && (await readPlan(await withEditedPlan(context)));
  if (existing === undefined && (hasAnswers || isGuided))
    return (await import('./new-cluster.ts')).setUpNewCluster(context, given, asks);
  if (existing !== undefined && hasAnswers)
    return (await import('./new-cluster.ts')).resumeSetup(context, given, existing, asks);
  return (await import('./from-plan.ts')).initFromPlan(context, given, existing, asks);
}
