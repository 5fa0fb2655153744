import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { seededRandom } from '../support/seeded-random.js';
import { sized, testSeed } from '../support/size.js';
import { checkCopies } from './copies.js';
import { LocalCluster } from './local-cluster.js';
import { Writers } from './writers.js';

// Real processes under load, with what can happen to machines in an order that a seed decides.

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

async function round(t: ExecutionContext, seed: number): Promise<void> {
  const random = seededRandom(seed);
  const anyOf = <One>(all: readonly One[]): One => all[Math.floor(random() * all.length)] as One;
  const cluster = await LocalCluster.start('included', 3);
  const writers = new Writers(cluster, '/app/', 6);
  try {
    await writers.progress(50);
    for (let step = 0; step < 5; step += 1) {
      const [name, strike] = anyOf(Object.entries(hazards));
      const member = anyOf(cluster.members);
      t.log(`round ${seed}: ${member} ${name}`);
      await strike(t, cluster, member);
      await writers.progress(50);
    }
    await writers.stop();
    await checkCopies(t, cluster, '/app/', writers.acknowledged);
  } finally {
    await writers.stop();
    await cluster.stop();
  }
}

test('members are killed, stopped and lose their disks under load: nothing that was acknowledged is lost', async (t) => {
  for (let seed = testSeed; seed < testSeed + rounds; seed += 1) await round(t, seed);
});
