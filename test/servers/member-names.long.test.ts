import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { etcdPath } from '../support/required-tools.ts';
import { choose } from '../support/tmux.ts';
import { bootServers, onServersWith } from './servers.ts';
import { acceptHost } from './wizard-journey.ts';
import { giveKey, installQuorate, openShell, slowMs } from './workstation.ts';

onServersWith('tmux').test('NAME=HOST names the member, at the prompt over SSH and for localhost', async (t) => {
  const booted = await bootServers(t, 2);
  const [server, laptop] = booted.servers;
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [server], '')]);
  await copyFile(etcdPath, join(laptop.disk, 'srv/etcd'));
  const shell = openShell(t, booted, laptop);
  const membersOf = (dir: string): Promise<string> => shell.run(`(. ${dir}/users/root/root.env; etcdctl member list)`);

  await shell.start(`quorate init --engine etcd --etcd /srv/etcd --for app --name demo ${acceptEtcd().join(' ')}`);
  await choose(shell, 'Where will', 'on servers, installed over SSH');
  await shell.reply(/after ssh:/, 'db1=admin@h1');
  await acceptHost(shell, 'h1', false);
  await choose(shell, 'Install it now', 'Install', slowMs);
  await shell.ends();
  t.regex(await membersOf('quorate'), /started, db1, https:\/\/10\.78\.0\.11:2380/);

  await shell.run('quorate init own=localhost --engine included --name solo --dir solo --yes');
  t.regex(await membersOf('solo'), /started, own, https:\/\/10\.78\.0\.12:2380/);
});
