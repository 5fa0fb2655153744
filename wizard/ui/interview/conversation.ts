// Asks the wizard's questions, shows the summary, and lets the user change any answer.

import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { withRootClient } from '../../members/client/client.ts';
import { probePort } from '../../members/runtime/ports.ts';
import { resultingEdits } from '../../plan/field-edits.ts';
import type { ParsedPlan } from '../../plan/parse.ts';
import type { Plan } from '../../plan/plan.ts';
import type { ExitCode } from '../../util/errors/errors.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { type Finding, formatPlanPath, type PlanFinding } from '../../util/errors/finding.ts';
import { usageError } from '../../util/errors/usage.ts';
import { quoteValue } from '../../util/format.ts';
import type { Context } from '../cli/command.ts';
import { readPlan } from '../cli/commands/plan-file.ts';
import { passphraseVariable } from '../cli/given-secrets.ts';
import { confirm } from '../cli/prompts/ask.ts';
import { type Form, withForm } from '../cli/prompts/form.ts';
import { gatherMachineFacts, type SetupChecks } from '../cli/prompts/machine-facts.ts';
import { runsLocally } from '../cli/prompts/offers.ts';
import { type Answers, backAnswer, type Prompter, type Question } from '../cli/prompts/question.ts';
import { findingText } from '../cli/prompts/screen-reader.ts';
import { reportError } from '../cli/report.ts';
import { createSetupChecks } from './checks.ts';
import { addUsers, changeSomething } from './editor.ts';
import { answersFromOptions, type InitOptions } from './given-answers.ts';
import { additionTask } from './questions/access-tasks.ts';
import { editsFromAnswers } from './questions/answer-edits.ts';
import { choseFilesOnly, planFromAnswers } from './questions/answers.ts';
import { imageObstacle } from './questions/check-questions.ts';
import { Interview, type InterviewState } from './questions/interview.ts';
import { otherSetups } from './questions/other-setups.ts';
import { serverFacts } from './questions/server-questions.ts';
import type { MenuTask } from './questions/task.ts';
import { unusedNodeError } from './release-options.ts';
import { reviewQuestion, summarizeSetup } from './review.ts';
import { attempt, runUntilDone } from './run-task.ts';
import { type Setup, setupFromAnswers } from './setup.ts';
import { findSharedHosts } from './shared-hosts.ts';

/**
 * Continues the wizard after `adopt`: offers to enable auth and to add a user.
 * @param adopted - The exit code of `adopt`.
 */
async function continueAfterAdoption(context: Context, adopted: ExitCode): Promise<ExitCode> {
  const { dirState, signal } = context;
  const plan = await readPlan(context);
  if (await needsCaImport(plan, dirState)) return adopted;
  const { enabled } = await withRootClient(plan, dirState, (client) => client.auth.status({ signal }));
  if (!enabled && (await confirm('Roles have no effect until auth is enabled. Review the existing clients for that?')))
    await attempt(context, () => context.run(['bootstrap']));
  if (!(await confirm('Give a new user access?'))) return adopted;
  const task = additionTask(await readPlan(context));
  const code = await withForm(context.terminal, (form) => runUntilDone(context, task, form));
  return code === backAnswer ? adopted : code;
}

/** Returns a finding if the question's default, which may come from the command line, is not a valid answer. */
async function checkDefault(question: Question): Promise<Finding | undefined> {
  if (question.kind === 'text') return question.check(question.default);
  if (question.kind !== 'choice' || question.choices.some(({ value }) => value === question.default)) return undefined;
  return {
    what: `${quoteValue(question.default)} is not one of ${question.choices.map(({ value }) => value).join(', ')}`,
  };
}

function withFilesOnlyHint(failure: WizardError): WizardError {
  const { code, message, details, hint } = failure;
  if (code !== 'host-failed') return failure;
  const alternative = 'to write the files without logging in, add --files-only';
  return new WizardError(code, message, {
    ...details,
    cause: failure,
    hint: hint === undefined ? alternative : `${hint}\n${alternative}`,
  });
}

const acceptDefaults: Prompter = {
  async ask(question) {
    if (question.kind === 'choice' && question.failure !== undefined) throw withFilesOnlyHint(question.failure);
    const finding = await checkDefault(question);
    if (finding !== undefined) throw usageError(finding.what, finding.hint);
    return question.default;
  },
};

/** Replaces a hint that names options, where the error has another for the wizard. */
function withHintAtPrompt(failure: WizardError): WizardError {
  const { code, message, details } = failure;
  const hint = details.hintAtPrompt;
  return typeof hint === 'string' ? new WizardError(code, message, { cause: failure, hint }) : failure;
}

const askUser = ({ terminal }: Context, form: Form): Prompter => ({
  async ask(question, mayGoBack) {
    const finding = question.default === '' ? undefined : await checkDefault(question);
    return form.ask(question, mayGoBack, () => {
      if (question.kind === 'choice' && question.failure !== undefined)
        reportError(terminal, withHintAtPrompt(question.failure));
      if (finding !== undefined) terminal.warn(finding.what);
    });
  },
});

interface Conversation {
  readonly context: Context;
  readonly given: InitOptions;
  readonly asks: boolean;
  readonly checks: SetupChecks;
  readonly form: Form;
  readonly interview: Interview;
}

