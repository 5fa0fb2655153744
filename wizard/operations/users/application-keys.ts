// Finds the prefixes in which an application already has keys.

import { type EtcdClient, keyFromLatin1 } from '#cluster';
import type { EffectivePermissions } from '../../client/permissions.js';
import { prefixEnd } from '../../plan/permissions.js';
import { mapConcurrent } from '../../util/concurrent.js';

/** The most keys to read from each permitted range. A Patroni cluster has about ten keys. */
const maxKeys = 10_000;

/**
 * Matches Patroni's key `NAMESPACE/SCOPE/initialize`, which has no lease and so remains while Patroni is down. With
 * Citus, the group's number follows the scope.
 */
const initializeKey = /^(\/|\/.+\/)[^/]+\/initialize$/;
const citusInitializeKey = /^(\/.+\/)[^/]+\/\d+\/initialize$/;

/**
 * Finds the namespaces of the Patroni clusters that these permissions can read. If a key fits two namespaces, both are
 * returned.
 */
export async function findPatroniNamespaces(
  client: EtcdClient,
  held: EffectivePermissions,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const keys = await mapConcurrent(held.read, async ({ from, to = '\0' }) => {
    const range = { key: keyFromLatin1(from || '\0'), end: keyFromLatin1(to), limit: maxKeys, keysOnly: true };
    const { kvs } = await client.range(range, { signal });
    return kvs.map(({ key }) => Buffer.from(key).toString());
  });
  const namespacesOf = (key: string): readonly string[] =>
    [initializeKey, citusInitializeKey].flatMap((pattern) => pattern.exec(key)?.[1] ?? []);
  return [...new Set(keys.flat().flatMap(namespacesOf))];
}

export async function selectPrefixesWithKeys(
  client: EtcdClient,
  prefixes: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const used = await mapConcurrent(prefixes, async (prefix) => {
    const key = Buffer.from(prefix.replace(/\/?$/, '/'));
    const { kvs } = await client.range({ key, end: prefixEnd(key), limit: 1, keysOnly: true }, { signal });
    return kvs.length > 0 ? [prefix] : [];
  });
  return used.flat();
}
