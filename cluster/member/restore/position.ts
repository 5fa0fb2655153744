const epochMs = Date.UTC(2026, 0);
const entriesPerSecond = 100_000;

/**
 * A log position that is beyond any that a cluster has reached at this time. Clients remember the old position: etcd
 * holds a request until its log reaches the index in the auth token, and Patroni rejects a lower term. The snapshot
 * does not show how far the cluster got afterwards, and may be restored twice, so the position comes from the clock.
 */
export function positionAt(time: Date): { readonly index: number; readonly term: number } {
  const seconds = Math.max(1, Math.floor((time.getTime() - epochMs) / 1000));
  return { term: seconds, index: seconds * entriesPerSecond };
}
