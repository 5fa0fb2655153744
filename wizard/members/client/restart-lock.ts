// The lock in the store that keeps the hosts' jobs and a command from restarting two members of etcd at once. Its value
// is the name of the member whose job holds it, or `commandHolder`. These keys have no leading slash, so that a user with
// access to `/` can't change them.

import { ClusterError, deleteOperation, type EtcdClient, keysWithPrefix, putOperation } from '#cluster';
import { again, poll } from '../../util/poll.ts';

export const owedRestartsPrefix = 'quorate/owed-restarts/';
const lockKey = Buffer.from('quorate/restart-lock');
/** It is no valid name of a member. */
export const commandHolder = '(command)';

const timeoutMs = 10_000;
const pollMs = 500;
/** A job restarts its member within this time, unless it was killed. */
const jobTimeoutMs = 150_000;

export interface RestartLock {
  readonly holder: string;
  readonly revision: number;
}

export async function readRestartLock(client: EtcdClient, signal: AbortSignal): Promise<RestartLock | undefined> {
  const found = await client.get(lockKey, { signal, timeoutMs });
  return found && { holder: Buffer.from(found.value).toString(), revision: found.modRevision };
}

/**
 * Takes or releases the lock, unless it has changed since `present` was read.
 * @returns The lock as taken. Undefined if it was released, or has changed.
 */
export async function replaceRestartLock(
  client: EtcdClient,
  present: RestartLock | undefined,
  holder: string | undefined,
  signal: AbortSignal,
): Promise<RestartLock | undefined> {
  const compare = [
    { key: lockKey, result: 'equal', against: { target: 'mod', number: present?.revision ?? 0 } },
  ] as const;
  const write = holder === undefined ? deleteOperation(lockKey) : putOperation(lockKey, Buffer.from(holder));
  const { succeeded, header } = await client.txn({ compare, success: [write] }, { signal, timeoutMs });
  return succeeded && holder !== undefined ? { holder, revision: header.revision } : undefined;
}

/** A store that does not respond or takes no writes keeps the jobs from restarting members too. */
function unlessStoreFails(error: unknown): undefined {
  if (error instanceof ClusterError && error.code !== 'cancelled') return undefined;
  throw error;
}

/**
 * Takes or renews the lock before a command restarts a member. Jobs restart members only while restarts are owed, so
 * the store is not written otherwise.
 */
export function lockForCommand(client: EtcdClient, signal: AbortSignal): Promise<RestartLock | undefined> {
  return poll({ intervalMs: pollMs, timeoutMs: jobTimeoutMs, signal }, async (isLate) => {
    const lock = await readRestartLock(client, signal);
    const owed = await client.range({ ...keysWithPrefix(owedRestartsPrefix), limit: 1 }, { signal, timeoutMs });
    if (lock === undefined && owed.kvs.length === 0) return undefined;
    const isFree = lock === undefined || lock.holder === commandHolder || isLate();
    const taken = isFree ? await replaceRestartLock(client, lock, commandHolder, signal) : undefined;
    return taken ?? again;
  }).catch(unlessStoreFails);
}

/** It takes no signal, because it also has to run after Ctrl-C. */
export const unlockForCommand = (client: EtcdClient, lock: RestartLock): Promise<unknown> =>
  replaceRestartLock(client, lock, undefined, new AbortController().signal).catch(unlessStoreFails);
