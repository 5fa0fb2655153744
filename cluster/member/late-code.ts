import { setTimeout as sleep } from 'node:timers/promises';

/** Loading a module blocks the member for some milliseconds. The requests that have queued up are served in between. */
const pauseMs = 100;

const lazyModules: readonly (() => Promise<unknown>)[] = [
  () => import('../api/http/gateway.ts'),
  () => import('../api/metrics/registry.ts'),
  // Loaded last, so that its native library in /proc shows that preloading is complete.
  () => import('bcrypt'),
];

/**
 * Preloads the modules that are otherwise imported on first use (metrics, JSON gateway, bcrypt), because an upgrade may
 * delete their files while the member runs.
 */
export async function preloadLazyModules(): Promise<void> {
  for (const load of lazyModules) {
    await load();
    await sleep(pauseMs, undefined, { ref: false });
  }
}
