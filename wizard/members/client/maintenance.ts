// Frees space in a running cluster.

import { ClusterError, type EtcdClient, revision } from '#cluster';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { again, poll } from '../../util/poll.ts';
import { type EndpointStatus, isLeader, respondingMembers, serves } from './survey.ts';

/** A member copies its whole store: etcd needs about 10 s per GB on a slow disk. */
const timeoutMs = 600_000;
const healthyWithinMs = 15_000;
const pollMs = 200;

export const currentRevision = async (client: EtcdClient, signal: AbortSignal): Promise<number> =>
  (await client.range({ key: Uint8Array.of(0) }, { signal })).header.revision;

/**
 * Compacts the history up to a revision.
 * @returns false if it was already compacted
 * @throws {@link ClusterError} `future-revision`
 */
export async function compactTo(client: EtcdClient, at: number, signal: AbortSignal): Promise<boolean> {
  try {
    await client.compact(revision(at), { physical: true, signal, timeoutMs });
    return true;
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'compacted') return false;
    throw error;
  }
}

async function waitForAll(client: EtcdClient, signal: AbortSignal): Promise<void> {
  await poll({ intervalMs: pollMs, timeoutMs: healthyWithinMs, signal }, async (isLate) => {
    const serving = (await respondingMembers(client, signal)).filter(serves);
    const missing = client.endpoints.filter((each) => !serving.some(({ endpoint }) => endpoint === each));
    if (missing.length === 0) return undefined;
    if (isLate()) {
      const what = `a member does not serve while it is defragmented, so all have to be healthy; these are not: ${missing.join(', ')}`;
      throw new WizardError('unhealthy', what, { hint: `${command('status')} shows why` });
    }
    return again;
  });
}

/**
 * Defragments one member at a time, the leader last, while all of the client's endpoints are healthy.
 * @throws {@link WizardError} `unhealthy`
 * @throws {@link ClusterError}
 */
export async function* defragmentSequentially(
  client: EtcdClient,
  members: readonly EndpointStatus[],
  signal: AbortSignal,
): AsyncGenerator<{ readonly endpoint: string; readonly freedBytes: number }> {
  for (const { endpoint, status } of members.toSorted((a, b) => Number(isLeader(a)) - Number(isLeader(b)))) {
    await waitForAll(client, signal);
    await client.defragment(endpoint, { signal, timeoutMs });
    yield { endpoint, freedBytes: Math.max(0, status.dbSize - (await client.status(endpoint, { signal })).dbSize) };
  }
}

export const alarmTexts = {
  NOSPACE: 'the store is full, and rejects writes',
  CORRUPT: 'members have different data',
} as const;

/** The kinds of the alarms that these members report, each once. */
export const alarmKinds = (
  members: readonly Pick<EndpointStatus, 'status'>[],
): readonly (keyof typeof alarmTexts)[] => [
  ...new Set(members.flatMap(({ status }) => status.alarms.map(({ kind }) => kind))),
];
