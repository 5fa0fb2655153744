// What only DIR knows about credentials, copied to the store for the portal's administration page. It is only
// displayed: no decision about access reads it.

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { deleteOperation } from '#cluster';
import { owedRestartSchema } from '../../dir/owed-restarts.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { type EncryptedStore, maxTxnOperations, storeCallOptions } from './sealed.ts';

const kitsPrefix = '/quorate/portal/dir/kits/';
const unfinishedKey = '/quorate/portal/dir/unfinished';

const kitSchema = z.object({
  validUntil: z.string().optional(),
  revoked: z.boolean().optional(),
  /** Whether the user may have a certificate that the ledger lacks, as in an adopted cluster. */
  mayBeUnrecorded: z.boolean(),
  password: z.boolean(),
});

export type KitRecord = z.infer<typeof kitSchema>;

const unfinishedSchema = z.object({
  owed: z.array(owedRestartSchema).readonly(),
  /** The users with a revoked certificate that some member has not been seen to reject. */
  unconfirmed: z.array(z.string()).readonly(),
});

/** The withdrawals of access that may not have taken full effect. */
export type UnfinishedWithdrawals = z.infer<typeof unfinishedSchema>;

/** Returns the credentials of the users who do not get their certificates from the portal, by name. */
export const readKitRecords = async (store: EncryptedStore): Promise<ReadonlyMap<string, KitRecord>> =>
  new Map((await store.list(kitsPrefix, kitSchema)).map(({ key, value }) => [key.slice(kitsPrefix.length), value]));

export const readUnfinishedWithdrawals = async (store: EncryptedStore): Promise<UnfinishedWithdrawals> =>
  (await store.get(unfinishedKey, unfinishedSchema))?.value ?? { owed: [], unconfirmed: [] };

/** Replaces the report. It writes only the records that differ. */
export async function writeDirReport(
  store: EncryptedStore,
  kits: ReadonlyMap<string, KitRecord>,
  unfinished: UnfinishedWithdrawals,
): Promise<void> {
  if (!isDeepStrictEqual(await readUnfinishedWithdrawals(store), unfinished))
    await store.put(unfinishedKey, unfinished);
  const stored = await readKitRecords(store);
  const operations = [...new Set([...stored.keys(), ...kits.keys()])].flatMap((name) => {
    const kit = kits.get(name);
    if (kit === undefined) return deleteOperation({ key: Buffer.from(kitsPrefix + name) });
    return isDeepStrictEqual(kit, stored.get(name)) ? [] : store.putting(kitsPrefix + name, kit);
  });
  const batches = Map.groupBy(operations, (_, index) => Math.floor(index / maxTxnOperations));
  await mapConcurrent([...batches.values()], (success) => store.client.txn({ success }, storeCallOptions));
}
