import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { type Admin, programOf } from './quorate.ts';
import { onServers } from './servers.ts';
import { clientOf, folderWithPlan, refused, writeMemberFiles } from './site.ts';

const engine = testEngine();

async function editPlan({ dir }: Admin, from: string, to: string): Promise<void> {
  const file = join(dir, 'quorate.yaml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(from, to));
}

onServers.serial(`two clusters share a host, and a renewal rolls out no setting: ${engine}`, async (t) => {
  const booted = await bootInstalledServers(t, 3);
  const [h1] = booted.servers;
  const deploy = ['deploy', '--yes', ...programOf(engine)];
  const service = engine === 'etcd' ? 'etcd' : 'quorate';
  const main = await folderWithPlan(t, booted, { engine });
  const firstHost = { ...booted, servers: [h1] };
  const events = await folderWithPlan(t, firstHost, {
    engine,
    name: 'events',
    ports: ', clientPort: 3379, peerPort: 3380',
  });
  await main.runOk(...deploy);
  t.regex(await refused(t, events, ...deploy), /instance/);
  await editPlan(events, 'run: systemd', 'run: systemd, instance: events, dataDir: /srv/events');
  await events.runOk(...deploy);
  await events.runOk('kv', 'put', '/app/a', 'event');
  t.not(await h1.run('ls /srv/events'), '');
  t.is(await h1.run(`systemctl is-active ${service} ${service}-events`), 'active\nactive\n');

  const app = await clientOf(t, booted, main, 'app');
  const large = 'x'.repeat(50_000);
  t.is(await app('put', '/app/large', large), 'OK');
  await editPlan(main, 'run: systemd', 'run: systemd, settings: { max-request-bytes: 20000 }');
  await writeMemberFiles(main);
  t.regex(
    await main.runOk('deploy', '--dry-run'),
    /1\. m\d: upload 1 file \(settings\), restart, wait until healthy\n2\. /,
  );
  // Renewing must not roll out the setting.
  await main.runOk('cert', 'renew', '--all', '--yes');
  t.is(await app('put', '/app/large', large), 'OK');
  await main.runOk(...deploy);
  t.regex(await app('put', '/app/large', large), /request is too large/);

  await main.runOk('deploy', '--remove', '--data', '--yes');
  await h1.run(`systemctl restart ${service}-events`);
  await until('events is healthy', async () => (await events.quorate('status')).code === 0);
  const snapshot = join(events.dir, 'backup.db');
  await events.runOk('snapshot', 'save', snapshot);
  await events.runOk('kv', 'put', '/app/a', 'later');
  await events.runOk('cert', 'rotate-ca', '--yes');
  await events.runOk('snapshot', 'restore', snapshot, '--yes');
  await events.runOk('cert', 'rotate-ca', '--finish', '--yes');
  t.regex(await h1.run('ls /srv/events'), /^retired-/m);
  t.regex((await events.quorate('kv', 'get', '/app/a')).stdout, /event\n$/);
});
