// Pure functions that decide which state and problems the menu shows, and which tasks it offers first.

import { sep } from 'node:path';
import type { RotationStage } from '../../../dir/rotation-stage.ts';
import { type DoctorFinding, explainFinding, groupFindings } from '../../../doctor/finding.ts';
import { isEarly } from '../../../members/runtime/stage.ts';
import { type Health, ifReadable } from '../../../operations/health/health.ts';
import { isNotInstalled } from '../../../operations/health/members.ts';
import { isFilesOnly, type Plan } from '../../../plan/plan.ts';
import { pluralize } from '../../../util/format.ts';
import { commandTask, type MenuTask } from './task.ts';
import { applyTask, deployTask, recovery, renewal, rotation, scheduleTask, startTask } from './tasks.ts';

export const installTask = commandTask('install the cluster', 'deploys it; asks before it changes a server', [
  'deploy',
]);

const confirmed = (task: MenuTask): MenuTask => ({ ...task, confirmation: 'here' });

const knownTasks: readonly MenuTask[] = [
  applyTask,
  commandTask('update the files', 'writes the files that differ from quorate.yaml', ['apply']),
  commandTask('upload the certificates', 'and the revocation list', ['deploy', '--certificates']),
  commandTask('start the portal', 'invitations and their renewals need it', ['portal', '--detach']),
  confirmed(commandTask('enable auth', 'applies users and roles, and enforces them', ['bootstrap'])),
  confirmed(commandTask('run upkeep', 'saves a backup, and renews what is due', ['upkeep'])),
  deployTask,
  recovery,
  renewal,
  scheduleTask,
  startTask,
];

/** Whether the user copies the hosts' files themselves (`filesOnly`), and the cluster is not deployed yet. */
export const awaitsInstallers = (plan: Plan, problems: readonly DoctorFinding[]): boolean =>
  isFilesOnly(plan) && problems.some(({ code }) => code === 'not-deployed');

const countResponding = ({ cluster }: Health): number =>
  ifReadable(cluster)?.report.members.filter(({ state }) => state !== 'unreachable').length ?? 0;

/** Whether files are missing for a cluster that has never run, as after Ctrl-C during `init`. */
function isSetupUnfinished(health: Health): boolean {
  const lacksFiles = ifReadable(health.files)?.steps.some(({ action }) => action === 'create') === true;
  return lacksFiles && health.plan.cluster.run !== 'external' && isEarly(health.stage) && countResponding(health) === 0;
}

/** Whether every member was stopped on purpose, or has never been started. */
function isSwitchedOff({ cluster }: Health): boolean {
  const { members = [] } = ifReadable(cluster)?.report ?? {};
  return members.length > 0 && members.every(({ ended }) => ended === 'stopped' || ended === 'not-started');
}

export function stateLine(health: Health): string {
  const { plan, cluster } = health;
  if (isSetupUnfinished(health))
    return `the set-up of ${plan.cluster.name} is unfinished: not all files are written yet`;
  if (isNotInstalled(health)) return `${plan.cluster.name} is not installed yet`;
  if (isSwitchedOff(health)) return `${plan.cluster.name} is ${isEarly(health.stage) ? 'not started yet' : 'stopped'}`;
  const { healthy = false } = ifReadable(cluster)?.report ?? {};
  const responding = countResponding(health);
  const state = healthy ? 'is healthy' : responding === 0 ? 'does not respond' : 'is not healthy';
  return `${plan.cluster.name} ${state}: ${responding} of ${pluralize(plan.members.length, 'member')} up`;
}

/** Returns one line for each kind of problem. An unfinished set-up needs none: `stateLine` explains them all. */
export function problemLines(health: Health, problems: readonly DoctorFinding[]): readonly string[] {
  if (isSetupUnfinished(health)) return [];
  const unsaid = problems.filter(({ code }) => code !== 'store-unreachable' || !isSwitchedOff(health));
  return groupFindings(unsaid, ({ code }) => code).map(([{ where, what }, ...others]) => {
    const line = `${where.replace(health.dir + sep, '')}: ${what}`;
    return others.length === 0 ? line : `${line} (and ${others.length} more)`;
  });
}

function taskFor(problem: DoctorFinding, stage: RotationStage): MenuTask | undefined {
  const { code, command } = problem;
  if (command === undefined) return undefined;
  // These two tasks do more than the problem's command. Installing also schedules renewal, and the rotation asks before
  // it stops trusting the old CA.
  if (code === 'not-deployed') return installTask;
  if (code === 'rotation-unfinished') return rotation(stage);
  const words = command.join(' ');
  const known = knownTasks.find((task) => task.command({}).join(' ') === words);
  return known ?? confirmed(commandTask(`run ${words}`, explainFinding(problem), command));
}

/**
 * Returns the tasks that fix these problems, without duplicates. An interrupted recovery comes first, because it has to
 * be finished before anything else. Starting the members is next, because most other tasks need them.
 */
export function suggestTasks(problems: readonly DoctorFinding[], stage: RotationStage): readonly MenuTask[] {
  const urgent = problems.filter(({ code }) => code === 'recovery-unfinished');
  const stopped = problems.filter(({ command }) => command?.[0] === 'up');
  const tasks = [...urgent, ...stopped, ...problems].flatMap((problem) => taskFor(problem, stage) ?? []);
  return [...new Map(tasks.map((task) => [task.label, task])).values()];
}
