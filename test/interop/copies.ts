import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { keysWithPrefix } from '#cluster';
import type { LocalCluster } from './local-cluster.ts';

export interface Copy {
  readonly revision: number;
  /** Key, value, create revision, mod revision and version, in order of the keys. */
  readonly rows: readonly string[];
}

/** What this member has, by its own view. */
export async function copyOf(cluster: LocalCluster, member: string, prefix: string): Promise<Copy> {
  const everything = { ...keysWithPrefix(prefix), serializable: true };
  const { kvs, header } = await cluster.as('root', (client) => client.range(everything), [member]);
  const rows = kvs.map(({ key, value, createRevision, modRevision, version }) =>
    [Buffer.from(key), Buffer.from(value), createRevision, modRevision, version].join(' '),
  );
  return { revision: header.revision, rows };
}

/** All members have the same, and that is every acknowledged key; each key's value is the key. */
export async function checkCopies(
  t: ExecutionContext,
  cluster: LocalCluster,
  prefix: string,
  acknowledged: ReadonlySet<string>,
): Promise<void> {
  const deadline = Date.now() + 30_000;
  let copies: readonly Copy[];
  do {
    await delay(20);
    copies = await Promise.all(cluster.members.map((member) => copyOf(cluster, member, prefix)));
  } while (new Set(copies.map(({ revision }) => revision)).size > 1 && Date.now() < deadline);
  const [first] = copies;
  for (const copy of copies) t.deepEqual(copy, first);
  const present = new Set((first?.rows ?? []).map((row) => row.split(' ')[0] ?? ''));
  t.deepEqual(
    [...acknowledged].filter((key) => !present.has(key)),
    [],
    'acknowledged, but not there',
  );
  t.true((first?.rows ?? []).every((row) => row.split(' ')[0] === row.split(' ')[1]));
}
