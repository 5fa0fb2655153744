// The store's copy of the access history. DIR and portals that can't reach each other exchange events through it.

import { keysWithPrefix } from '#cluster';
import { type AccessHistory, eventSchema } from '../history/events.ts';
import { type EncryptedStore, maxTxnOperations, storeCallOptions } from './sealed.ts';

export const historyPrefix = '/quorate/portal/history/';

/** Each encryption key has its own copy of the history, because events encrypted with an earlier key are unreadable. */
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

async function storedIds(store: EncryptedStore): Promise<ReadonlySet<string>> {
  const prefix = prefixOf(store);
  const { kvs } = await store.client.range({ ...keysWithPrefix(prefix), keysOnly: true }, storeCallOptions);
  return new Set(kvs.map(({ key }) => Buffer.from(key).toString().slice(prefix.length)));
}

async function readUnknown(
  store: EncryptedStore,
  stored: ReadonlySet<string>,
  known: AccessHistory,
): Promise<AccessHistory> {
  const unknown = new Set(stored);
  for (const { id } of known) unknown.delete(id);
  if (unknown.size === 0) return [];
  return (await store.list(prefixOf(store), eventSchema)).map(({ value }) => value).filter(({ id }) => unknown.has(id));
}

export const eventsOnlyInStore = async (store: EncryptedStore, known: AccessHistory): Promise<AccessHistory> =>
  readUnknown(store, await storedIds(store), known);

/**
 * Writes the events that the store lacks.
 * @returns The events that the store has and `known` lacks.
 */
export async function exchangeEvents(store: EncryptedStore, known: AccessHistory): Promise<AccessHistory> {
  const stored = await storedIds(store);
  await storeEvents(
    store,
    known.filter(({ id }) => !stored.has(id)),
  );
  return readUnknown(store, stored, known);
}
