import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { main } from '../support/quorate.ts';
import { sized } from '../support/size.ts';
import { adminOf, programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';

const engine = testEngine();

onServers.test(`unfit hosts are named before any is changed, and a script needs no ssh: ${engine}`, async (t) => {
  const servers = await bootServers(t, 3);
  const { dir, quorate } = await adminOf(t, servers, engine);
  const [unit, program] = [serviceName({ engine }), programOf(engine)];
  const [h1, h2, h3] = servers.servers;
  const data = `/var/lib/${unit}`;
  await h1.run(
    `mkdir ${data} && mount -t tmpfs -o size=64k full ${data} && install -m 600 /dev/null ${data}/something`,
  );
  await h1.run('nohup python3 -m http.server 2379 >/dev/null 2>&1 &');
  // A disk of its own has this folder.
  await h2.run(`mkdir -p ${data}/lost+found`);
  // Containers share the clock of this machine.
  const date = '#!/bin/sh\nexec /bin/date -d "1 hour" "$@"\n';
  await writeFile(join(h2.disk, 'usr/local/bin/date'), date, { mode: 0o755 });
  const unfit = await quorate('deploy', '--yes', ...program);
  t.is(unfit.code, 1);
  t.regex(unfit.stderr, / {2}m1: \/var\/lib\/\w+ has other files.*: something$/m);
  t.regex(unfit.stderr, / {2}m1: port 2379 is in use/);
  t.regex(unfit.stderr, / {2}m1: only 0\.0 GB of disk space are free$/m);
  t.regex(unfit.stderr, / {2}m2: its clock is 3[56]\d\d s ahead/);
  t.is(await h3.run('find /opt /etc/quorate -type f 2>/dev/null || true'), '');

  await h2.run('rm /usr/local/bin/date /etc/sudoers.d/admin');
  await h3.stop();
  const unreachable = await quorate('deploy', '--yes', ...program);
  t.is(unreachable.code, 1);
  t.regex(unreachable.stderr, /2 hosts can't be used; nothing was changed:/);
  t.regex(unreachable.stderr, / {2}m2: can't become root there: /);
  t.regex(unreachable.stderr, / {2}m3: connect to host 10\.78\.0\.13 port 22: /);
  const alone = await quorate('deploy', 'm1', '--yes', ...program);
  t.is(alone.code, 1);
  t.regex(alone.stderr, / {2}m1: port 2379 is in use/);

  const scripts = await quorate('deploy', '--script', join(dir, 'scripts'), ...program);
  t.is(scripts.code, 0, scripts.stderr);
  await copyFile(join(dir, 'scripts/install-m2.sh'), `${h2.disk}/root/install.sh`);
  t.regex(
    await h2.run(`sh install.sh && systemctl is-active ${unit} && ${unit} --version`),
    / runs: [\s\S]*\nactive\n.*\d/,
  );
  // It fails above an exposure of 5.0. installer-review.long.test.ts rates the member's unit.
  await h2.run('systemd-analyze security --threshold=50 quorate-certificates.service');
  // Data that is kept can be used again.
  t.regex(await h2.run('sh install.sh --uninstall && sh install.sh'), /removed m2\n[\s\S]* runs: /);
  t.regex(await h2.run('sh install.sh --uninstall --data; ls -A /var/lib /opt'), /removed its data/);
});

onServers.test(
  'a deploy that is killed at any time goes on when it is typed again, from a folder with any name',
  async (t) => {
    endsBroken(t, 'all hosts are replaced');
    const booted = await bootServers(t, 3);
    const { dir, quorate } = await adminOf(t, booted, 'included');
    const folder = join(dir, "it's a folder");
    await mkdir(folder);
    await rename(join(dir, 'quorate.yaml'), join(folder, 'quorate.yaml'));
    const [program, words] = booted.admin(process.execPath, main, 'deploy', '--yes', '--dir', folder);
    let kills = 0;
    // With equal steps, the total time grows with the square of a deployment's.
    for (let ms = 500; ; ms += sized(ms / 2, 1000)) {
      const deploy = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
      const timer = setTimeout(() => deploy.kill('SIGKILL'), ms);
      const [[code], said] = await Promise.all([once(deploy, 'exit'), text(deploy.stderr)]);
      clearTimeout(timer);
      if (code !== null) {
        t.is(code, 0, said);
        break;
      }
      kills += 1;
    }
    t.true(kills > 3, `${kills}`);
    const status = await quorate('status', '--dir', folder, '--json');
    t.is(status.code, 0, status.stderr);

    // Another machine at the same address: ssh refuses it, and nothing is sent there.
    const [h1, ...others] = booted.servers;
    const replaceMachine =
      'systemctl stop quorate; rm /etc/ssh/ssh_host_*; ssh-keygen -A >/dev/null; systemctl restart ssh';
    await h1.run(replaceMachine);
    const changed = await quorate('deploy', '--yes', '--dir', folder);
    t.is(changed.code, 1);
    t.regex(changed.stderr, /m1: the host key of .* has changed/);

    // Other commands give the same remedy, and do not take the member's data for lost.
    const renewed = await quorate('cert', 'renew', 'm1', '--yes', '--dir', folder);
    for (const { stderr } of [changed, renewed])
      t.regex(stderr, /^hint: .*ssh-keygen -R .*; then run the same command again/m);
    for (const server of others) await server.run(replaceMachine);
    const recovery = await quorate('recover', '--yes', '--dir', folder);
    t.regex(
      recovery.stderr,
      /^hint: (.*ssh-keygen -R .*\n){2}.*ssh-keygen -R .*\. If the hosts have new addresses, or are permanently lost/m,
    );
    t.regex(recovery.stdout + recovery.stderr, /can't be used, and may have the only copy of the latest writes/);
  },
);
