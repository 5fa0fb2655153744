// Records whether the running command has begun to change anything. An error before that point is a refusal; a later
// one interrupts work, which the same command continues. Also records the steps that its job still needs.

import { AsyncLocalStorage } from 'node:async_hooks';
import { firstError } from './suppressed.ts';

interface Work {
  hasBegun: boolean;
  readonly stepsLeft: string[];
  /** That of the wizard, which runs other commands. */
  readonly outer: Work | undefined;
}

const current = new AsyncLocalStorage<Work>();
/** For each error that has ended a command, whether its work had begun. */
const endings = new WeakMap<Error, boolean>();

/** Call it once the checks have passed, at the first change to DIR, the store or a host. */
export function beginWork(): void {
  for (let work = current.getStore(); work !== undefined; work = work.outer) work.hasBegun = true;
}

/** Whether the running command has changed nothing so far. */
export const isBeforeWork = (): boolean => current.getStore()?.hasBegun === false;

/**
 * Reports a part of the command's job that has not taken effect, and how to finish it. The command continues, and then
 * exits with 2. The library throws.
 */
export function leaveStep(report: { warnOnce(text: string): void }, text: string): void {
  report.warnOnce(text);
  current.getStore()?.stepsLeft.push(text);
}

export const stepsLeft = (): readonly string[] => [...new Set(current.getStore()?.stepsLeft)];

export const isRefusal = (error: unknown): boolean =>
  error instanceof Error && (endings.has(error) ? !endings.get(error) : isRefusal(error.cause));

const unchanged = 'nothing was changed';

/** After these, users need to know how far the command got. */
const remarkedCodes: ReadonlySet<unknown> = new Set([
  'answer-refused',
  'host-unfit',
  'not-running',
  'passphrase-needed',
  'passphrase-wrong',
  'plan-differs',
  'plan-refused',
  'rotation',
  'stale-dir',
  'unhealthy',
]);

/** Extends the first line, before the colon that introduces a list. */
function remarkOnRefusal(error: Error): void {
  if ('code' in error && remarkedCodes.has(error.code) && !error.message.includes(unchanged))
    error.message = error.message.replace(/:?$/m, `; ${unchanged}$&`);
}

/**
 * Runs a command, or a call of the library.
 * @param mayChange - whether a refusal says that nothing was changed
 */
export async function trackWork<Result>(mayChange: boolean, run: () => Promise<Result>): Promise<Result> {
  const work: Work = { hasBegun: false, stepsLeft: [], outer: current.getStore() };
  try {
    return await current.run(work, run);
  } catch (thrown) {
    const error = firstError(thrown);
    if (!(error instanceof Error)) throw error;
    endings.set(error, work.hasBegun);
    if (mayChange && !work.hasBegun) remarkOnRefusal(error);
    throw error;
  }
}
