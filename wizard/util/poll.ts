import { setTimeout as delay } from 'node:timers/promises';

/** What a check returns if it wants to be repeated. */
export const again: unique symbol = Symbol('again');

interface PollOptions {
  readonly intervalMs: number;
  /** The time after which `isLate` returns true. The default is never. */
  readonly timeoutMs?: number;
  /** Ends a pause with an AbortError. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Repeats a check, with a pause in between, until it throws or returns something other than `again`. The check itself
 * gives up when it is late, because only it knows what is still missing.
 * @example
 * await poll({ intervalMs: 100, timeoutMs: 5_000, signal }, async (isLate) => {
 *   if (await isRunning()) return true;
 *   return isLate() ? false : again;
 * });
 */
export async function poll<Result>(
  { intervalMs, timeoutMs = Number.POSITIVE_INFINITY, signal }: PollOptions,
  check: (isLate: () => boolean) => Promise<Result | typeof again>,
): Promise<Result> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const result = await check(() => performance.now() > deadline);
    if (result !== again) return result;
    await delay(intervalMs, undefined, { signal });
  }
}

interface RetryOptions extends PollOptions {
  readonly maxAttempts?: number;
  readonly shouldRetry?: (error: unknown) => boolean;
}

/**
 * Repeats work that fails, until the attempts or the time are used up. It then throws the last error.
 * @param work - Gets the number of the attempt, from 1.
 */
export function retry<Result>(options: RetryOptions, work: (attempt: number) => Promise<Result>): Promise<Result> {
  const { maxAttempts = Number.POSITIVE_INFINITY, shouldRetry = () => true, signal } = options;
  let attempt = 0;
  return poll<Result>(options, async (isLate) => {
    signal?.throwIfAborted();
    attempt += 1;
    try {
      return await work(attempt);
    } catch (error) {
      if (attempt >= maxAttempts || isLate() || !shouldRetry(error)) throw error;
      return again;
    }
  });
}
