import { spawn } from 'node:child_process';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { adminOf, programOf } from './quorate.ts';
import { onServers } from './servers.ts';
import { underLoad } from './under-load.ts';

onServers.test('the hosts of etcd close the watches of an ended grant, one member at a time', async (t) => {
  const booted = await bootInstalledServers(t, 3);
  const { servers, admin } = booted;
  const { dir, runOk } = await adminOf(t, booted, 'etcd');
  await appendFile(join(dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  await runOk('deploy', '--yes', ...programOf('etcd'));
  await runOk('user', 'add', 'tom', '--role', 'writer');

  const kit = join(dir, 'users/tom');
  const tls = [`--cacert=${kit}/ca.crt`, `--cert=${kit}/tom.crt`, `--key=${kit}/tom.key`];
  const watches = servers.map(({ address }) => {
    const line = admin(
      'etcdctl',
      ...tls,
      `--endpoints=https://${address}:2379`,
      '--dial-timeout=30s',
      'watch',
      '/app/watched',
    );
    const child = spawn(...line, { stdio: ['ignore', 'pipe', 'ignore'] });
    t.teardown(() => void child.kill('SIGKILL'));
    const watch = { events: '' };
    child.stdout.on('data', (chunk) => {
      watch.events += chunk;
    });
    return watch;
  });
  await until('three watches', async () => {
    await runOk('kv', 'put', '/app/watched', 'before');
    return watches.every(({ events }) => events.includes('before'));
  });

  const show = (property: string): Promise<string[]> =>
    Promise.all(servers.map((host) => host.run(`systemctl show --value -p ${property} etcd`)));
  const journals = () => Promise.all(servers.map((host) => host.run('journalctl -q -u quorate-upkeep-access')));
  t.teardown(async () => t.log((await journals()).join('\n')));
  const end = Date.now() + 60_000;
  await runOk('user', 'grant', 'tom', 'writer', '--until', new Date(end).toISOString(), '--yes');
  await underLoad(
    t,
    booted,
    dir,
    async () => {
      const areClosed = async () => (await journals()).every((text) => text.includes('closed the watches of tom'));
      await until('three restarts', areClosed, end + 180_000 - Date.now());
    },
    { pauseMs: 100 },
  );
  t.log(`closed ${Math.round((Date.now() - end) / 1000)} s after the date`);

  await runOk('kv', 'put', '/app/watched', 'after');
  t.notRegex(await runOk('status'), /watches/);
  t.false(watches.some(({ events }) => events.includes('after')));
  // The hosts share one clock. Each member has to be back before the next one stops.
  const [stops, starts] = [await show('ActiveExitTimestampMonotonic'), await show('ActiveEnterTimestampMonotonic')];
  const outages = stops.map((stop, at) => [Number(stop), Number(starts[at])] as const).sort(([a], [b]) => a - b);
  t.true(outages.every(([stop], at) => stop > (outages[at - 1]?.[1] ?? 0)));
});
