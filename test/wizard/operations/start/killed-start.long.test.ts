import { readFileSync } from 'node:fs';
import test from 'ava';
import { findProcessesByEnv } from '../../../../wizard/dir/process-identity.ts';
import { appliedCluster, isAlive } from '../../../support/local-cluster.ts';
import { quorate } from '../../../support/quorate.ts';
import { until } from '../../../support/wait.ts';

const killHook = new URL('../../../lifecycle/kill-hook.ts', import.meta.url).href;
const maxSideEffects = 12;

test('a member is found again if up is killed right after starting it', async (t) => {
  const cluster = await appliedCluster(t);
  const processes = () => findProcessesByEnv('ETCD_DATA_DIR', [cluster.at('data/m1')]);
  // The first side effect at which the kill leaves a process is the one that records its pid.
  for (let killAt = 1; killAt <= maxSideEffects && (await processes()).length === 0; killAt += 1) {
    const environment = { NODE_OPTIONS: `--import ${killHook}`, KILL_AT: String(killAt) };
    t.is((await quorate(['up', '--detach', '--dir', cluster.dir], '', environment)).code, null);
  }
  const [pid = 0] = await processes();
  t.is(cluster.pid('m1'), undefined);

  const up = await cluster.run(['up', '--detach']);
  t.is(up.code, 0, up.stderr);
  // It is restarted, and so gets a pid file.
  t.false(isAlive(pid));
  t.deepEqual(await processes(), [cluster.pid('m1')]);
  t.regex((await cluster.run(['down'])).stderr, /stopped m1/);
  t.deepEqual(await processes(), []);
});

test('up starts a member again that a killed command has asked to stop', async (t) => {
  const cluster = await appliedCluster(t);
  t.like(await cluster.run(['up', '--detach']), { code: 0 });
  const pid = cluster.pid('m1') ?? t.fail();
  // Imitates a slow shutdown: the process keeps running, with SIGTERM pending.
  process.kill(pid, 'SIGSTOP');
  const down = cluster.start(['down']);
  await until('SIGTERM is pending', () => /^ShdPnd:\s+0+4000$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')));
  down.kill('SIGKILL');
  await down.ended;

  const up = await cluster.run(['up', '--detach']);
  t.is(up.code, 0, up.stderr);
  t.false(isAlive(pid));
  t.like(await cluster.run(['status']), { code: 0 });
});
