// Hosts with uutils, sudo-rs and umask 077. guide.long.test.ts also runs the guide's pages on them.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { endsBroken } from '../support/final-checks/index.ts';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { execute } from '../support/programs.ts';
import { etcdPath } from '../support/required-tools.ts';
import { installAsPredicted } from './dry-run.ts';
import { adminIn, programOf } from './quorate.ts';
import { bootServers, newerSystem, newerSystemCommand, onServersWith } from './servers.ts';
import { copyInstaller } from './site.ts';

const onNewerServers = onServersWith(newerSystemCommand);

async function initForHost(t: ExecutionContext, ...options: readonly string[]) {
  const network = await bootServers(t, 1, newerSystem());
  const [host] = network.servers;
  const admin = await adminIn(t, network);
  const onlyEtcd = ['--engine', 'etcd', '--set', 'upkeep.onHosts=false', ...acceptEtcd()];
  await admin.runOk('init', host.address, '--files-only', '--yes', ...onlyEtcd, ...options);
  const asAdmin = async (command: string): Promise<string> =>
    (await execute(...network.admin('ssh', `admin@${host.name}`, command))).stdout;
  return { host, admin, asAdmin };
}

onNewerServers.serial('an installer installs, updates and removes a member', async (t) => {
  endsBroken(t, 'the member is uninstalled by hand');
  const { host, admin, asAdmin } = await initForHost(t);
  t.regex(await asAdmin('install --version; sudo --version; umask; sudo sh -c umask'), /uutils.*sudo-rs.*0077\n0077/s);
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  t.regex(await asAdmin('sudo sh /root/install.sh'), /m1 is healthy\nresult: changed\n$/);
  await admin.runOk('bootstrap', '--yes');
  t.regex(await installAsPredicted(t, host), /result: unchanged/);

  await admin.runOk('cert', 'renew', 'm1');
  await copyInstaller(admin, host, 'install.sh');
  t.regex(await installAsPredicted(t, host), /server\.crt.*m1 needs no restart/s);
  await admin.runOk('cert', 'verify', '--live', '--strict');

  for (const result of [/result: changed\n$/, /result: unchanged\n$/])
    t.regex(await asAdmin('sudo sh /root/install.sh --uninstall --data'), result);
  t.is(await host.run('ls /opt'), '');
});

onNewerServers.serial("copied files start a member, which leaves its account's shared memory alone", async (t) => {
  endsBroken(t, 'the member stays down');
  const { host, admin } = await initForHost(t, '--data-dir', '/srv/data/etcd', '--set', 'User=postgres');
  await execute('cp', [etcdPath, join(host.disk, 'usr/local/bin/etcd')]);
  await execute('cp', ['-a', join(admin.dir, 'members/m1/etc'), join(host.disk, 'root')]);
  await host.run('useradd --system postgres && install -o postgres /dev/null /dev/shm/of-postgres');
  await host.run('cp -a etc/quorate etc/quorate-crl /etc && cp -a etc/systemd/system/* /etc/systemd/system');
  await host.run('systemctl daemon-reload && systemctl enable --now etcd');
  await admin.runOk('bootstrap', '--yes');
  t.is(await host.run('systemctl stop etcd && ls /dev/shm'), 'of-postgres\n');
});

onNewerServers.serial("an application can read the files that its kit's README installs", async (t) => {
  const { host, admin, asAdmin } = await initForHost(t);
  await admin.runOk('user', 'add', 'patroni', '--for', 'patroni', '--readwrite', '/service/', '--before-auth');
  const kit = join(host.disk, 'home/admin/kit');
  await execute('cp', ['-a', join(admin.dir, 'users/patroni'), kit]);
  const commands = (await readFile(join(kit, 'README.md'), 'utf8')).match(/^ {4}sudo .*\n/gm) ?? [];
  await writeFile(join(kit, 'install.sh'), commands.join(''));
  await host.run('useradd --system postgres && chown -R admin /home/admin/kit');
  await asAdmin('cd kit && sh -e install.sh');
  const read = quoteShell('cat /etc/patroni/etcd/*.key');
  t.regex(await host.run(`runuser -u postgres -- sh -c ${read}`), /PRIVATE KEY/);
});
