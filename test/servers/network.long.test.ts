import { setTimeout as pause } from 'node:timers/promises';
import { execute } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { adminOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

onServers.test('a deploy ends when a host gets unreachable, and names it; the next one goes on', async (t) => {
  const booted = await bootServers(t, 3);
  const { quorate, runOk } = await adminOf(t, booted, 'included');
  const link = (state: 'up' | 'down') => execute(...booted.admin('ip', 'link', 'set', 'vb-h2', state));
  const isReachable = (): Promise<boolean> =>
    execute(...booted.admin('bash', '-c', `: < /dev/tcp/${booted.servers[1]?.address}/22`)).then(
      () => true,
      () => false,
    );
  // An ARP lookup that began during the cut can still fail, and with it each connection that waits for it.
  const reconnect = async (): Promise<void> => {
    await link('up');
    await until('h2 is reachable', isReachable);
  };
  const cutAfter = async (moment: () => Promise<unknown>, ...words: readonly string[]): Promise<void> => {
    const deploy = quorate('deploy', '--yes', ...words);
    await moment();
    await link('down');
    const { code, stderr } = await deploy;
    t.is(code, 1, stderr);
    t.regex(stderr, /^error: .*\bm2\b/m);
  };
  // While it looks, and while it copies.
  for (const ms of [500, 2000]) {
    await cutAfter(() => pause(ms));
    await reconnect();
  }
  await runOk('deploy', '--yes');
  // While members restart. The others serve.
  const readRuns = () =>
    Promise.all(booted.servers.map((server) => server.run('systemctl show -p InvocationID quorate')));
  for (const count of [1, 2]) {
    const before = await readRuns();
    const haveRestarted = async () => (await readRuns()).filter((run) => !before.includes(run)).length >= count;
    await cutAfter(() => until(`${count} of the members have restarted`, haveRestarted, 180_000), '--restart');
    t.is((await quorate('kv', 'put', '/app/x', `${count}`)).code, 0);
    await reconnect();
    await runOk('deploy', '--yes');
  }
  t.is((await quorate('status')).code, 0);
});
