import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { writeState } from '../support/state.ts';
import { eventually } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { onServers, type Server } from './servers.ts';

onServers.test('renewed certificates reach hosts or are reported, and a timer saves backups', async (t) => {
  const { servers, sshConfig, admin } = await bootInstalledServers(t, 1);
  const [server] = servers;
  const { address } = server;
  const dir = temporaryFolder(t);
  const path = join(dir, 'quorate.yaml');
  const cluster = `{ name: demo, run: systemd, ssh: { config: ${sshConfig} } }`;
  writeFileSync(path, `version: 1\ncluster: ${cluster}\nmembers: [{ name: m1, host: ${address} }]\n`);
  const quorate = (...words: string[]) =>
    execute(...admin(process.execPath, main, ...words, '--dir', dir)).then(
      (said) => ({ code: 0, ...said }),
      ({ code, stdout, stderr }) => ({ code, stdout, stderr }),
    );
  const serialOf = async (shell: string): Promise<string> =>
    (await execute(...admin('sh', '-c', `${shell} | openssl x509 -noout -serial`))).stdout;
  const isServed = async (): Promise<true | undefined> => {
    const served = await serialOf(`openssl s_client -connect ${address}:2379 </dev/null 2>/dev/null`);
    return served === (await serialOf(`cat '${dir}/members/m1/etc/quorate/server.crt'`)) || undefined;
  };

  const first = await quorate('deploy', '--yes');
  t.is(first.code, 0, first.stderr);
  t.is((await quorate('cert', 'renew', '--all')).code, 2);
  t.is(await isServed(), undefined);
  const done = await quorate('upkeep');
  t.is(done.code, 0, done.stderr);
  t.regex(done.stdout, /^uploaded certificates to the hosts of m1$/m);
  await eventually('the renewed certificate is served', isServed);
  t.is((await quorate('upkeep')).stdout, 'nothing is due\n');

  // Upkeep uploads certificates although the plan has unapplied changes, and does not apply them.
  const text = readFileSync(path, 'utf8');
  t.is((await quorate('cert', 'renew', '--all')).code, 2);
  writeFileSync(path, `${text}access: { users: [{ name: app }] }\n`);
  const edited = await quorate('upkeep');
  t.regex(edited.stdout, /^uploaded certificates to the hosts of m1$/m);
  t.false(existsSync(join(dir, 'users/app')));
  writeFileSync(path, text);

  // Installed by other means than `quorate deploy`.
  t.is((await quorate('cert', 'renew', '--all')).code, 2);
  for (const section of ['hosts', 'lineage']) writeState(dir, section, undefined);
  await server.run('rm /etc/quorate/deployment');
  const other = await quorate('upkeep');
  t.is(other.code, 1);
  t.regex(
    other.stderr,
    /^error: hosts: m1 does not use its renewed certificate yet\nhint: quorate deploy --dir \S+ without SSH: quorate deploy --script /m,
  );
  const deployed = await quorate('deploy', 'm1', '--yes');
  t.is(deployed.code, 0, deployed.stderr);
  await eventually('the certificate is served after following the hint', isServed);

  // The host has the program now.
  await runsByTimer(t, server);
});

/** Another cluster on the same machine, which belongs to a user. */
async function runsByTimer(t: ExecutionContext, server: Server): Promise<void> {
  const run = (command: string): Promise<string> => server.run(command);
  await run('useradd --create-home ada');
  const member = '{ name: m1, host: 127.0.0.1, clientPort: 12379, peerPort: 12380 }';
  const command = 'upkeep: { backups: { command: cat >"$HOME/copy" } }';
  writeFileSync(
    `${server.disk}/home/ada/plan.yaml`,
    `version: 1\ncluster: { name: local }\nmembers: [${member}]\n${command}\n`,
  );
  writeFileSync(`${server.disk}/home/ada/pass phrase`, 'correct horse\n', { mode: 0o600 });
  await run(`su ada -c "cd && QUORATE_CA_PASSPHRASE='correct horse' quorate init --yes --answers plan.yaml"`);
  const upkeep = (...words: string[]) => run(['quorate upkeep --dir /home/ada/quorate', ...words].join(' '));
  t.regex(
    await upkeep("--install --ca-passphrase-file '/home/ada/pass phrase' 2>&1 || true"),
    /as root, but another user can change/,
  );
  await run("mv '/home/ada/pass phrase' /root");
  t.regex(
    await upkeep("--install --ca-passphrase-file '/root/pass phrase'"),
    /^installed quorate-upkeep-local\.timer; next run 20\S+Z$/m,
  );
  // The task that replaces it needs the CA key.
  await run('rm /home/ada/quorate/members/m1/etc/quorate/ca.crl.der; systemctl start quorate-upkeep-local.service');
  t.regex(await run('stat -c %U /home/ada/quorate/backups/local-*.db /home/ada/copy'), /^ada\nada$/m);
  t.is(await run('ls /home/ada/quorate/members/m1/etc/quorate/ | grep crl'), 'ca.crl.der\n');
  const { tasks, next } = JSON.parse(await upkeep('--status --json'));
  t.deepEqual(tasks.backups.errors, []);
  t.true(Date.parse(next) > Date.now());
  await run("sed -i '/ command:/i\\    everyHours: 6' /home/ada/quorate/quorate.yaml");
  await run('quorate apply --live --yes --dir /home/ada/quorate');
  t.regex(await run('systemctl show -p TimersCalendar quorate-upkeep-local.timer'), /00\/6:00:00/);
  await upkeep('--uninstall');
  t.is(await run('ls /etc/systemd/system | grep -c upkeep || true'), '0\n');
}
