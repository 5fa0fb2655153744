// Finds the prefixes in which an application already has keys.

import type { EtcdClient } from '#cluster';
import { readKeys, readKeysInRanges } from '../../members/client/key-names.ts';
import type { EffectivePermissions } from '../../members/client/permissions.ts';
import type { ApplicationName } from '../../plan/applications.ts';
import { prefixEnd } from '../../plan/permissions.ts';
import { mapConcurrent } from '../../util/concurrent.ts';

/**
 * Matches Patroni's key `NAMESPACE/SCOPE/initialize`, which has no lease and so remains while Patroni is down. With
 * Citus, the group's number follows the scope.
 */
const initializeKey = /^(\/|\/.+\/)[^/]+\/initialize$/;
const citusInitializeKey = /^(\/.+\/)[^/]+\/\d+\/initialize$/;

/** The keys that show where an application has its data. The first group of each pattern is the prefix. */
const typicalKeys: Readonly<Record<ApplicationName, readonly RegExp[]>> = {
  patroni: [initializeKey, citusInitializeKey],
  // Every API server registers its APIs, and these keys sort before nearly all others.
  kubernetes: [/^(\/|\/.+\/)apiregistration\.k8s\.io\/apiservices\//],
  traefik: [/^([^/].*?)\/(?:http|tcp|udp)\/(?:routers|services|middlewares)\//],
  coredns: [],
  http: [],
};

/** If a key fits two prefixes, both are returned. */
function prefixesOf(application: ApplicationName, keys: readonly string[]): readonly string[] {
  const found = keys.flatMap((key) => typicalKeys[application].flatMap((pattern) => pattern.exec(key)?.[1] ?? []));
  return [...new Set(found)];
}

/** Finds the namespaces of the Patroni clusters that these permissions can read. */
export async function findPatroniNamespaces(
  client: EtcdClient,
  held: EffectivePermissions,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return prefixesOf('patroni', await readKeysInRanges(client, held.read, signal));
}

interface Folder {
  /** The first segment of its keys, such as `/db/` or `traefik/`. */
  readonly prefix: Buffer;
  readonly firstValue: Buffer;
}

const maxFolders = 200;

/** Lists the top-level folders with one request each, so that a large one does not hide those after it. */
async function listFolders(client: EtcdClient, signal: AbortSignal): Promise<readonly Folder[]> {
  const folders: Folder[] = [];
  const noEnd = Buffer.from([0]);
  let next: Uint8Array = noEnd;
  for (let count = 0; count < maxFolders; count++) {
    const [first] = (await client.range({ key: next, end: noEnd, limit: 1 }, { signal })).kvs;
    if (first === undefined) break;
    const key = Buffer.from(first.key);
    const slash = key.indexOf('/', 1);
    const prefix = key.subarray(0, slash + 1);
    if (slash !== -1) folders.push({ prefix, firstValue: Buffer.from(first.value) });
    next = slash === -1 ? Buffer.concat([key, noEnd]) : prefixEnd(prefix);
  }
  return folders;
}

/** The keys of CoreDNS are domain names, so only a value shows that they are its records. */
const holdsDnsRecords = ({ prefix, firstValue }: Folder): boolean =>
  prefix.indexOf('/') === 0 && /^\s*\{(?:.*,)?\s*"(?:host|text)"\s*:/s.test(firstValue.toString());

/** Finds an application's prefixes in the whole store. It reads at most `maxKeys` keys of each top-level folder. */
export async function findPrefixesAnywhere(
  client: EtcdClient,
  application: ApplicationName,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const folders = await listFolders(client, signal);
  if (application === 'coredns') return folders.filter(holdsDnsRecords).map(({ prefix }) => prefix.toString());
  const found = await mapConcurrent(folders, async ({ prefix }) =>
    prefixesOf(application, await readKeys(client, prefix, prefixEnd(prefix), signal)),
  );
  return [...new Set(found.flat())];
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
