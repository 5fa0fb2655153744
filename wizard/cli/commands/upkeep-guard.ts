// Gets `quorate upkeep` past what would stop other commands: a locked DIR, and another administrator's change.

import { takeLock } from '../../dir/lock.js';
import { type ExitCode, WizardError } from '../../errors/errors.js';
import { recordRefusedUpkeep } from '../../operations/upkeep/upkeep.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { runGuarded } from '../guard.js';

const lockTimeoutMs = 15 * 60_000;
/** Each attempt waits up to 90 s for the lease on the hosts. */
const maxAttempts = 10;

const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof WizardError && codes.includes(error.code);

/** Does not keep the lock: a slow backup must not hold up a revocation. */
async function waitForDir({ dir, signal, report }: Context): Promise<void> {
  const onWait = (holder: string): void => report.say(`waiting: ${holder}`);
  try {
    await (await takeLock(dir, { command: 'upkeep', signal, timeoutMs: lockTimeoutMs, onWait })).release();
  } catch (error) {
    // A backup needs no lock, and the other tasks report it.
    if (!hasCode(error, 'busy')) throw error;
  }
}

/** Removes the cause of a refusal. @throws the refusal if that is not possible · like `pullIfOutdated` */
async function prepareRetry(context: Context, { identity }: Options<'upkeep'>, refusal: unknown): Promise<void> {
  if (hasCode(refusal, 'busy') && !context.terminal.interactive) return;
  // After a CA rotation, the hosts look like those of another cluster.
  if (identity === undefined || !hasCode(refusal, 'stale-dir', 'host-unfit')) throw refusal;
  const { pullIfOutdated } = await import('./pull.js');
  if (!(await pullIfOutdated(context, identity))) throw refusal;
}

/** @param run has to read the plan itself, since a pull replaces it */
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
  const attempt = (count: number): Promise<ExitCode> =>
    runGuarded({ name: 'upkeep', changesCluster: true }, context, given, start).catch(async (error: unknown) => {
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
