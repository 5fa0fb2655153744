// Runs `quorate init` with a plan that needs no questions: the plan from --answers, the plan in DIR, or the default.

import { join } from 'node:path';
import { decodeText, maxTextSize, type PkiError, readText } from '#pki';
import { computePendingSteps, stepSummary } from '../../artifacts/apply.ts';
import { fitPlanToCa } from '../../certificates/ca.ts';
import { readDirKeyType } from '../../dir/key-type.ts';
import { planFile } from '../../dir/layout.ts';
import { type ReleaseOptions, releaseWords } from '../../members/packaging/release.ts';
import { checkPorts, probePort, withFreePorts } from '../../members/runtime/ports.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { printPendingAccess } from '../../operations/credentials/pending-access.ts';
import { createsAuthority } from '../../operations/dir-files.ts';
import { listEditedFields } from '../../plan/differences.ts';
import { type ParsedPlan, parsePlanText } from '../../plan/parse.ts';
import { defaultPlan, type Plan } from '../../plan/plan.ts';
import { type ExitCode, exitCodes, WizardError } from '../../util/errors/errors.ts';
import { pluralize } from '../../util/format.ts';
import { readAtMost } from '../../util/input.ts';
import type { Context } from '../cli/command.ts';
import { exampleCommandLines } from '../cli/commands/next-lines.ts';
import { confirm } from '../cli/prompts/ask.ts';
import { canDeployOverSsh, runsLocally, shouldEncryptCaKey } from '../cli/prompts/offers.ts';
import { printPlanFinding } from '../cli/report.ts';
import {
  announceFolder,
  nothingWritten,
  planDiffers,
  previewFolder,
  refuseUnusableInputs,
  writeFolder,
} from './create.ts';
import { applyEditOptions, hasEditOptions, type InitOptions } from './given-answers.ts';
import { installOnServers, startOnThisMachine } from './install.ts';
import { checkLocalEtcd, installMissingEtcd } from './local-etcd.ts';
import { summarizePlan } from './questions/summary.ts';
import { applyReleaseOptions } from './release-options.ts';
import { concludeWrittenFiles, prepareInstallers, type WrittenFiles } from './written-files.ts';

const stdin = '-';

async function readStdin(): Promise<string> {
  const tooLarge = (): Error => new Error(`stdin is too large: at most ${maxTextSize} bytes are read`);
  return decodeText(await readAtMost(process.stdin, maxTextSize, tooLarge), 'stdin');
}

/** Reads and parses the plan file that `--answers` names, or stdin for `-`. */
async function readAnswersFile(file: string, dir: string): Promise<ParsedPlan> {
  const text = await (file === stdin ? readStdin() : readText(file)).catch((cause: PkiError) => {
    const { message, hint = 'check the path' } = cause;
    throw new WizardError('files-refused', `the answers can't be read: ${message}`, { hint, cause });
  });
  return parsePlanText(text, file === stdin ? 'stdin' : file, await readDirKeyType(dir));
}

interface Chosen {
  readonly plan: Plan;
  /** The programs to install. */
  readonly release: ReleaseOptions;
}

/**
 * Selects the plan from `--answers`, the existing plan, or the default plan, in that order. Only the default plan is
 * moved to free ports, because an existing cluster's ports may be in use by its own members.
 */
async function choosePlan({ terminal, dir }: Context, given: InitOptions, existing: Plan | undefined): Promise<Chosen> {
  const file = given.answers;
  if (file === undefined) {
    if (existing !== undefined) terminal.say(`using the existing plan ${join(dir, planFile)}`);
    return { plan: existing ?? (await withFreePorts(defaultPlan, probePort, terminal.say)), release: {} };
  }
  const read = await readAnswersFile(file, dir);
  const { plan: answered, warnings } = hasEditOptions(given) ? applyEditOptions(read.plan, given) : read;
  const { plan: withRelease, release } = applyReleaseOptions(answered, given);
  const plan = await fitPlanToCa(dir, withRelease);
  for (const warning of warnings) printPlanFinding(terminal, warning);
  if (existing !== undefined && listEditedFields(existing, plan).length > 0)
    throw planDiffers(dir, file === '-' ? 'the answers on stdin' : file);
  if (existing === undefined && runsLocally(plan)) await checkPorts(plan.members);
  return { plan, release };
}

/** Asks for confirmation if any files have to be written, and throws `cancelled` if the user declines. */
async function confirmPlan(context: Context, plan: Plan, isNew: boolean): Promise<void> {
  const { terminal, dir, dirState, now, passphrases } = context;
  const steps = await computePendingSteps(plan, dirState, now());
  if (steps.length === 0) return;
  if (shouldEncryptCaKey(plan) && createsAuthority(steps)) await passphrases.forNew();
  if (!isNew) terminal.say(stepSummary(steps));
  const start = runsLocally(plan) ? ' and start it' : '';
  if (!(await confirm(`${isNew ? 'Create it in' : 'Apply this to'} ${dir}${start}?`))) throw nothingWritten();
}

/** Prints example commands. Scripts get these on stdout even if the plan has an application with its own settings. */
async function printExampleCommands(context: Context, plan: Plan): Promise<void> {
  context.terminal.snippet(await exampleCommandLines(plan, context), 'Connect');
}

export async function initFromPlan(
  context: Context,
  given: InitOptions,
  existing: Plan | undefined,
  asks: boolean,
): Promise<ExitCode> {
  const { terminal, passphrases } = context;
  const isNew = existing === undefined;
  const { plan: chosen, release } = await choosePlan(context, given, existing);
  const installsEtcd = runsLocally(chosen) && release.etcd !== undefined;
  if (installsEtcd) await checkLocalEtcd(context, chosen, release);
  if (isNew && hasEditOptions(given)) await refuseUnusableInputs(context, chosen);
  const prepared = await prepareInstallers(context, given, chosen);
  if (given.dryRun === true) return previewFolder(context, chosen);
  if (isNew) terminal.facts(summarizePlan(chosen));
  if (!shouldEncryptCaKey(chosen)) passphrases.stopAskingForNew();
  if (asks) await confirmPlan(context, chosen, isNew);
  if (installsEtcd) await installMissingEtcd(context, chosen, release);
  const plan = await writeFolder(context, chosen, { isNew });
  return concludePlan(context, plan, { isNew, release, ...prepared }, asks);
}

/** Starts or installs the members once the files are written, or says how to do that. */
async function concludePlan(context: Context, plan: Plan, written: WrittenFiles, asks: boolean): Promise<ExitCode> {
  const { terminal } = context;
  const { isNew, release = {} } = written;
  if (runsLocally(plan)) {
    announceFolder(context, isNew);
    await startOnThisMachine(context, plan, terminal.isOnScreen ? {} : { printConnection: printExampleCommands });
    return exitCodes.done;
  }
  if (!isNew) await printPendingAccess(openWorkspace(context, plan));
  const question = `Install on ${pluralize(plan.members.length, 'host')} now, as root, and schedule renewal?`;
  if (asks && canDeployOverSsh(plan) && (await confirm(question))) {
    announceFolder(context, isNew);
    return installOnServers(context, plan, releaseWords(release), asks);
  }
  await concludeWrittenFiles(context, plan, written);
  return exitCodes.done;
}
