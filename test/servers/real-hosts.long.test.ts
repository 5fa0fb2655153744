import { testEngine } from '../support/engines.ts';
import { adminOf, programOf } from './quorate.ts';
import { bootServers, onServers, onServersWith, type Server } from './servers.ts';
import { leavesSteps, refused } from './site.ts';

const engine = testEngine();

const onAll = (servers: readonly Server[], command: string) => Promise.all(servers.map((each) => each.run(command)));

/** Drops the answers from a port, as a firewall would. */
const blockPort = (action: 'add' | 'del', port: number, to = 'all'): string =>
  `ip rule ${action} to ${to} ipproto tcp sport ${port} blackhole`;

const deploy = ['deploy', '--yes', ...programOf(engine)];

onServers.serial(`a blocked peer port is found first, and SSH is enough to reach the store: ${engine}`, async (t) => {
  const booted = await bootServers(t, 3);
  const [h1, h2] = booted.servers;
  const admin = await adminOf(t, booted, engine);
  await h2.run(blockPort('add', 2380));
  t.regex(await refused(t, admin, ...deploy), /2380/);
  t.is(await h1.run('ls -A /opt; ls -d /etc/quorate 2>/dev/null || true'), '');
  await h2.run(blockPort('del', 2380));

  await onAll(booted.servers, blockPort('add', 2379, '10.78.0.1'));
  t.regex(await admin.runOk(...deploy), /verified: a key was written, read and deleted/);
  await admin.runOk('user', 'add', 'ann', '--role', 'writer', '--yes');
  t.regex(await admin.runOk('kv', 'put', '/app/a', '1', '--as', 'ann', '--debug'), /m\d: ssh /);
  await admin.runOk('status');

  await h1.stop();
  await admin.runOk('kv', 'put', '/app/a', '2', '--as', 'ann');
  t.regex(await leavesSteps(t, admin, 'user', 'remove', 'ann', '--yes'), /changes stay pending for m1/);
  await h1.boot();
  await h1.run(blockPort('add', 2379, '10.78.0.1'));
  t.regex(
    await admin.runOk('deploy', '--certificates', '--yes', '--verbose'),
    /m1: upload \d+ files? \(certificates\)/,
  );
  t.notRegex((await admin.quorate('doctor', '--json')).stdout, /host-outdated/);
});

onServersWith('busybox').serial(
  `hosts may have BusyBox, a talkative shell, and sudo with a password: ${engine}`,
  async (t) => {
    const booted = await bootServers(t, 3);
    const [h1] = booted.servers;
    const admin = await adminOf(t, booted, engine);
    const applets = 'sh awk base64 cat chmod chown cp cut date dd df find grep gzip head id ln ls mkdir mktemp mv';
    const more = 'readlink rm rmdir sed seq sha256sum sleep sort stat sync tail tar timeout tr uname wc';
    await onAll(
      booted.servers,
      `for name in ${applets} ${more}; do ln -sf $(command -v busybox) /usr/local/sbin/$name; done
        echo 'Defaults secure_path=/usr/local/sbin:/sbin:/bin:/usr/sbin:/usr/bin' >/etc/sudoers.d/zy
        echo 'admin ALL=(ALL) PASSWD: ALL' >/etc/sudoers.d/zz
        echo 'admin:open sesame' | chpasswd
        echo 'echo Welcome' >~admin/.bashrc`.replaceAll('\n', ';'),
    );
    t.regex(await refused(t, admin, ...deploy), /QUORATE_SUDO_PASSWORD/);
    process.env.QUORATE_SUDO_PASSWORD = 'open sesame';
    t.teardown(() => delete process.env.QUORATE_SUDO_PASSWORD);
    const output = await admin.runOk(...deploy, '--debug');
    t.regex(output, /m1: ssh 10\.78\.0\.11 sudo -S .* upload_files/);
    t.notRegex(output, /sesame/);
    await admin.runOk('cert', 'renew', '--all', '--yes');
    t.regex(await admin.runOk(...deploy, '--verbose'), /m1 \(10\.78\.0\.11\): up to date\n/);
    const snapshot = `${admin.dir}/backup.db`;
    await admin.runOk('snapshot', 'save', snapshot);
    await admin.runOk('snapshot', 'restore', snapshot, '--yes');
    await admin.runOk('deploy', '--remove', '--data', '--yes');
    t.is(await h1.run('ls -A /opt'), '');
  },
);
