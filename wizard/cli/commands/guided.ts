import { quoteShellIfNeeded } from '#templates';
import type { ExitCode } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { readRotationStage } from '../../workspace/rotation-stage.js';
import { prompter } from '../questions/ask.js';
import { applyLabel } from '../questions/last-steps.js';
import { type Answer, backAnswer, type Question, withDefaultAnswer } from '../questions/question.js';
import type { MenuTask } from '../questions/task.js';
import { menuTasks } from '../questions/tasks.js';
import type { Context } from './command.js';

const applyPlan = 'apply';

/**
 * Asks what to do with an existing cluster, and runs the command for it.
 * @returns undefined when the plan is to be applied as it is
 * @throws WizardError `cancelled`, and what the command throws
 */
export async function runTaskMenu(context: Context, plan: Plan): Promise<ExitCode | undefined> {
  const tasks = menuTasks({ plan, stage: await readRotationStage(context.dir) });
  const first = {
    value: applyPlan,
    label: applyLabel(plan),
    description: 'changes only what differs from quorate.yaml',
  };
  const choices = [first, ...tasks.map(({ id, label, description }) => ({ value: id, label, description }))];
  for (;;) {
    const message = `What do you want to do with cluster ${plan.cluster.name}?`;
    const wanted = await prompter.ask({ kind: 'choice', id: 'task', message, choices, default: applyPlan }, false);
    const task = tasks.find(({ id }) => id === wanted);
    if (task === undefined) return undefined;
    const words = await commandOf(context, task);
    if (words !== backAnswer) return context.run(words);
  }
}

/** Prints the equivalent command, so that the user can run it directly next time. */
const sayCommand = ({ terminal, flag }: Context, words: readonly string[]): void =>
  terminal.say(terminal.paint('dim', `quorate ${words.map(quoteShellIfNeeded).join(' ')}${flag}`));

const confirmation: Question = { kind: 'yes-no', id: 'run', message: 'Run it?', default: true };

/**
 * Asks the questions of a task, then for confirmation unless the command does. If the user declines, the questions are
 * repeated with the answers as defaults.
 * @returns the command's arguments; `back` if the user goes back from the first question
 * @throws WizardError `cancelled`
 */
async function commandOf(context: Context, task: MenuTask): Promise<readonly string[] | typeof backAnswer> {
  const { questions, command } = task;
  const answers: Record<string, Answer> = {};
  for (let at = 0; at >= 0; ) {
    const question = questions[at];
    if (question !== undefined) {
      const answer = await prompter.ask(withDefaultAnswer(question, answers[question.id]), true);
      if (answer !== backAnswer) answers[question.id] = answer;
      at += answer === backAnswer ? -1 : 1;
      continue;
    }
    const words = command(answers);
    sayCommand(context, words);
    const run = task.confirmation === 'here' ? await prompter.ask(confirmation, true) : true;
    if (run === true) return words;
    at = run === backAnswer || questions.length === 0 ? questions.length - 1 : 0;
  }
  return backAnswer;
}
