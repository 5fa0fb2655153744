import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import type { EtcdClient } from '#cluster';
import { seededRandom } from '../support/seeded-random.ts';
import { sized, testSeed } from '../support/size.ts';
import { checkCopies } from './copies.ts';
import { LocalCluster } from './local-cluster.ts';
import { Writers } from './writers.ts';

// Real processes under load, with what can happen to machines at members and moments that a seed decides.

const rounds = sized(1, 10);

async function up(t: ExecutionContext, cluster: LocalCluster): Promise<void> {
  const { code, stderr } = await cluster.quorate('up', '--detach');
  t.is(code, 0, stderr);
}

/** What can happen to one member, and how it is mended. */
const hazards: Readonly<Record<string, (t: ExecutionContext, cluster: LocalCluster, member: string) => Promise<void>>> =
  {
    async killed(t, cluster, member) {
      await cluster.kill([member]);
      await delay(300);
      await up(t, cluster);
    },
    async stopped(t, cluster, member) {
      await cluster.kill([member], 'SIGTERM');
      await up(t, cluster);
    },
    async 'all killed'(t, cluster) {
      await cluster.kill(cluster.members);
      await up(t, cluster);
    },
    async 'disk lost'(t, cluster, member) {
      await cluster.kill([member]);
      rmSync(join(cluster.dir, 'data', member), { recursive: true });
      const { code, stderr } = await cluster.quorate('member', 'replace', member, '--yes');
      t.is(code, 0, stderr);
    },
  };

const megabyte = 1_000_000;

/** More than a window between members. Three such bursts make snapshots come from the data file itself. */
async function putLargeValues(
  cluster: LocalCluster,
  member: string,
  acknowledged: Set<string>,
  batch: string,
): Promise<readonly string[]> {
  const keys = Array.from({ length: 12 }, (_, n) => `/large/${batch}/${n}`);
  const put = async (client: EtcdClient, key: string): Promise<void> => {
    // On a busy machine, the uploads alone can take longer than the client's usual deadline.
    await client.put(key, Buffer.alloc(megabyte, key), { timeoutMs: 30_000 });
    acknowledged.add(key);
  };
  const results = await cluster.as('root', (client) => Promise.allSettled(keys.map((key) => put(client, key))), [
    member,
  ]);
  return results.flatMap((result) => (result.status === 'rejected' ? String(result.reason) : []));
}

async function checkLargeValues(t: ExecutionContext, client: EtcdClient, keys: ReadonlySet<string>): Promise<void> {
  for (const key of keys) {
    const found = await client.get(key);
    t.true(found?.version === 1 && Buffer.alloc(megabyte, key).equals(found.value), key);
  }
}

async function round(t: ExecutionContext, seed: number): Promise<void> {
  const random = seededRandom(seed);
  const anyOf = <One>(all: readonly One[]): One => all[Math.floor(random() * all.length)] as One;
  const cluster = await LocalCluster.start('included', 3);
  const writers = new Writers(cluster, '/app/', 6);
  const large = new Set<string>();
  try {
    for (const member of cluster.members) t.deepEqual(await putLargeValues(cluster, member, large, member), []);
    await writers.progress(50);
    const all = Object.entries(hazards);
    for (const [step, [name, strike]] of [anyOf(all), ...all, anyOf(all)].entries()) {
      const member = anyOf(cluster.members);
      t.log(`round ${seed}: ${member} ${name}`);
      const burst = putLargeValues(cluster, anyOf(cluster.members), large, String(step));
      await delay(200 * random());
      await strike(t, cluster, member);
      await burst;
      await writers.progress(50);
    }
    await writers.stop();
    await checkCopies(t, cluster, '/app/', writers.acknowledged);
    for (const member of cluster.members)
      await cluster.as('root', (client) => checkLargeValues(t, client, large), [member]);
  } finally {
    await writers.stop();
    await cluster.stop();
  }
}

test('members are killed, stopped and lose their disks under load: nothing that was acknowledged is lost', async (t) => {
  for (let seed = testSeed; seed < testSeed + rounds; seed += 1) await round(t, seed);
});
