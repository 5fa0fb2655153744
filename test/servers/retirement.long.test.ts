import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { showsRefusal } from '../support/etcdctl.ts';
import { codeBlocks } from '../support/markdown.ts';
import { choose } from '../support/tmux.ts';
import { bootServers, onServersWith, type Server } from './servers.ts';
import { giveKey, installQuorate, openShell, slowMs } from './workstation.ts';

onServersWith('tmux').test('after the installation of the guide, one confirmation retires a host', async (t) => {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, laptop] = booted.servers;
  const hosts = [h1, h2, h3];
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, hosts, '')]);
  await laptop.run("echo 'StrictHostKeyChecking accept-new' >/home/admin/.ssh/config");
  const shell = openShell(t, booted, laptop);
  const [commands = ''] = codeBlocks(await readFile('docs/guide/servers.md', 'utf8'), 'sh');
  await shell.start(commands.trim().replaceAll('10.0.0.', '10.78.0.1').replace('\n', ' && '));
  await choose(shell, 'Engine', 'included', slowMs);
  await choose(shell, 'What will use it', 'my own applications', slowMs);
  await shell.reply(/Cluster name \(main\)/, '');
  await choose(shell, 'Install it now', 'Install');
  await shell.ends();

  const backUp = (host: Server): Promise<string> =>
    host.run('systemctl start quorate-upkeep && find /var -path "*/backups/*.db"');
  for (const host of hosts) t.regex(await backUp(host), /\.db/);
  const { members } = JSON.parse(await laptop.run("su - admin -c 'quorate status --json'"));
  const at = members.findIndex(({ state }: { state: string }) => state === 'leader');
  const [retired] = hosts.splice(at, 1);
  await cp(join(retired?.disk ?? '', 'etc/quorate'), join(laptop.disk, 'root/old'), { recursive: true });
  const writeAsHost = ({ address }: Server): Promise<string> =>
    laptop.run(
      `cd old && etcdctl --debug --endpoints https://${address}:2379 --cacert ca.crt --cert admin.crt --key admin.key put a 1`,
    );
  for (const host of hosts) await writeAsHost(host);

  await shell.start(`quorate member remove m${at + 1}`);
  await shell.reply(/\(y\/N\)/, 'y');
  t.regex(await shell.ends(), /backups in \/var\/backups\/quorate stay on its host/);
  for (const host of hosts) await t.throwsAsync(writeAsHost(host), { message: showsRefusal });
  for (const host of hosts) {
    await host.run('rm /var/backups/quorate/*.db');
    t.regex(await backUp(host), /\.db/);
  }
});
