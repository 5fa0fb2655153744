import { startForbiddenWriter } from '../../../support/first-answers.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { runOk } from '../../portal/kits.ts';

const killHook = new URL('../../../lifecycle/kill-hook.ts', import.meta.url).href;
const maxWrites = 8;

requires('etcd').test('a member that a killed restart has left stopped starts without ended access', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'role', 'grant', 'writer', '--write', '/pay/');
  for (let write = 1; write <= maxWrites && cluster.pid('m1') !== undefined; write += 1) {
    const environment = { NODE_OPTIONS: `--import ${killHook}`, KILL_AT_WRITE: String(write) };
    t.is((await quorate(['restart', '--yes', '--dir', cluster.dir], '', environment)).code, null);
  }
  t.is(cluster.pid('m1'), undefined);

  const firstAnswers = await startForbiddenWriter(t, cluster.dir, [
    `https://127.0.0.1:${cluster.members[0]?.clientPort}`,
  ]);
  t.regex((await cluster.run(['role', 'revoke', 'writer', '--write', '/pay/'])).stderr, /the change is saved/);
  const { stderr } = await cluster.run(['cert', 'rotate-ca', '--yes']);
  t.not(cluster.pid('m1'), undefined, stderr);
  t.deepEqual(await firstAnswers(), ['denied']);
});
