import { readFile, rm } from 'node:fs/promises';
import test from 'ava';
import { stopMember } from '../../../../wizard/members/runtime/local/member-process.ts';
import { runtimeFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { bothEngines } from '../../../support/engines.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { discardData, succeed } from '../../../support/filled-clusters.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { type Ended, quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const address = async (): Promise<string> => `127.0.0.1:${await freePort()},${await freePort()}`;

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(
    `restored members restart after the membership has changed: ${engine}`,
    async (t) => {
      const cluster = await appliedCluster(t, { engine, keyType: 'ecdsa-p256' });
      const run = (...words: string[]) => succeed(t, cluster.run(words));
      const app = etcdctlAs(cluster, 'app');
      const snapshot = cluster.at('../saved.db');
      const restart = async (): Promise<void> => {
        await run('down');
        t.regex(await run('up', '-d'), /is healthy/);
        t.is(await app('get', '/app/a'), '/app/a\n1\n');
      };
      const restore = async (): Promise<void> => {
        await discardData(t, cluster);
        await run('snapshot', 'restore', snapshot);
        await run('up', '-d');
      };
      await run('up', '-d');
      await app('put', '/app/a', '1');
      await run('snapshot', 'save', snapshot);
      await restore();
      await run('member', 'add', 'm2', await address(), '--yes');
      await restart();
      // The second time, the plan has a member that joined later.
      await restore();
      await run('member', 'remove', 'm2', '--yes');
      await restart();
    },
  );

test('a restored member that has lost its data exits and names the remedy', async (t) => {
  endsBroken(t, 'the data of m1 is gone');
  const cluster = await appliedCluster(t, { count: 2, keyType: 'ecdsa-p256' });
  const run = (...words: string[]) => succeed(t, cluster.run(words));
  const snapshot = cluster.at('../saved.db');
  await run('up', '-d');
  await run('snapshot', 'save', snapshot);
  await discardData(t, cluster);
  await run('snapshot', 'restore', snapshot);
  await run('up', '-d');
  await stopMember(cluster.dir, 'm1');
  await rm(cluster.at('data/m1'), { recursive: true });
  // As systemd starts it, without the checks of `up`.
  const { code, stderr } = await serveFirst(cluster);
  t.is(code, 1);
  t.regex(stderr, /^error: the data of m1 is lost: .*\nhint: .*quorate member replace m1/m);
});

async function serveFirst(cluster: TestCluster): Promise<Ended> {
  const { plan } = parsePlanText(await readFile(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const [settings] = plan.members.map((member) => runtimeFor(plan).layout.settings(member, cluster.dir));
  return quorate(['serve'], '', settings);
}
