// The menu of an existing cluster.

import type { Context } from '../cli/command.js';
import { readPlan } from '../cli/commands/plan-file.js';
import { prompter } from '../cli/prompts/ask.js';
import { askForCommand } from '../cli/prompts/dialogue.js';
import { backAnswer, createChoiceQuestion, type Question } from '../cli/prompts/question.js';
import { type ExitCode, exitCodes } from '../errors/errors.js';
import { observeHealth } from '../operations/health/observe.js';
import { findProblems } from '../operations/health/problems.js';
import { hasSystemd } from '../operations/timer/timer.js';
import type { Plan } from '../plan/plan.js';
import { isLongLived } from '../plan/validity.js';
import { openWorkspace } from '../workspace.js';
import { printConnectionSettings } from './connection-settings.js';
import { concludeInstallation, setUpRenewal } from './install.js';
import type { MenuTask } from './questions/task.js';
import { installersTask, statusTask, type TaskGroup, taskGroups } from './questions/tasks.js';
import {
  awaitsInstallers,
  installTask,
  problemLines,
  scheduleTask,
  stateLine,
  suggestTasks,
} from './questions/unfinished.js';
import { attempt } from './run-task.js';

/** An entry of the menu. `run` resolves to `backAnswer` if the user went back before anything happened. */
interface Entry {
  readonly label: string;
  readonly description: string;
  run(): Promise<unknown>;
}

/** Shows a menu and runs the selected entry. If the user goes back from that entry, the menu is shown again. */
async function runEntry(message: string, entries: readonly Entry[], mayGoBack: boolean): Promise<unknown> {
  const question = createChoiceQuestion(
    'task',
    message,
    entries.map(({ label, description }) => [label, label, description]),
  );
  for (;;) {
    const answer = await prompter.ask(question, mayGoBack);
    if (answer === backAnswer) return answer;
    const result = await entries.find(({ label }) => label === answer)?.run();
    if (result !== backAnswer) return result;
  }
}

function taskEntry(context: Context, plan: Plan, task: MenuTask): Entry {
  const perform = async (words: readonly string[]): Promise<void> => {
    if (task === scheduleTask && hasSystemd() && !isLongLived(plan)) return setUpRenewal(context, plan);
    await context.run(words);
    if (task === installTask) await concludeInstallation(context, plan);
  };
  return {
    ...task,
    async run() {
      const words = await askForCommand(context.terminal, task);
      return words === backAnswer ? words : attempt(context, () => perform(words));
    },
  };
}

/** Pauses after a task, because the menu would push the task's result off the screen. */
const returnQuestion: Question = { kind: 'yes-no', id: 'menu', message: 'Back to the menu?', default: true };

const quit = Symbol('quit');

/** Shows the cluster's state and the menu, and runs the selected task. Repeats until the user quits. */
export async function runMenu(context: Context): Promise<ExitCode> {
  const { terminal } = context;
  for (;;) {
    const plan = await readPlan(context);
    context.terminal.progress(`checking ${plan.cluster.name}`);
    // A failed health check must not end the menu, which also offers the commands that repair a damaged folder.
    const health = await attempt(context, () => observeHealth(openWorkspace(context, plan), 'quick'));
    const problems = health === undefined ? [] : findProblems(health, context.now());
    const stage = health?.rotation.stage ?? 'none';
    terminal.heading(health === undefined ? `the state of ${plan.cluster.name} is unknown` : stateLine(health));
    for (const line of problemLines(problems, context.dir)) terminal.say(`  ${terminal.paint('yellow', '!')} ${line}`);
    const entryOf = (task: MenuTask): Entry => taskEntry(context, plan, task);
    const groupEntry = ({ label, tasks }: TaskGroup): Entry => ({
      label: `${label}…`,
      description: tasks.map((task) => task.label).join(', '),
      run: () => runEntry('Which task?', tasks.map(entryOf), true),
    });
    const entries: readonly Entry[] = [
      ...(awaitsInstallers(plan, problems) ? [entryOf(installersTask(plan, context.dir))] : []),
      ...suggestTasks(problems, stage).map(entryOf),
      entryOf(statusTask),
      {
        label: 'show how to connect',
        description: 'endpoints, files and settings',
        run: () => attempt(context, () => printConnectionSettings(context, plan)),
      },
      ...taskGroups({ plan, stage }).map(groupEntry),
      { label: 'quit', description: 'the cluster is left as it is', run: async () => quit },
    ];
    if ((await runEntry('What do you want to do?', entries, false)) === quit) return exitCodes.done;
    terminal.showNextSteps();
    if ((await prompter.ask(returnQuestion, true)) === false) return exitCodes.done;
  }
}
