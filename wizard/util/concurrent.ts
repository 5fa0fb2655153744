import { setImmediate as nextTurn } from 'node:timers/promises';

const maxBlockingMs = 50;

/**
 * Returns a function that lets the event loop run if it has been blocked for long. Files are read and checked
 * synchronously, so thousands of them would otherwise use up the time limits of requests that have been answered.
 */
function createPause(): () => Promise<void> | undefined {
  let since = performance.now();
  let pause: Promise<void> | undefined;
  return () => {
    if (performance.now() - since > maxBlockingMs)
      pause ??= nextTurn().then(() => {
        since = performance.now();
        pause = undefined;
      });
    return pause;
  };
}

/**
 * Like Promise.all, with a limited number of items in progress. After a failure it starts no more, and waits for those
 * in progress.
 * @param maxAtOnce - by default more than a plan has hosts
 */
export async function mapConcurrent<Item, Result>(
  items: readonly Item[],
  work: (item: Item, at: number) => Promise<Result>,
  maxAtOnce = 64,
): Promise<Result[]> {
  const results: Result[] = [];
  const left = items.entries();
  const pauseIfDue = createPause();
  let failed = false;
  const worker = async (): Promise<void> => {
    for (const [at, item] of left) {
      if (failed) return;
      results[at] = await work(item, at);
      await pauseIfDue();
    }
  };
  const workers = Array.from({ length: Math.min(maxAtOnce, items.length) }, () =>
    worker().catch((error: unknown) => {
      failed = true;
      throw error;
    }),
  );
  for (const ended of await Promise.allSettled(workers)) if (ended.status === 'rejected') throw ended.reason;
  return results;
}

/**
 * The results of the requests that succeed. Rejects after an abort, because a cancelled request says nothing about its
 * server.
 */
export async function successfulResults<Result>(
  requests: readonly Promise<Result>[],
  signal: AbortSignal,
): Promise<Result[]> {
  const settled = await Promise.allSettled(requests);
  signal.throwIfAborted();
  return settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
}
