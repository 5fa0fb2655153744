import * as z from 'zod';
import { backupSettings, hasCluster, type Plan } from '../plan/plan.ts';
import { runsUnattended } from '../plan/validity.ts';
import { isInFuture } from '../util/clock-skew.ts';
import { type DirState, onDisk } from './dir-state.ts';
import { StateSection } from './state.ts';

// The section of state.json with the last result of each task of `quorate upkeep`.

/** The tasks in the order in which they run, so that a backup is saved before anything changes. */
export const upkeepTaskNames = [
  'backups',
  'certificates',
  'revocations',
  'grants',
  'hosts',
  'compaction',
  'defragmentation',
] as const;
export type UpkeepTaskName = (typeof upkeepTaskNames)[number];

/** The tasks that apply to a plan. Without a cluster, only the CA needs upkeep. */
export const upkeepTasksOf = (plan: Plan): readonly UpkeepTaskName[] =>
  hasCluster(plan) ? upkeepTaskNames : ['certificates', 'revocations'];

const time = z.iso.datetime();

const resultSchema = z.object({
  ranAt: time,
  errors: z.array(z.string()),
  /** What needs attention, but does not fail the task. Absent if there is nothing. */
  warnings: z.array(z.string()).exactOptional(),
  /** Set while every run has been at a terminal. Such runs are no evidence that upkeep is scheduled. */
  manualOnly: z.literal(true).exactOptional(),
  /** When the current series of failures began. */
  failingSince: time.exactOptional(),
  /** The last time that something was due, and what was done. */
  last: z.object({ at: time, did: z.array(z.string()) }).exactOptional(),
});

export type UpkeepResult = z.infer<typeof resultSchema>;
export type UpkeepResults = Readonly<Partial<Record<UpkeepTaskName, UpkeepResult>>>;

const section = new StateSection<UpkeepResults>('upkeep', z.partialRecord(z.enum(upkeepTaskNames), resultSchema));

export const readUpkeepResults = async (dirState: DirState): Promise<UpkeepResults> =>
  (await section.read(dirState)) ?? {};

export const writeUpkeepResults = (dirState: DirState, results: UpkeepResults): Promise<void> =>
  section.write(dirState, results);

/** Gives `target` the later result of each task, so that a pull does not hide how upkeep last ran on this machine. */
export async function mergeUpkeepResults(source: string, target: string): Promise<void> {
  const results = await readUpkeepResults(onDisk(target));
  const own = await readUpkeepResults(onDisk(source));
  const later = upkeepTaskNames.filter((name) => (own[name]?.ranAt ?? '') > (results[name]?.ranAt ?? ''));
  if (later.length > 0)
    await writeUpkeepResults(onDisk(target), {
      ...results,
      ...Object.fromEntries(later.map((name) => [name, own[name]])),
    });
}

/** Deletes the results. Without a timer, the tasks would otherwise be reported as late. */
export const clearUpkeepResults = (dirState: DirState): Promise<void> => section.write(dirState, undefined);

/**
 * Decides `upkeep --if-due`, which a scheduler calls every hour. Returns false if every task has succeeded in a
 * scheduled run within the backup interval.
 */
export async function isUpkeepDue(plan: Plan, dirState: DirState, now: Date): Promise<boolean> {
  const results = await readUpkeepResults(dirState);
  // Subtract half an hour, or each run would start an hour later than the previous one.
  const dueMs = (backupSettings(plan).everyHours - 0.5) * 3_600_000;
  const isDue = (result: UpkeepResult | undefined): boolean =>
    result === undefined ||
    result.errors.length > 0 ||
    result.manualOnly === true ||
    Math.abs(now.getTime() - Date.parse(result.ranAt)) >= dueMs;
  return upkeepTasksOf(plan).some((name) => isDue(results[name]));
}

/**
 * Describes the tasks that have failed more than once in a row, or have not run for two intervals. Returns none before
 * the first run.
 */
export async function overdueTasks(plan: Plan, dirState: DirState, now: Date): Promise<readonly string[]> {
  const everyMs = backupSettings(plan).everyHours * 3_600_000;
  const ago = (time: string): number => now.getTime() - Date.parse(time);
  return Object.entries(await readUpkeepResults(dirState)).flatMap(
    ([name, { ranAt, errors, failingSince, manualOnly }]) => {
      if (manualOnly === true && runsUnattended(plan)) return [];
      if (isInFuture(Date.parse(ranAt), now)) return [`${name}: last run ${ranAt}, which is in the future`];
      if (ago(ranAt) > 2 * everyMs) return [`${name}: last run ${ranAt}`];
      // Half an interval is enough to show a second failure, and allows for the timer's varying delay.
      const isLate =
        failingSince !== undefined && (ago(failingSince) > everyMs / 2 || isInFuture(Date.parse(failingSince), now));
      return isLate ? [`${name}: failing since ${failingSince}: ${errors.join('; ')}`] : [];
    },
  );
}
