// The menu of an existing cluster.

import type { RotationStage } from '../../dir/rotation-stage.ts';
import type { DoctorFinding } from '../../doctor/finding.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { observeHealth } from '../../operations/health/observe.ts';
import { findProblems } from '../../operations/health/problems.ts';
import {
  describeBackups,
  type ListedBackup,
  latestFirst,
  listHostBackups,
  listLocalBackups,
} from '../../operations/recovery/backup-locations.ts';
import { hasSystemd } from '../../operations/timer/timer.ts';
import type { Plan } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import type { Context } from '../cli/command.ts';
import { readPlan } from '../cli/commands/plan-file.ts';
import { ignoreTypeAhead } from '../cli/prompts/ask.ts';
import { askForCommands, type Words } from '../cli/prompts/dialogue.ts';
import { type Entry, runEntry } from '../cli/prompts/entries.ts';
import { type Form, withForm } from '../cli/prompts/form.ts';
import { backAnswer } from '../cli/prompts/question.ts';
import type { Terminal } from '../cli/terminal.ts';
import { printConnectionSettings } from './connection-settings.ts';
import { concludeInstallation, setUpRenewal } from './install.ts';
import { installersTask } from './questions/installers-task.ts';
import { restoreTask, restoreTaskId } from './questions/restore-task.ts';
import type { MenuTask } from './questions/task.ts';
import { scheduleTask, settingsGroup, statusTask, type TaskGroup, taskGroups } from './questions/tasks.ts';
import { awaitsInstallers, installTask, problemLines, stateLine, suggestTasks } from './questions/unfinished.ts';
import { attempt, runCommands } from './run-task.ts';

/** Lists the backups for the restore. A failure leaves the list empty, because the user can still name a file. */
async function listBackups(context: Context, plan: Plan): Promise<readonly ListedBackup[]> {
  const { terminal } = context;
  const workspace = openWorkspace(context, plan);
  const found = await attempt(context, async () => {
    terminal.progress('listing the backups');
    const { backups, unreachable } = await listHostBackups(workspace);
    for (const { member, reason } of unreachable) terminal.warn(`the list lacks the backups of ${member}: ${reason}`);
    return latestFirst([...(await describeBackups(workspace, await listLocalBackups(workspace))), ...backups]);
  });
  return found ?? [];
}

function taskEntry(context: Context, form: Form, plan: Plan, task: MenuTask): Entry {
  const perform = async (commands: readonly Words[]): Promise<void> => {
    if (task === scheduleTask && hasSystemd() && !isLongLived(plan)) return setUpRenewal(context, plan);
    await runCommands(context, commands);
    if (task === installTask) await concludeInstallation(context, plan);
  };
  return {
    label: task.label,
    description: task.description,
    async run() {
      const dialogue = task.id === restoreTaskId ? restoreTask(await listBackups(context, plan)) : task;
      const commands = await askForCommands(dialogue, { terminal: context.terminal, form });
      return commands === backAnswer ? commands : attempt(context, () => perform(commands));
    },
  };
}

const quit = Symbol('quit');

/** What the menu knows about the cluster. */
interface Overview {
  readonly plan: Plan;
  readonly stage: RotationStage;
  readonly problems: readonly DoctorFinding[];
}

/** Checks the cluster, and prints its state and problems. */
async function showState(context: Context): Promise<Overview> {
  const plan = await readPlan(context);
  context.terminal.progress(`checking ${plan.cluster.name}`);
  // A failed health check must not end the menu, which also offers the commands that repair a damaged folder.
  const health = await attempt(context, () => observeHealth(openWorkspace(context, plan), 'quick'));
  if (health === undefined) {
    context.terminal.heading(`the state of ${plan.cluster.name} is unknown`);
    return { plan, stage: 'none', problems: [] };
  }
  const problems = findProblems(health, context.now());
  context.terminal.heading(stateLine(health));
  for (const line of problemLines(health, problems))
    context.terminal.say(`  ${context.terminal.paint('yellow', '!')} ${line}`);
  return { plan, stage: health.rotation.stage, problems };
}

function menuEntries(context: Context, form: Form, { plan, stage, problems }: Overview): readonly Entry[] {
  const entryOf = (task: MenuTask): Entry => taskEntry(context, form, plan, task);
  const connection: Entry = {
    label: 'show how to connect',
    description: 'endpoints, files and settings',
    run() {
      form.close();
      return attempt(context, () => printConnectionSettings(context, plan));
    },
  };
  const groupEntry = ({ label, tasks }: TaskGroup): Entry => {
    const entries = [...(label === settingsGroup ? [connection] : []), ...tasks.map(entryOf)];
    return {
      label: `${label}…`,
      description: entries.map((entry) => entry.label).join(', '),
      run: () => runEntry(form, { id: 'group task', message: 'Which task?', entries }),
    };
  };
  return [
    ...(awaitsInstallers(plan, problems) ? [entryOf(installersTask(plan, context.dir))] : []),
    ...suggestTasks(problems, stage).map(entryOf),
    entryOf(statusTask),
    ...taskGroups({ plan, stage }).map(groupEntry),
    { label: 'quit', description: 'the cluster is left as it is', run: async () => quit },
  ];
}

/** Waits for the user, because the menu would push a task's result off a small screen. */
const returnsToMenu = (terminal: Terminal): Promise<boolean> =>
  withForm(terminal, async (form) => {
    ignoreTypeAhead();
    const answer = await form.ask(
      { kind: 'yes-no', id: 'return', message: 'Return to the menu?', default: true },
      true,
    );
    form.clear();
    return answer !== false;
  });

/** Shows the cluster's state and the menu, and runs the selected task. Repeats until the user quits. */
export async function runMenu(context: Context): Promise<ExitCode> {
  const { terminal } = context;
  for (;;) {
    const overview = await showState(context);
    const result = await withForm(terminal, (form) => {
      const entries = menuEntries(context, form, overview);
      return runEntry(form, { id: 'task', message: 'What do you want to do?', entries }, false);
    });
    if (result === quit) return exitCodes.done;
    terminal.showNextSteps();
    if (!(await returnsToMenu(terminal))) return exitCodes.done;
  }
}
