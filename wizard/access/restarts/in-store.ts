// The restarts that are owed for changes without an administrator: end dates, single sign-on and upkeep. They are kept
// in the store, because the portal and the hosts have no DIR.

import { isDeepStrictEqual } from 'node:util';
import { ClusterError, deleteOperation, EtcdClient, keysWithPrefix, type MemberInfo, putOperation } from '#cluster';
import { newOwedRestart, type OwedRestart, owedRestartSchema } from '../../dir/owed-restarts.ts';
import type { TlsCredentials } from '../../members/client/pages.ts';
import { owedRestartsPrefix } from '../../members/client/restart-lock.ts';
import { requestStatus, serves, surveyTimeoutMs } from '../../members/client/survey.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { parseJson } from '../../util/input.ts';
import { readCurrentActivity } from './activity.ts';
import { type MemberObservation, settleEntry } from './settle.ts';

const timeoutMs = 10_000;

export interface StoredRestart {
  readonly entry: OwedRestart;
  readonly key: Uint8Array;
  readonly revision: number;
}

/**
 * Makes a change by which these users lose read access. The entry is written again afterwards, because an observation
 * in between says nothing about later watches. A store that rejects the entry, as a full one does, still gets the
 * change.
 * @param lostAt - When the access should have ended.
 */
export async function oweInStore<Result>(
  client: EtcdClient,
  { users, lostAt, signal }: { readonly users: readonly string[]; readonly lostAt: Date; readonly signal: AbortSignal },
  change: () => Promise<Result>,
): Promise<Result> {
  if (users.length === 0) return change();
  const entry = newOwedRestart({ kind: 'watches', users: [...users] }, lostAt);
  const write = () => client.put(owedRestartsPrefix + entry.id, JSON.stringify(entry), { signal, timeoutMs });
  await write().catch((error: unknown) => (error instanceof ClusterError ? undefined : Promise.reject(error)));
  const result = await change();
  await write();
  return result;
}

export async function readStoredRestarts(client: EtcdClient, signal: AbortSignal): Promise<readonly StoredRestart[]> {
  const range = { ...keysWithPrefix(owedRestartsPrefix), serializable: true };
  const { kvs } = await client.range(range, { signal, timeoutMs: surveyTimeoutMs });
  return kvs.flatMap(({ key, value, modRevision }) => {
    const entry = parseJson(owedRestartSchema, Buffer.from(value).toString());
    return entry?.kind === 'watches' ? { entry, key, revision: modRevision } : [];
  });
}

/** Replaces or deletes an entry, unless it has changed since it was read. */
export async function saveStoredRestart(
  client: EtcdClient,
  { entry, key, revision }: StoredRestart,
  next: OwedRestart | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (isDeepStrictEqual(entry, next)) return;
  const compare = [{ key, result: 'equal', against: { target: 'mod', number: revision } }] as const;
  const write = next === undefined ? deleteOperation(key) : putOperation(key, Buffer.from(JSON.stringify(next)));
  await client.txn({ compare, success: [write] }, { signal, timeoutMs });
}

export interface ListedObservation extends MemberObservation {
  readonly id: MemberInfo['id'];
  readonly endpoint?: string;
  /** Whether it is a voter that has a leader, and has applied all changes. */
  readonly isHealthy: boolean;
  readonly isLeader?: boolean;
}

/** An advertised address such as localhost may lead to another member, so the ID has to match. */
async function observeListed(listed: MemberInfo, tls: TlsCredentials, signal: AbortSignal): Promise<ListedObservation> {
  const { id, name: member, clientUrls } = listed;
  for (const endpoint of clientUrls) {
    await using client = EtcdClient.connect({ endpoints: [endpoint], ...(endpoint.startsWith('https:') && { tls }) });
    const response = await requestStatus(client, endpoint, { signal });
    if (!serves(response) || response.status.header.memberId !== id) continue;
    const { learner, leader } = response.status;
    const activity = await readCurrentActivity(client, endpoint, tls, signal);
    const isHealthy = !learner && activity.hasWatches !== undefined;
    return { id, member, endpoint, isHealthy, isLeader: leader === id, ...activity };
  }
  return { id, member, isHealthy: false };
}

/** A root client's connection, where there is no DIR. */
export interface StoreSite {
  readonly client: EtcdClient;
  readonly tls: TlsCredentials;
  readonly signal: AbortSignal;
}

export const observeListedMembers = async ({ client, tls, signal }: StoreSite): Promise<readonly ListedObservation[]> =>
  mapConcurrent(await client.memberList({ signal, timeoutMs }), (listed) => observeListed(listed, tls, signal));

export interface SettledStore {
  readonly owed: readonly OwedRestart[];
  /** Empty if no restart was owed. */
  readonly members: readonly ListedObservation[];
}

/**
 * Observes the members that the cluster lists, and records the result in the store's entries.
 * @param restarted - A member that the caller has restarted, and the IDs of the entries from before that.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function settleStoredRestarts(
  { client, tls, signal }: StoreSite,
  restarted?: { readonly member: string; readonly ids: readonly string[] },
): Promise<SettledStore> {
  const stored = await readStoredRestarts(client, signal);
  if (stored.length === 0) return { owed: [], members: [] };
  const members = await observeListedMembers({ client, tls, signal });
  // A member without a name has never started.
  const started = members.filter(({ member }) => member !== '');
  const settled = await mapConcurrent(stored, async (each) => {
    const name = restarted?.ids.includes(each.entry.id) ? restarted.member : undefined;
    const observed = started.map((one) => ({ ...one, wasRestarted: one.member === name }));
    const next = settleEntry(each.entry, { members: observed, isComplete: true });
    await saveStoredRestart(client, each, next, signal);
    return next === undefined ? [] : [next];
  });
  return { owed: settled.flat(), members };
}
