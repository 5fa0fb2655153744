// The store's copy of the access history. It connects DIR and portals that can't reach each other.

import { keysWithPrefix } from '#cluster';
import { type AccessHistory, eventSchema } from '../../access/history/events.js';
import { type EncryptedStore, maxTxnOperations, storeCallOptions } from './sealed.js';

const historyPrefix = '/quorate/portal/history/';

/** Records of an earlier key are unreadable, so each key has its own copy. */
const prefixOf = ({ sealId }: EncryptedStore): string => `${historyPrefix}${sealId}/`;

export async function storeEvents(store: EncryptedStore, events: AccessHistory): Promise<void> {
  for (let start = 0; start < events.length; start += maxTxnOperations) {
    const batch = events.slice(start, start + maxTxnOperations);
    await store.client.txn(
      { success: batch.map((event) => store.putting(prefixOf(store) + event.id, event)) },
      storeCallOptions,
    );
  }
}

/** Writes the events that the store lacks. @returns those that only the store has */
export async function exchangeEvents(store: EncryptedStore, known: AccessHistory): Promise<AccessHistory> {
  const prefix = prefixOf(store);
  const { kvs } = await store.client.range({ ...keysWithPrefix(prefix), keysOnly: true }, storeCallOptions);
  const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString().slice(prefix.length)));
  await storeEvents(
    store,
    known.filter(({ id }) => !stored.has(id)),
  );
  for (const { id } of known) stored.delete(id);
  if (stored.size === 0) return [];
  return (await store.list(prefix, eventSchema)).map(({ value }) => value).filter(({ id }) => stored.has(id));
}
