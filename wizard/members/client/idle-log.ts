// After etcd has received a Raft snapshot, it counts that snapshot as unapplied until the next log entry, and may
// reject all proposals with "too many requests". Since 3.6, this includes the proposal with which a starting member
// announces itself. On an idle cluster, that member would never serve clients.

import { setTimeout as delay } from 'node:timers/promises';
import type { DirState } from '../../dir/dir-state.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { withRootClient } from './client.ts';
import { responseTimeoutMs } from './health.ts';

const intervalMs = 1_000;

/** etcd passes a request for the auth status through its log. It changes neither a key nor the revision. */
async function appendEntries(plan: Plan, dirState: DirState, member: Member, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await delay(intervalMs, undefined, { signal });
      await withRootClient({ ...plan, members: [member] }, dirState, (client) =>
        client.auth.status({ signal, timeoutMs: responseTimeoutMs }),
      );
    } catch {
      // This member may be down or starting. One voter that responds is enough.
    }
  }
}

/**
 * Keeps adding entries to etcd's log while members start.
 * @param wait - waits for those members, with a time limit
 */
export async function withAdvancingLog<Result>(
  plan: Plan,
  dirState: DirState,
  wait: () => Promise<Result>,
): Promise<Result> {
  if (plan.cluster.engine !== 'etcd') return wait();
  const ended = new AbortController();
  const appending = plan.members.map((member) => appendEntries(plan, dirState, member, ended.signal));
  try {
    return await wait();
  } finally {
    ended.abort();
    await Promise.all(appending);
  }
}
