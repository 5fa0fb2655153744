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
  let failed = false;
  const worker = async (): Promise<void> => {
    for (const [at, item] of left) {
      if (failed) return;
      results[at] = await work(item, at);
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
