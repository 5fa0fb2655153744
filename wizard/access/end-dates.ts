// Publishes the grants that have an end date, so that upkeep on the members' hosts can enforce them without the plan or
// the history. Each host has its own copy in the store. The copies are encrypted, so that a user who may write every
// key can't get other users' roles revoked.

import { createPrivateKey, hkdfSync } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type EtcdClient, keysWithPrefix } from '#cluster';
import { readTextIfPresent } from '#pki';
import { memberFolder, upkeepFiles } from '../dir/layout.js';
import { hasHostUpkeep } from '../plan/plan.js';
import type { Workspace } from '../workspace.js';
import { hasEnded } from './desired/user.js';
import { type AccessHistory, eventSchema } from './history/events.js';
import { type HistorySummary, summarizeHistory } from './history/log.js';
import { EncryptedStore, storeCallOptions } from './records/sealed.js';
import { type AccessStep, flattenPhases } from './steps.js';
import { syncAccess } from './sync.js';

const prefix = '/quorate/access/end-dates/';
/** The store key of the record in which the portal finds the hosts' encryption keys. */
const hostKeysRecord = '/quorate/portal/host-keys';
/** Only this many grants are published, those that end first. That stays well below the size limit of a request. */
const maxGrants = 4_000;

const eventsSchema = z.array(eventSchema);
const keysSchema = z.array(z.base64());

/**
 * Derives the key that encrypts one host's copy of the end dates.
 * @param privateKey - The private key of upkeep on that host, in PEM.
 */
const deriveHostKey = (privateKey: string): Buffer =>
  Buffer.from(
    hkdfSync('sha256', createPrivateKey(privateKey).export({ type: 'pkcs8', format: 'der' }), '', 'end dates', 32),
  );

/** Returns the current grants that have an end date, as `granted` events, starting with the first to end. */
export const endDatesIn = ({ users }: HistorySummary): AccessHistory =>
  [...users.values()]
    .flatMap(({ open }) => open.flatMap(({ until, ...grant }) => (until === undefined ? [] : { ...grant, until })))
    .sort((a, b) => a.until.localeCompare(b.until))
    .slice(0, maxGrants)
    .map(({ user, role, from, until }, index) => ({
      id: `${index}`,
      at: from,
      kind: 'granted',
      user,
      role,
      until,
      by: '',
    }));

async function publish(client: EtcdClient, keys: readonly string[], log: HistorySummary): Promise<void> {
  const events = endDatesIn(log);
  const { kvs } = await client.range({ ...keysWithPrefix(prefix), keysOnly: true }, storeCallOptions);
  const obsolete = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
  for (const key of events.length === 0 ? [] : keys) {
    const store = new EncryptedStore(client, Buffer.from(key, 'base64'));
    const path = prefix + store.sealId;
    obsolete.delete(path);
    if (!isDeepStrictEqual((await store.get(path, eventsSchema))?.value, events)) await store.put(path, events);
  }
  for (const path of obsolete) await client.delete(path, storeCallOptions);
}

/**
 * Publishes the end dates for each host, and shares the hosts' keys with the portal, if there is one. Does nothing
 * unless the plan has `upkeep.onHosts`.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function publishEndDatesFromDir(
  { client, store: portal }: { readonly client: EtcdClient; readonly store: EncryptedStore | undefined },
  { plan, dir }: Workspace,
  log: HistorySummary,
): Promise<void> {
  if (!hasHostUpkeep(plan)) return;
  const files = await Promise.all(
    plan.members.map(({ name }) => readTextIfPresent(join(dir, memberFolder(name), upkeepFiles.key))),
  );
  const keys = files.flatMap((pem) => (pem === undefined ? [] : deriveHostKey(pem).toString('base64')));
  if (portal !== undefined && !isDeepStrictEqual((await portal.get(hostKeysRecord, keysSchema))?.value, keys))
    await portal.put(hostKeysRecord, keys);
  await publish(client, keys, log);
}

/**
 * Publishes the end dates for each host, with the keys that DIR has shared. Does nothing if DIR has shared none.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function publishEndDatesFromPortal(store: EncryptedStore, log: HistorySummary): Promise<void> {
  const keys = await store.get(hostKeysRecord, keysSchema);
  if (keys !== undefined) await publish(store.client, keys.value, log);
}

/**
 * Runs on a host, and revokes the roles whose end date has passed. DIR or the portal adds that to the history later.
 * @returns The steps that were taken.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function enforceEndDates(
  client: EtcdClient,
  privateKey: string,
  now: Date,
  signal: AbortSignal,
): Promise<readonly AccessStep[]> {
  const store = new EncryptedStore(client, deriveHostKey(privateKey));
  const events = (await store.get(prefix + store.sealId, eventsSchema))?.value ?? [];
  const users = [...new Set(events.flatMap(({ user, until }) => (hasEnded({ until }, now) ? user : [])))];
  if (users.length === 0) return [];
  const known = { plan: undefined, log: summarizeHistory(events), isLogCurrent: false, removals: new Map() };
  const site = { client, store: undefined, now, signal, read: async () => known, record: async () => events };
  const { update } = await syncAccess(site, { level: 'decisions', users });
  return flattenPhases(update.phases);
}
