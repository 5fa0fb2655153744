import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { engineText } from '../support/flawed-etcd.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { adminIn, adminOf, programOf } from './quorate.ts';
import { onServers } from './servers.ts';

const engine = testEngine();

onServers.serial(`deploy runs the portal beside a member, moves it, and removes it: ${engine}`, async (t) => {
  const servers = await bootInstalledServers(t, 3);
  const { dir, quorate, runOk } = await adminOf(t, servers, engine);
  const [h1, h2] = servers.servers;
  await runOk('deploy', '--yes', ...programOf(engine));
  t.regex(await runOk('invite', 'ann', '--role', 'writer'), /the portal must be running: quorate deploy/);
  await runOk('deploy', '--yes');
  t.regex(await runOk('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);
  const { link, code } = JSON.parse((await quorate('invite', 'ann', '--json')).stdout).invitations[0];
  process.env.CODE = code;
  const kit = join(dir, 'ann');
  await runOk('join', link, '--code-env', 'CODE', '--out', kit);
  t.regex((await quorate('user', 'kit', kit)).stdout, /signed in as ann, with the roles writer/);
  t.regex(await h1.run('systemd-analyze security --no-pager quorate-portal | tail -n 1'), /: 1\.\d OK/);

  const plan = join(dir, 'quorate.yaml');
  const edit = async (change: (text: string) => string) => writeFile(plan, change(await readFile(plan, 'utf8')));
  await edit((text) =>
    text.replace(`\n  host: ${h1.address}`, `\n  host: ${h2.address}`).replace('member: m1', 'member: m2'),
  );
  const [, address = ''] = /renew\.sh --portal '(.*)'/.exec(await runOk('deploy', '--yes')) ?? [];
  t.is(
    await h1.run(
      'ls -d /opt/quorate-tools /etc/systemd/system/quorate-portal.service /etc/quorate/portal 2>/dev/null || true',
    ),
    '',
  );
  await runOk('member', 'remove', 'm1', '--yes');
  await until(
    'the kit renews at the moved portal',
    async () => (await quorate('user', 'renew', kit, '--portal', address)).code === 0,
  );
  await runOk('user', 'kit', kit);

  await edit((text) => text.replace(/^portal:\n(?: .*\n)*/m, ''));
  await runOk('deploy', '--yes');
  t.is(await h2.run('systemctl is-active quorate-portal || true'), 'inactive\n');
  t.regex(await runOk('deploy'), /m2 \(10\.78\.0\.12\): up to date\n/);
});

// Nobody signs in, so the provider need not run. Without a warning, the running portal has reported the plan's
// settings.
onServers.serial(`apply uploads the portal's settings, and restarts no member: ${engine}`, async (t) => {
  const booted = await bootInstalledServers(t, 1);
  const [h1] = booted.servers;
  const { dir, quorate, runOk } = await adminIn(t, booted);
  const plan = join(dir, 'quorate.yaml');
  await writeFile(
    plan,
    `version: 1
cluster: { name: demo, ${engineText(engine)}, run: systemd, ssh: { config: ${booted.sshConfig}, user: admin } }
members: [{ name: m1, host: ${h1.address} }]
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
portal:
  host: ${h1.address}
  signIn: { issuer: 'https://${h1.address}:9443', clientId: first, roles: { dev: [root] } }
`,
  );
  const edit = async (from: string, to: string) => writeFile(plan, (await readFile(plan, 'utf8')).replace(from, to));
  const onHost = async () => JSON.parse(await h1.run('cat /etc/quorate/portal/portal.json')).signIn;
  const member = () => h1.run('systemctl show -p InvocationID quorate etcd && cat /etc/quorate/member.env');
  const outdated = /still uses the previous portal\.signIn/;
  await runOk('deploy', '--yes', ...programOf(engine));
  const { stdout, stderr } = await quorate('status');
  t.regex(stdout + stderr, /set portal\.member to m1/);
  await edit('portal:', 'portal:\n  member: m1');
  await runOk('deploy', '--yes');
  const before = await member();

  await edit('[root]', '[writer]');
  await h1.run('mv ~admin/.ssh ~admin/locked');
  t.like(await quorate('apply', '--yes'), { code: 1 });
  await h1.run('mv ~admin/locked ~admin/.ssh');
  await runOk('deploy', '--certificates', '--yes');
  t.deepEqual((await onHost()).roles, { dev: ['root'] });
  t.notRegex(await runOk('apply', '--yes'), outdated);
  t.deepEqual((await onHost()).roles, { dev: ['writer'] });
  t.is(await member(), before);

  await h1.run('systemctl stop quorate-portal');
  await edit('roles: { dev', 'blocked: [eve], roles: { dev');
  await runOk('apply', '--yes');
  t.deepEqual((await onHost()).blocked, ['eve'], 'a stopped portal is updated too');

  await edit('clientId: first', 'clientId: second');
  t.notRegex(await runOk('apply', '--yes'), outdated);
  t.is((await onHost()).clientId, 'second');
  await edit('dev:', 'ops:');
  t.notRegex(await runOk('deploy', '--yes'), outdated);
  t.deepEqual((await onHost()).roles, { ops: ['writer'] });
});