/**
 * Runs the interview, and returns the setup of the new cluster. If the user chose another task instead, such as
 * `adopt`, runs it and returns its exit code.
 * @param asks - False to accept all defaults without prompting.
 * @throws {@link WizardError} `cancelled` if the user quits.
 */
export const interviewForSetup = (context: Context, given: InitOptions, asks: boolean): Promise<Setup | ExitCode> =>
  withForm(context.terminal, async (form) => converse(await createConversation(context, given, asks, form)));

async function converse(conversation: Conversation): Promise<Setup | ExitCode> {
  if (conversation.asks) explainKeys(conversation.context);
  for (;;) {
    const state = await conversation.interview.finish();
    const other = otherSetups.find(({ id }) => id === state.answers.run);
    const outcome = await (other === undefined
      ? proposeSetup(conversation, state)
      : runOtherSetup(conversation, other));
    if (outcome !== undefined) return outcome;
  }
}

async function createConversation(
  context: Context,
  given: InitOptions,
  asks: boolean,
  form: Form,
): Promise<Conversation> {
  const checks = createSetupChecks(context);
  const hasPassphrase = given.caPassphraseFd !== undefined || Boolean(context.environment[passphraseVariable]);
  const answers = answersFromOptions(given);
  const interview = new Interview(
    asks ? askUser(context, form) : acceptDefaults,
    {
      probe: probePort,
      observed: await gatherMachineFacts(),
      checks,
      knowsName: answers.cluster !== undefined || !asks,
      isUnattended: !asks,
    },
    { ...answers, ...(hasPassphrase && { encryptCa: true }) },
  );
  return { context, given, asks, checks, form, interview };
}

function explainKeys({ terminal }: Context): void {
  const back = terminal.plain ? '<' : 'Esc';
  terminal.heading('Quorate sets up a secured etcd-compatible cluster');
  terminal.say(`Enter accepts the default, ${back} goes back, Ctrl-C quits.\nNothing is changed before you confirm.`);
}

/** Runs a task that creates no cluster, such as `adopt`. Returns undefined if the user goes back to the interview. */
async function runOtherSetup(
  { context, form, interview }: Conversation,
  task: MenuTask,
): Promise<ExitCode | undefined> {
  const code = await runUntilDone(context, task, form);
  if (code === backAnswer) {
    interview.reopen('run');
    return undefined;
  }
  return task.id === 'adopt' ? continueAfterAdoption(context, code) : code;
}

/**
 * Shows the setup that the answers describe.
 * @returns Undefined if the user wants to change it.
 */
async function proposeSetup(conversation: Conversation, state: InterviewState): Promise<Setup | undefined> {
  const { context, given, asks, checks } = conversation;
  const { terminal } = context;
  const { answers } = state;
  const parsed = planFromAnswers(answers, await serverFacts(answers, checks));
  const setup = await setupFromAnswers(parsed.plan, answers, checks);
  const warnings = await findWarnings(conversation, parsed, answers);
  const summary = await summarizeSetup(context, setup, resultingEdits(parsed, editsFromAnswers(answers)));
  const printSummary = (): void => {
    if (given.dryRun !== true) terminal.facts(summary);
    for (const warning of warnings) terminal.warn(warning);
  };
  if (!asks || given.dryRun === true) {
    conversation.form.close();
    printSummary();
    return setup;
  }
  const { form, interview } = conversation;
  const choice = await form.ask(reviewQuestion(setup), true, printSummary);
  if (choice === 'start' || choice === 'files') return { ...setup, starts: choice === 'start' };
  if (choice === 'quit') throw new WizardError('cancelled', 'cancelled');
  const editing = { prompter: form, interview, state, keepsExample: given.for !== undefined };
  // Any answer may change now, so from here on only the summary shows them.
  form.clear();
  if (choice === 'users') await addUsers(editing);
  else if (choice === 'etcd' || choice === 'included') await interview.change({ answers: { engine: choice } });
  else await changeSomething(editing, summary);
  form.clear();
  return undefined;
}

/**
 * Finds `--node` if local members would ignore it. In the wizard this is a warning, because the user can still choose
 * servers. In a script it is an error, because another binary than the named one would run.
 */
function findUnusedNode({ given, asks }: Conversation, plan: Plan): readonly string[] {
  if (!runsLocally(plan) || given.node === undefined) return [];
  const refusal = unusedNodeError();
  if (!asks) throw refusal;
  return [refusal.message];
}

async function findWarnings(
  conversation: Conversation,
  { plan, warnings }: ParsedPlan,
  answers: Answers,
): Promise<readonly string[]> {
  const { given, checks } = conversation;
  const obstacle = answers.engine === 'included' ? await imageObstacle(answers, checks) : undefined;
  const ignoresListen = given.listen !== undefined && !runsLocally(plan);
  return [
    ...findUnusedNode(conversation, plan),
    ...(obstacle === undefined ? [] : [obstacle]),
    ...(ignoresListen ? ['--listen has no effect: it is for members on this machine'] : []),
    ...(choseFilesOnly(answers) ? await findSharedHosts(plan.members) : []),
    ...warnings.map(warningText),
  ];
}

/**
 * Formats a warning with the path of its plan field. Warnings about users or the number of members already name their
 * subject, so they get no path.
 */
function warningText({ path, what, hint }: PlanFinding): string {
  const namesSubject = path.length < 2 || path[0] === 'access';
  return findingText({ what: namesSubject ? what : `${formatPlanPath(path)}: ${what}`, hint });
}
