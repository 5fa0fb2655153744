import { copyFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { acceptEtcd, confirmFlawedEtcd, flawedEtcd } from '../support/flawed-etcd.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { etcdPath } from '../support/required-tools.ts';
import { choose, chooseToChange, reply } from '../support/tmux.ts';
import { bootServers, onServersWith } from './servers.ts';
import { assertNoProblems } from './site.ts';
import { acceptHost, typePassphrase, wizardJourney } from './wizard-journey.ts';
import { giveKey, installQuorate, keyPassphrase, openShell, serveOnNetwork, slowMs } from './workstation.ts';

const atTerminal = onServersWith('tmux', 'python3');

atTerminal.test('the wizard downloads etcd, and leads to a put by an invited colleague', (t) =>
  wizardJourney(t, 'etcd'),
);

atTerminal.test('a single server without sshd gets a service through sudo', async (t) => {
  const booted = await bootServers(t, 1);
  const [server] = booted.servers;
  await installQuorate(booted, server);
  const command = await server.run('readlink -e /usr/local/bin/quorate');
  const shell = openShell(t, booted, server);
  await shell.run('true');
  await server.run(
    `echo admin:secret | chpasswd && echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin && systemctl stop ssh && rm /usr/bin/ssh`,
  );
  await shell.start('quorate');
  await choose(shell, 'Where will', 'something else');
  await choose(shell, 'Which of these', 'on this machine, as a service');
  await choose(shell, 'Engine', 'included');
  await shell.reply(/Password for sudo on this machine[^✔]*/, 'wrong');
  await shell.reply(/rejected that password\s+\? Password[^✔]*/, 'secret');
  await choose(shell, 'What will use it', 'Patroni', slowMs);
  await shell.reply(/Cluster name \(patroni\)/, 'demo');
  await chooseToChange(shell, 'Certificates', 'Validity');
  await choose(shell, 'Validity of certificates', 'one year');
  await choose(shell, 'Install it now', 'Install');
  const screen = await shell.ends();
  const settingsFile = /settings for Patroni are in\s+(\S+);/.exec(screen)?.[1] ?? '';
  const settings = await shell.run(`cat ${settingsFile}`);
  const password = `${dirname(settingsFile)}/patroni.password`;
  const [ca, cert, key] = ['cacert', 'cert', 'key'].map((name) =>
    new RegExp(` ${name}: (\\S+)`).exec(settings)?.[1]?.replace('/etc/patroni/etcd', dirname(settingsFile)),
  );
  t.regex(screen, /can't\s+type\s+the\s+sudo\s+password/);
  const [, day] =
    /notAfter=(\S+)/.exec(await shell.run(`openssl x509 -in ${cert} -noout -enddate -dateopt iso_8601`)) ?? [];
  t.true(screen.includes(`The first expires on ${day}.`), screen);
  const signIn = `printf '{"name":"patroni","password":"%s"}' $(cat ${password}) | curl -s --cacert ${ca} --cert ${cert} --key ${key} -d @- https://${server.address}:2379/v3/auth/authenticate`;
  t.regex(await shell.run(signIn), /"token":/);
  await shell.run('systemctl is-enabled quorate-store');

  // After the suggested step, the menu schedules renewal.
  await shell.run(`echo secret | sudo -S sed -i 's/) ALL/) NOPASSWD: ALL/' /etc/sudoers.d/admin`);
  await shell.start('quorate');
  await choose(shell, 'What do you want', 'schedule backups');
  await shell.reply(/Run it\? \(Y\/n\)/, '');
  await shell.shows(/renewal is automatic/, slowMs);
  await reply(shell, 'Return to the menu', 'n', slowMs);
  await shell.ends();
  t.regex(await shell.run('quorate cert renew --all --yes'), /uploaded certificates to m1/);
  assertNoProblems(t, await shell.run('quorate doctor'));
  t.regex(await shell.run('systemctl --user stop quorate-upkeep-demo.timer && quorate doctor'), /timer is not active/);
  await shell.run('quorate deploy --remove --data --yes');
  t.true((await shell.run('readlink -e /usr/local/bin/quorate')).includes(command));
});

atTerminal.test(
  'after a mistyped host, a refused login, a missing sudo and a failed download, one answer is corrected',
  async (t) => {
    const booted = await bootServers(t, 2);
    const [server, laptop] = booted.servers;
    await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [server], '')]);
    await server.run(
      `mv /usr/bin/sudo /root/ && echo 'PasswordAuthentication no' >>/etc/ssh/sshd_config && systemctl reload ssh`,
    );
    await copyFile(etcdPath, join(laptop.disk, 'srv/etcd'));
    const shell = openShell(t, booted, laptop);
    const after = async (failure: RegExp, label: string): Promise<void> => {
      await shell.shows(failure, slowMs);
      await choose(shell, 'How do you want', label);
    };
    await shell.start(
      'QUORATE_ETCD_MIRROR=http://10.78.0.1 quorate init h9 --engine etcd --for kubernetes --name demo',
    );
    await after(/error: h9: Could not resolve/, 'Change the servers');
    await shell.reply(/after ssh: h9/, 'ubuntu@h1');
    await acceptHost(shell, 'h1', false);
    await after(/ubuntu@h1 refuses the login/, 'Change the servers');
    await shell.reply(/after ssh: ubuntu@h1/, 'admin@h1');
    await shell.shows(/can't become root.*sudo.*not found/s);
    await server.run('mv /root/sudo /usr/bin/');
    await after(/hint: install sudo/, 'Try again');
    await choose(shell, 'Where do the servers get etcd', 'a download', slowMs);
    await after(/can't download\s+http:/, 'Use a file or another version of etcd');
    await shell.reply(/\(automatic\)/, '/srv/etcd');
    await confirmFlawedEtcd(shell, slowMs);
    t.regex(await choose(shell, 'Install it now', 'Install', slowMs), /members and applications: until/);
    await shell.shows(/created the folder quorate/);
    shell.press('C-c');
    t.regex(await shell.ends(130), /your answers are saved/);

    // The answer about a flawed etcd was not saved, and --yes does not give it.
    if (flawedEtcd() !== undefined)
      await shell.run(`sed -i '/^  engine: etcd/a\\  etcdVersion: ${flawedEtcd()}' quorate/quorate.yaml`);
    const screen = await shell.run('quorate init admin@h1 --etcd /srv/etcd --yes');
    t.regex(screen, /is running.*https:\/\/10\.78\.0\.11:2379.*Connect Kubernetes/s);
    await shell.run('quorate upkeep --install');
    await laptop.stop();
    await laptop.boot();
    t.is(
      await laptop.run(
        'for _ in $(seq 20); do systemctl is-active -q user@$(id -u admin) || sleep 1; done; runuser -u admin -- env XDG_RUNTIME_DIR=/run/user/$(id -u admin) systemctl --user is-active quorate-upkeep-demo.timer',
      ),
      'active\n',
    );
  },
);

atTerminal.test('a server behind NAT gets its private address, and is managed through SSH', async (t) => {
  const booted = await bootServers(t, 2);
  const [server, laptop] = booted.servers;
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [server], keyPassphrase)]);
  // The laptop reaches only port 22, at another address.
  const relay = `net.createServer((s) => stream.pipeline(s, net.connect(22, '${server.address}'), s, () => {})).listen(22, () => console.log('open'))`;
  await serveOnNetwork(t, booted, process.execPath, '-e', relay);
  await laptop.run(`ip route add unreachable ${server.address}`);
  const shell = openShell(t, booted, laptop);
  await shell.start('quorate init admin@10.78.0.1 --engine included --for app');
  await acceptHost(shell, '10.78.0.1');
  t.regex(await choose(shell, 'Which addresses', 'the private ones'), /private address 10\.78\.0\.11/);
  await shell.reply(/Cluster name \(main\)/, 'demo');
  await choose(shell, 'Install it now', 'Install later');
  await shell.ends();

  await shell.start('quorate');
  t.regex(await choose(shell, 'What do you want', 'install the cluster'), /not installed yet/);
  await typePassphrase(shell);
  await shell.reply(/as root\? \(Y\/n\)/, '');
  await reply(shell, 'Return to the menu', 'y', slowMs);
  t.regex(
    await choose(shell, 'What do you want', 'quit', slowMs),
    /quorate kv put.*can't reach the endpoints.*demo is healthy/s,
  );
  await shell.ends();
  await shell.start('quorate kv put /app/hello world');
  await typePassphrase(shell);
  await shell.ends();

  await server.run(`echo 'DisableForwarding yes' >>/etc/ssh/sshd_config && systemctl reload ssh`);
  await shell.start('quorate status');
  await typePassphrase(shell);
  t.regex(await shell.ends(1), /m1 is running, but .* port 2379 .*sshd\s+refuses\s+port\s+forwarding/s);
});

