// The store's copy of the access history. It connects DIR and portals that can't reach each other.

import { keysWithPrefix } from '#cluster';
import { eventShape, type History } from '../../access/history/events.js';
import { maxOperations, type SealedClient, timeout } from './sealed.js';

const historyPrefix = '/quorate/portal/history/';

/** Records of an earlier key are unreadable, so each key has its own copy. */
const prefixOf = ({ sealId }: SealedClient): string => `${historyPrefix}${sealId}/`;

export async function storeEvents(store: SealedClient, events: History): Promise<void> {
  for (let start = 0; start < events.length; start += maxOperations) {
    const batch = events.slice(start, start + maxOperations);
    await store.client.txn(
      { success: batch.map((event) => store.putting(prefixOf(store) + event.id, event)) },
      timeout,
    );
  }
}

/** Writes the events that the store lacks. @returns those that only the store has */
export async function exchangeEvents(store: SealedClient, known: History): Promise<History> {
  const prefix = prefixOf(store);
  const { kvs } = await store.client.range({ ...keysWithPrefix(prefix), keysOnly: true }, timeout);
  const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString().slice(prefix.length)));
  await storeEvents(
    store,
    known.filter(({ id }) => !stored.has(id)),
  );
  for (const { id } of known) stored.delete(id);
  if (stored.size === 0) return [];
  return (await store.list(prefix, eventShape)).map(({ value }) => value).filter(({ id }) => stored.has(id));
}
