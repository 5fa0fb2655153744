import { setTimeout as delay } from 'node:timers/promises';
import { pathExists } from '#pki';
import { readMemberPid, restartRecord } from '../../../dir/pid-files.ts';

const pollMs = 500;
/** A restart that has not started its member after this time was interrupted. */
const restartTimeoutMs = 60_000;

/** Waits while any of these members runs or is being restarted, as at an end date. It also returns when aborted. */
export async function untilStoppedForGood(dir: string, names: readonly string[], signal: AbortSignal): Promise<void> {
  let lastSeen = performance.now();
  while (!signal.aborted) {
    // The record is read first, because it is deleted only once the member runs.
    const isRestarting = await pathExists(restartRecord(dir));
    const pids = await Promise.all(names.map((name) => readMemberPid(dir, name)));
    if (pids.some((pid) => pid !== undefined)) lastSeen = performance.now();
    else if (!isRestarting || performance.now() - lastSeen > restartTimeoutMs) return;
    await delay(pollMs, undefined, { signal }).catch(() => {});
  }
}
