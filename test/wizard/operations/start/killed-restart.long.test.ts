import type { ExecutionContext } from 'ava';
import { startForbiddenWriter } from '../../../support/first-answers.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { runOk } from '../../portal/kits.ts';

const killHook = new URL('../../../lifecycle/kill-hook.ts', import.meta.url).href;
const maxWrites = 8;

/** The only member of an etcd, which a killed restart has left stopped. Its user app may write /pay/ for a day. */
async function stoppedByKilledRestart(t: ExecutionContext): Promise<TestCluster> {
  const cluster = await appliedCluster(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'user', 'grant', 'app', '--write', '/pay/', '--until', '24h');
  for (let write = 1; write <= maxWrites && cluster.pid('m1') !== undefined; write += 1) {
    const environment = { NODE_OPTIONS: `--import ${killHook}`, KILL_AT_WRITE: String(write) };
    t.is((await quorate(['restart', '--yes', '--dir', cluster.dir], '', environment)).code, null);
  }
  t.is(cluster.pid('m1'), undefined);
  return cluster;
}

requires('etcd').test('the next command finishes a killed restart, without the access that has ended', async (t) => {
  const cluster = await stoppedByKilledRestart(t);
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const firstAnswers = await startForbiddenWriter(t, cluster.dir, [endpoint]);
  const { stderr } = await runHere(['role', 'add', 'shop', '--read', '/shop/', '--dir', cluster.dir], 2);
  t.not(cluster.pid('m1'), undefined, stderr);
  t.deepEqual(await firstAnswers(), ['denied']);
});

requires('etcd').test('after down, no command finishes a killed restart', async (t) => {
  const cluster = await stoppedByKilledRestart(t);
  await runOk(t, cluster, 'down');
  await cluster.run(['role', 'add', 'shop', '--read', '/shop/']);
  t.is(cluster.pid('m1'), undefined);
});
