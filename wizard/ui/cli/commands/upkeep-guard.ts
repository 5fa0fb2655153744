// Lets `quorate upkeep` wait and retry in two cases that stop other commands: DIR is locked, or another administrator
// has changed the cluster.

import { takeLock } from '../../../dir/lock.ts';
import { runSteps } from '../../../operations/steps/steps.ts';
import { recordRefusedUpkeep } from '../../../operations/upkeep/upkeep.ts';
import { type ExitCode, WizardError } from '../../../util/errors/errors.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';

const lockTimeoutMs = 15 * 60_000;
/** How often to try. Each attempt waits up to 90 s for the lease on the hosts. */
const maxAttempts = 10;

const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof WizardError && codes.includes(error.code);

/** Waits until DIR's lock is free. It does not keep the lock, because a slow backup must not delay a revocation. */
async function waitForDir({ dir, signal, report }: Context): Promise<void> {
  const onWait = (holder: string): void => report.say(`waiting: ${holder}`);
  try {
    await (await takeLock(dir, { command: 'upkeep', signal, timeoutMs: lockTimeoutMs, onWait })).release();
  } catch (error) {
    // Continue after a timeout: a backup needs no lock, and the other tasks report that DIR is busy.
    if (!hasCode(error, 'busy')) throw error;
  }
}

/**
 * Prepares another attempt after a refusal, by pulling DIR if it is outdated. Rethrows `refusal` if
 * retrying would not help.
 */
async function prepareRetry(context: Context, { identity }: Options<'upkeep'>, refusal: unknown): Promise<void> {
  if (hasCode(refusal, 'busy') && !context.terminal.interactive) return;
  // `host-unfit` can also mean an outdated DIR: after a CA rotation, the hosts seem to belong to another cluster.
  if (identity === undefined || !hasCode(refusal, 'stale-dir', 'host-unfit')) throw refusal;
  const { pullIfOutdated } = await import('./pull.ts');
  if (!(await pullIfOutdated(context, identity))) throw refusal;
}

/**
 * Runs upkeep inside the steps of a change, and retries if they refuse. A final refusal is recorded as upkeep's result.
 * @param run - Has to read the plan itself, since a pull may replace it.
 */
export async function runUpkeepGuarded(
  context: Context,
  given: Options<'upkeep'>,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const runsTasks = given.install !== true;
  let hasStarted = false;
  const start = (): Promise<ExitCode> => {
    hasStarted = true;
    return run();
  };
  const call = { name: 'upkeep', changesCluster: true, isUrgent: true };
  const attempt = (count: number): Promise<ExitCode> =>
    runSteps({ session: context, call }, start).catch(async (error: unknown) => {
      if (hasStarted || count === maxAttempts) throw error;
      await prepareRetry(context, given, error);
      return attempt(count + 1);
    });
  if (runsTasks && !context.terminal.interactive) await waitForDir(context);
  try {
    return await attempt(1);
  } catch (error) {
    if (runsTasks && !hasStarted && !context.signal.aborted && error instanceof Error)
      await recordRefusedUpkeep(context, error);
    throw error;
  }
}
