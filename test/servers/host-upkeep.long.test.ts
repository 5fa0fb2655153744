import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { engineText } from '../support/flawed-etcd.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { until } from '../support/wait.ts';
import { adminIn, programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

onServers.test('a failing upload and a full disk are reported, and cost no backup', async (t) => {
  const booted = await bootServers(t, 1);
  const [host] = booted.servers;
  const { dir, quorate, runOk } = await adminIn(t, booted);
  const config = join(dir, 'ssh_config');
  const usual = await readFile(booted.sshConfig, 'utf8');
  await writeFile(config, usual);
  const plan = `version: 1
cluster: { name: demo, ${engineText('etcd')}, run: systemd, ssh: { config: ${config} } }
members: [{ name: m1, host: ${host.address} }]
upkeep: { onHosts: true, backups: { keep: 1, hostFolder: /mnt/backups, command: 'cat >/mnt/remote/{name}' } }
`;
  await writeFile(join(dir, 'quorate.yaml'), plan);
  await runOk('deploy', '--script', dir, ...programOf('etcd'));
  await copyFile(join(dir, 'install-m1.sh'), join(host.disk, 'root/install.sh'));
  await host.run(
    'sh install.sh && systemctl stop quorate-upkeep.timer && mkdir -p /mnt/backups /var/lib/prometheus/node-exporter',
  );
  await runOk('bootstrap');
  const upkeep = () => host.run('quorate upkeep 2>&1; echo "exit $?"');
  const old = 'demo-20200101T000000Z.db';

  await host.run(`mount -t tmpfs -o size=1m small /mnt/backups && echo good >/mnt/backups/${old}`);
  t.regex(await upkeep(), /has [\d.]+ MB free, and a backup needs[\s\S]*exit 1/);
  t.is(await host.run('ls /mnt/backups'), `${old}\n`);

  await host.run('umount /mnt/backups');
  t.regex(await upkeep(), /upkeep\.backups\.command exited with code[\s\S]*exit 1/);
  const saved = await host.run('ls /mnt/backups');
  t.notRegex(await upkeep(), /saved/);
  const failing = await quorate('status');
  t.regex(failing.stdout, /last good backup: none yet on the hosts/);
  t.regex(failing.stderr, /m1: upkeep on its host: upkeep\.backups\.command/);
  t.regex((await quorate('doctor')).stdout, /m1.*upkeep\.backups\.command/);

  await host.run('mkdir /mnt/remote');
  t.regex(await upkeep(), /copied .*\nexit 0/);
  t.is(await host.run('ls /mnt/remote'), saved);
  t.notRegex((await quorate('status')).stderr, /upkeep on its host/);
  t.regex(
    await host.run('cat /var/lib/prometheus/node-exporter/*.prom'),
    /^quorate_host_backup_timestamp_seconds\S+ [1-9]/m,
  );

  // A login that only works with an agent.
  await runOk('deploy', '--yes');
  const [, key] = /IdentityFile (.*)/.exec(usual) ?? [];
  await writeFile(config, usual.replace(/^ *Identit.*\n/gm, ''));
  const command = `ssh-add -q ${key} && ${process.execPath} ${main} upkeep --install --dir ${dir}`;
  // Without systemd it only prints a line for cron.
  const installing = execute(
    ...booted.admin('unshare', '--mount', 'ssh-agent', 'sh', '-c', `mount -t tmpfs none /run && ${command}`),
  );
  const { message } = await t.throwsAsync(installing, { code: 2 });
  t.regex(message, /a timer can't log in to m1 without your SSH agent/);
  t.regex((await quorate('upkeep')).stderr, /hosts: m1: .* refuses the login/);
});

onServers.test('the hosts of etcd revoke a role at its end date, without DIR or a portal', async (t) => {
  const booted = await bootServers(t, 1);
  const [host] = booted.servers;
  const { dir, quorate, runOk } = await adminIn(t, booted);
  const plan = `version: 1
cluster: { name: demo, ${engineText('etcd')}, run: systemd, ssh: { config: ${booted.sshConfig} } }
members: [{ name: m1, host: ${host.address} }]
access: { users: [{ name: ann, roles: [root] }, { name: bob, roles: [root], until: { root: 2099-01-31 } }] }
upkeep: { onHosts: true }
`;
  await writeFile(join(dir, 'quorate.yaml'), plan);
  await runOk('deploy', '--yes', ...programOf('etcd'));
  const [timer, dropIns] = ['quorate-upkeep.timer', '/run/systemd/system/quorate-upkeep.timer.d'];
  await host.run(
    `systemctl stop ${timer}; mkdir -p ${dropIns}; printf '[Unit]\\nConditionPathExists=/none' >${dropIns}/a.conf`,
  );
  t.regex((await quorate('deploy', '--yes')).stderr, /m1: quorate-upkeep\.timer was installed, but is not active/);
  for (const change of [`rm -r ${dropIns}`, `systemctl disable ${timer}`]) {
    await host.run(change);
    t.notRegex(await runOk('deploy', '--yes'), /restart/);
    t.is(await host.run(`systemctl is-active ${timer}; systemctl is-enabled ${timer}`), 'active\nenabled\n');
  }
  t.regex(await runOk('deploy'), /up to date/);
  await host.run('systemctl stop quorate-upkeep.timer quorate-upkeep-access.timer');
  await runOk('user', 'grant', 'bob', 'root', '--until', '10s');
  await runOk('user', 'grant', 'bob', 'root', '--until', '1h');
  await runOk('user', 'grant', 'ann', 'root', '--until', '10s');
  await runOk('kv', 'del', '/', '--prefix', '--yes');
  await delay(10_000);
  t.regex((await quorate('user', 'list')).stdout, /^ann +root \(until .*, overdue\)/m);
  await host.run('systemctl start quorate-upkeep-access.timer');
  const revoked = /revoked role root from user ann: its end date has passed/;
  await until(
    'the revocation',
    async () => revoked.test(await host.run('journalctl -u quorate-upkeep-access')),
    120_000,
  );
  const writes = async (name: string) => (await quorate('kv', 'put', '/x', '1', '--as', name)).code === 0;
  t.deepEqual([await writes('ann'), await writes('bob')], [false, true]);
  await runOk('apply', '--yes');
  t.regex((await quorate('access', 'history', '--events')).stdout, /ann +end date +role root expired/);
  const withoutUpkeep = ['apply', '--yes', '--set', 'upkeep.onHosts=false'];
  t.regex((await quorate(...withoutUpkeep)).stderr, /the end date of bob can't be enforced/);
  await runOk('user', 'grant', 'bob', 'root', '--until', 'never');
  await runOk(...withoutUpkeep);
  t.notRegex(await host.run('ls -R /etc/systemd/system; systemctl list-timers'), /quorate-upkeep/);
});

onServers.test("the hosts' upkeep saves backups in a sandbox, which a backup command does not get", async (t) => {
  const booted = await bootServers(t, 1);
  const [host] = booted.servers;
  const { dir, runOk } = await adminIn(t, booted);
  const backUpWith = async (backups: string): Promise<void> => {
    const plan = `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ${booted.sshConfig} } }
members: [{ name: m1, host: ${host.address} }]
upkeep: { onHosts: true, backups: { ${backups} } }
`;
    await writeFile(join(dir, 'quorate.yaml'), plan);
    await runOk('deploy', '--yes', ...programOf('included'));
    await host.run('systemctl start quorate-upkeep.service');
  };
  await host.run('install -d -o admin -m 2700 /home/admin/backups /var/lib/prometheus/node-exporter');

  const forgetBackups = async (): Promise<void> => {
    await runOk('kv', 'del', '/quorate/upkeep/', '--prefix', '--yes');
    await host.run('rm -r /var/lib/quorate-upkeep');
  };
  const probes = ['/etc/probe', '/root/probe', '/home/admin/probe', '/usr/local/bin/probe', '/var/lib/quorate/probe'];
  const dropIn = '/etc/systemd/system/quorate-upkeep.service.d/probe.conf';
  const tryWrites = `[Service]\nExecStartPost=-touch ${probes.join(' ')} /var/lib/quorate-upkeep/probe`;

  await backUpWith('');
  await host.run('rm -r /var/backups/quorate');
  await forgetBackups();
  await host.run(`echo '${tryWrites}' | install -D -m 644 /dev/stdin ${dropIn}; systemctl daemon-reload`);
  await host.run('systemctl start quorate-upkeep.service');
  t.regex(await host.run('ls /var/backups/quorate'), /^demo-.*\.db$/m);
  const written = await host.run(`ls ${probes.join(' ')} /var/lib/quorate-upkeep/probe || true`);
  t.is(written, '/var/lib/quorate-upkeep/probe\n');
  await host.run(`rm ${dropIn}; systemctl daemon-reload`);

  await forgetBackups();
  await backUpWith('hostFolder: /home/admin/backups');
  t.regex(await host.run('ls /home/admin/backups'), /^demo-.*\.db$/m);
  t.is(await host.run('ls /var/lib/prometheus/node-exporter'), 'quorate-host.prom\n');
  const rating = await host.run('systemd-analyze security quorate-upkeep.service | tail -n 1');
  t.log(rating);
  t.regex(rating, / OK /);

  await forgetBackups();
  await backUpWith("command: 'mount -t tmpfs share /mnt && sudo -u admin tee /mnt/{name} >/dev/null'");
  t.regex(await host.run('ls /mnt'), /^demo-.*\.db$/m);
});
