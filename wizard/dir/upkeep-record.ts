import * as z from 'zod';
import { backupSettings, hasCluster, type Plan } from '../plan/plan.js';
import { runsUnattended } from '../plan/validity.js';
import { isInFuture } from '../util/clock-skew.js';
import { StateSection } from './state.js';

// The result of each task's last run.

/** In the order in which they run: a backup is saved before anything changes. */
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

/** A DIR without a cluster has only a CA. */
export const upkeepTasksOf = (plan: Plan): readonly UpkeepTaskName[] =>
  hasCluster(plan) ? upkeepTaskNames : ['certificates', 'revocations'];

const time = z.iso.datetime();

const resultSchema = z.object({
  ranAt: time,
  errors: z.array(z.string()),
  /** What needs attention, but does not fail the task. Absent if there is nothing. */
  warnings: z.array(z.string()).exactOptional(),
  /** Every run so far was at a terminal, so none is evidence of a scheduler. */
  manualOnly: z.literal(true).exactOptional(),
  /** When the current series of failures began. */
  failingSince: time.exactOptional(),
  /** The last time that something was due, and what was done. */
  last: z.object({ at: time, did: z.array(z.string()) }).exactOptional(),
});

export type UpkeepResult = z.infer<typeof resultSchema>;
export type UpkeepResults = Readonly<Partial<Record<UpkeepTaskName, UpkeepResult>>>;

const section = new StateSection<UpkeepResults>('upkeep', z.partialRecord(z.enum(upkeepTaskNames), resultSchema));

/** Empty before the first run. */
export const readUpkeepResults = async (dir: string): Promise<UpkeepResults> => (await section.read(dir)) ?? {};

export const writeUpkeepResults = (dir: string, results: UpkeepResults): Promise<void> => section.write(dir, results);

/** Gives `target` the later result of each task, so that a pull does not hide how upkeep last ran on this machine. */
export async function mergeUpkeepResults(source: string, target: string): Promise<void> {
  const results = await readUpkeepResults(target);
  const own = await readUpkeepResults(source);
  const later = upkeepTaskNames.filter((name) => (own[name]?.ranAt ?? '') > (results[name]?.ranAt ?? ''));
  if (later.length > 0)
    await writeUpkeepResults(target, { ...results, ...Object.fromEntries(later.map((name) => [name, own[name]])) });
}

/** For a cluster without a timer, whose tasks would otherwise be reported as late. */
export const clearUpkeepResults = (dir: string): Promise<void> => section.write(dir, undefined);

/** For a scheduler that calls every hour: false if every task has succeeded in a scheduled run within the interval. */
export async function isUpkeepDue(plan: Plan, dir: string, now: Date): Promise<boolean> {
  const results = await readUpkeepResults(dir);
  // Half an hour less, or each run would be an hour later than the one before.
  const dueMs = (backupSettings(plan).everyHours - 0.5) * 3_600_000;
  const isDue = (result: UpkeepResult | undefined): boolean =>
    result === undefined ||
    result.errors.length > 0 ||
    result.manualOnly === true ||
    Math.abs(now.getTime() - Date.parse(result.ranAt)) >= dueMs;
  return upkeepTasksOf(plan).some((name) => isDue(results[name]));
}

/**
 * Tasks that have failed more than once in a row or were not run for twice the usual time; none before the first run.
 */
export async function overdueTasks(plan: Plan, dir: string, now: Date): Promise<readonly string[]> {
  const everyMs = backupSettings(plan).everyHours * 3_600_000;
  const ago = (time: string): number => now.getTime() - Date.parse(time);
  return Object.entries(await readUpkeepResults(dir)).flatMap(([name, { ranAt, errors, failingSince, manualOnly }]) => {
    if (manualOnly === true && runsUnattended(plan)) return [];
    if (isInFuture(Date.parse(ranAt), now)) return [`${name}: last run ${ranAt}, which is in the future`];
    if (ago(ranAt) > 2 * everyMs) return [`${name}: last run ${ranAt}`];
    // Less than a whole interval, because the timer's delay varies.
    const isLate =
      failingSince !== undefined && (ago(failingSince) > everyMs / 2 || isInFuture(Date.parse(failingSince), now));
    return isLate ? [`${name}: failing since ${failingSince}: ${errors.join('; ')}`] : [];
  });
}
