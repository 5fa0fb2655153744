import type { ExecutionContext } from 'ava';
import { type EtcdClient, keysWithPrefix } from '#cluster';
import { main, quorate } from '../support/quorate.ts';
import { releasedMain } from '../support/released.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

let keys = 0;

/** Five clients at each member put new keys during `change`, without retries. Returns the member of each failed put. */
async function writeDuring(
  t: ExecutionContext,
  cluster: LocalCluster,
  members: readonly string[],
  change: () => Promise<unknown>,
): Promise<string[]> {
  const prefix = `/app/${keys}/`;
  const acknowledged: string[] = [];
  const failedAt: string[] = [];
  let isOver = false;
  const write = async (client: EtcdClient, member: string): Promise<void> => {
    while (!isOver) {
      const key = prefix + keys++;
      await client.put(key, Buffer.alloc(keys % 50 === 0 ? 500_000 : 10)).then(
        () => acknowledged.push(key),
        () => failedAt.push(member),
      );
    }
  };
  const writers = members.flatMap((member) =>
    Array.from({ length: 5 }, () => cluster.as('app', (client) => write(client, member), [member])),
  );
  try {
    await until('puts are acknowledged', () => acknowledged.length > 50);
    await change();
  } finally {
    isOver = true;
    await Promise.all(writers);
  }
  const { kvs } = await cluster.as(
    'app',
    (client) => client.range({ ...keysWithPrefix(prefix), keysOnly: true }),
    members,
  );
  const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
  t.deepEqual(
    acknowledged.filter((key) => !stored.has(key)),
    [],
    'lost',
  );
  t.deepEqual(
    kvs.filter(({ version }) => version > 1),
    [],
    'applied twice',
  );
  return failedAt;
}

async function moveLeader(cluster: LocalCluster, to: string): Promise<void> {
  const members = await cluster.as('root', (client) => client.memberList());
  const id = members.find(({ name }) => name === to)?.id.toString(16);
  const command = `env -u ETCDCTL_ENDPOINTS etcdctl --endpoints=$ETCDCTL_ENDPOINTS move-leader ${id}`;
  // On a busy machine, the successor may not catch up before the leader gives up.
  await until(`${to} leads`, async () => (await cluster.shell('root', command)).code === 0);
}

requires('etcdctl').serial(
  'from the last release to this version and back, no write is applied twice, and none fails between upgraded members',
  async (t) => {
    const previous = await releasedMain();
    const cluster = await LocalCluster.start('included', 3, previous);
    t.teardown(() => cluster.stop());
    const upgraded = new Set<string>();

    async function checkHandover(members: readonly string[], change: () => Promise<unknown>): Promise<void> {
      const leader = await cluster.leader();
      const failedAt = await writeDuring(t, cluster, members, change);
      t.log(`upgraded: ${[...upgraded]}; from ${leader}: ${failedAt.length} puts failed`);
      if (upgraded.has(leader))
        t.deepEqual(
          failedAt.filter((member) => upgraded.has(member)),
          [],
        );
    }

    for (const [member, program] of [
      ['m1', main],
      ['m2', main],
      ['m3', main],
      ['m1', main],
      ['m2', previous],
    ] as const) {
      await moveLeader(cluster, member);
      const others = cluster.members.filter((name) => name !== member);
      await checkHandover(others, () => cluster.kill([member], 'SIGTERM'));
      t.like(await quorate(['up', '--detach', '--dir', cluster.dir], '', {}, program), { code: 0 });
      if (program === main) upgraded.add(member);
      else upgraded.delete(member);
      for (const to of [member, ...others.slice(1)])
        await checkHandover(cluster.members, () => moveLeader(cluster, to));
    }
  },
);
