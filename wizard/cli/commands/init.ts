import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { publicMode, writeNewFile } from '#pki';
import { computePendingSteps } from '../../apply/apply.js';
import { type ExitCode, exitCodes, WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { printPlan } from '../../plan/print.js';
import { pluralize } from '../../shown.js';
import { usageError } from '../../usage.js';
import type { PassphraseSource } from '../../workspace/authority.js';
import { planFile } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { warnIfNodeOutdated } from '../node-release.js';
import { Passphrases } from '../passphrases.js';
import { confirm } from '../questions/ask.js';
import { canDeployOverSsh, installInstructions, runsLocally, shouldEncryptCaKey } from '../questions/last-steps.js';
import { summarizePlan } from '../questions/summary.js';
import { wrapQuestion } from '../wrap.js';
import { type AnsweredPlan, type AnswerSource, fixedAnswerSource, openAnswerSource } from './answers-source.js';
import { applyWholePlan, createsAuthority, formatApplySteps, stepSummary } from './apply.js';
import type { Context } from './command.js';
import { exampleCommandLines, suggestUpkeep } from './next-lines.js';
import type { Options } from './options.js';
import { findPlan } from './plan-file.js';

interface Session {
  readonly context: Context;
  /** Whether to prompt for answers, and for confirmation before anything is written. */
  readonly ask: boolean;
  readonly answersFile: string | undefined;
  /** The plan that DIR has already. */
  readonly existing: Plan | undefined;
}

function planDiffers(path: string, answers: string): WizardError {
  const hint = `choose another --dir; to change this cluster, edit ${path} and run quorate apply`;
  return new WizardError('plan-differs', `${path} already exists and differs from ${answers}`, { hint });
}

/** Chooses the source of the answers. An existing plan is reused, never overwritten. */
async function sourceOf({ context, ask, answersFile, existing }: Session): Promise<AnswerSource> {
  if (existing === undefined) return openAnswerSource(context, answersFile, ask);
  const path = join(context.dir, planFile);
  if (answersFile === undefined) {
    context.terminal.say(`using the existing plan ${path}`);
    return fixedAnswerSource({ plan: existing, passwords: new Map() });
  }
  const source = await openAnswerSource(context, answersFile, ask);
  if (isDeepStrictEqual((await source.answer()).plan, existing)) return source;
  throw planDiffers(path, answersFile === '-' ? 'the answers on stdin' : answersFile);
}

/**
 * Moves the members of a new cluster to free ports; ports from an answers file are never changed. Ports of an existing
 * cluster may be in use by its own members.
 * @throws WizardError `port-in-use`
 */
async function onFreePorts({ context, answersFile, existing }: Session, chosen: AnsweredPlan): Promise<AnsweredPlan> {
  const { plan } = chosen;
  if (!runsLocally(plan) || existing !== undefined) return chosen;
  const { probePort, withFreePorts } = await import('../../runtime/local/ports.js');
  if (answersFile === undefined) {
    return { ...chosen, plan: await withFreePorts(plan, probePort, context.terminal.say) };
  }
  const { checkPorts } = await import('../../runtime/local/ports.js');
  await checkPorts(plan.members);
  return chosen;
}

/** Another command may have written or changed the plan since this one looked for it. */
async function currentPlan({ context, existing }: Session, chosen: Plan): Promise<Plan> {
  const path = join(context.dir, planFile);
  const found = await findPlan(context);
  if (found === undefined) {
    await writeNewFile(path, printPlan(chosen), publicMode);
    return chosen;
  }
  if (existing === undefined && !isDeepStrictEqual(found, chosen)) throw planDiffers(path, 'your answers');
  return found;
}

/** Writes quorate.yaml and everything that follows from it. @returns the plan */
async function make(session: Session, { plan, passwords }: AnsweredPlan): Promise<Plan> {
  const { terminal, dir, signal, now } = session.context;
  if (session.existing === undefined) warnIfNodeOutdated(terminal, now());
  const made = await withLock(dir, { command: 'init', signal }, async () => {
    const current = await currentPlan(session, plan);
    await applyWholePlan(session.context, current, { yes: !session.ask }, { passwords });
    return current;
  });
  terminal.say(session.existing === undefined ? `created ${dir}` : `${dir} is up to date`);
  return made;
}

async function finish({ context, ask, existing }: Session, plan: Plan): Promise<void> {
  const { terminal, flag } = context;
  if (!runsLocally(plan)) {
    if (existing !== undefined) {
      const { printPendingAccess } = await import('./access/pending.js');
      await printPendingAccess(context, plan);
    }
    const question = `Install on ${pluralize(plan.members.length, 'host')} over SSH now (as root)?`;
    if (ask && canDeployOverSsh(plan) && (await confirm(question))) await context.run(['deploy']);
    else {
      const { intro, lines } = installInstructions(plan, context.dir, flag);
      terminal.say(intro);
      for (const line of lines) terminal.result(terminal.typed(line));
    }
    return;
  }
  const { startLocalCluster } = await import('./up.js');
  const started = await startLocalCluster(plan, context);
  terminal.say('try it:');
  for (const line of await exampleCommandLines(plan, context)) terminal.result(line);
  await suggestUpkeep(context, plan, started);
}

function confirmed({ context, existing }: Session, plan: Plan): Promise<boolean> {
  const start = runsLocally(plan) ? ' and start it' : '';
  return confirm(`${existing === undefined ? 'Create it in' : 'Apply this to'} ${context.dir}${start}?`);
}

/**
 * Shows what will be created and asks for confirmation. If the user declines, any answer can be changed.
 * @throws WizardError `cancelled` · `port-in-use`
 */
async function agreed(session: Session, source: AnswerSource): Promise<AnsweredPlan> {
  const { context, ask, existing } = session;
  const { terminal, dir, now } = context;
  for (;;) {
    const chosen = await onFreePorts(session, await source.answer());
    const { plan } = chosen;
    const steps = await computePendingSteps(plan, dir, now());
    if (existing === undefined) terminal.say(wrapQuestion(summarizePlan(plan).join('\n')));
    if (!ask || steps.length === 0) return chosen;
    if (shouldEncryptCaKey(plan) && createsAuthority(steps)) await context.passphrases.forNew();
    if (existing !== undefined) terminal.say(stepSummary(steps));
    // Another process may have taken a port meanwhile.
    if (await confirmed(session, plan)) return onFreePorts(session, chosen);
    if (!(await source.reconsider())) {
      const hint = `quorate init${context.flag} asks again`;
      throw new WizardError('cancelled', 'nothing was written', { hint });
    }
  }
}

function passphrasesFor(plan: Plan, { terminal, environment, passphrases }: Context, given: Options): PassphraseSource {
  if (shouldEncryptCaKey(plan)) return passphrases;
  return new Passphrases({ terminal, environment, descriptor: given.caPassphraseFd, askForNew: false });
}

/** The error for a non-interactive run, so that a cron job, for example, creates no cluster by accident. */
function unattended({ dir, flag }: Context, existing: Plan | undefined): WizardError {
  const what =
    existing === undefined ? 'accepts the defaults: three members on this machine' : `applies the plan in ${dir}`;
  return usageError('there is no terminal to ask on, so nothing was changed', `quorate init --yes${flag} ${what}`);
}

/** `quorate init`, and `quorate` alone: answers, plan, confirmation, apply, start. */
export async function initCommand(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, now } = context;
  const answersFile = given.answers;
  const [accepted, dryRun] = [given.yes === true, given.dryRun === true];
  const ask = terminal.interactive && !accepted;
  const existing = await findPlan(context);
  if (!terminal.interactive && !accepted && !dryRun && answersFile === undefined) throw unattended(context, existing);
  if (existing !== undefined && ask && answersFile === undefined && !dryRun) {
    const { runTaskMenu } = await import('./guided.js');
    const ended = await runTaskMenu(context, existing);
    if (ended !== undefined) return ended;
  }
  const session: Session = { context, ask, answersFile, existing };
  const source = await sourceOf(session);
  if (dryRun) {
    const { plan } = await onFreePorts(session, await source.answer());
    terminal.result(printPlan(plan).trimEnd());
    for (const line of formatApplySteps(await computePendingSteps(plan, dir, now()))) terminal.say(line);
    return exitCodes.done;
  }
  const chosen = await agreed(session, source);
  const passphrases = passphrasesFor(chosen.plan, context, given);
  const plan = await make({ ...session, context: { ...context, passphrases } }, chosen);
  await finish(session, plan);
  return exitCodes.done;
}
