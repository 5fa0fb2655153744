// Reads the names of keys, without their values.

import { type EtcdClient, keyFromLatin1 } from '#cluster';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { EffectivePermissions } from './permissions.ts';

/** The most keys to read from each permitted range. A Patroni cluster has about ten keys. */
const maxKeys = 10_000;

export async function readKeys(
  client: EtcdClient,
  key: Uint8Array,
  end: Uint8Array,
  signal: AbortSignal,
): Promise<string[]> {
  const { kvs } = await client.range({ key, end, limit: maxKeys, keysOnly: true }, { signal });
  return kvs.map((each) => Buffer.from(each.key).toString());
}

/** Reads the first keys of each range. */
export async function readKeysInRanges(
  client: EtcdClient,
  ranges: EffectivePermissions['read'],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = await mapConcurrent(ranges, ({ from, to = '\0' }) =>
    readKeys(client, keyFromLatin1(from || '\0'), keyFromLatin1(to), signal),
  );
  return keys.flat();
}