onServersWith('dpkg-deb').test('root installs a service from the Debian package, without a terminal', async (t) => {
  const {
    servers: [server],
    admin,
  } = await bootServers(t, 1);
  await execute(...admin(process.execPath, main, 'program', join(server.disk, 'srv/quorate.deb')));
  await copyFile(etcdPath, join(server.disk, 'srv/etcd'));
  await server.run('dpkg-deb --fsys-tarfile /srv/quorate.deb | tar -xC / && rm /usr/bin/ssh /usr/bin/sudo');
  const init = `quorate init localhost --etcd /srv/etcd --name solo --yes ${acceptEtcd().join(' ')}`;
  t.regex(await server.run(`${init} 2>&1`), /solo is running/);
  t.is(
    await server.run('systemctl is-active etcd quorate-upkeep.timer; command -v quorate'),
    'active\nactive\n/usr/bin/quorate\n',
  );
  await copyFile('/usr/bin/etcdctl', join(server.disk, 'srv/etcdctl'));
  t.is(await server.run('. quorate/users/app/app.env && /srv/etcdctl put /app/x 1'), 'OK\n');
  await server.run('quorate invite ann --role app-writer');
  t.notRegex(await server.run('quorate doctor || true'), /revo|^error (?!the cluster: etcd 3)/m);
  await server.run('quorate deploy --yes && systemctl stop quorate-portal && quorate deploy --yes');
  t.like(JSON.parse(await server.run('quorate status --json')), {
    portal: { running: true },
    renewal: { scheduled: false, needed: false },
  });
  await t.throwsAsync(server.run('quorate init localhost --engine etcd --dir second --yes'), {
    message: /it has member m1 of cluster solo/,
  });
});
