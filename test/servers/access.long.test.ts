import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bootInstalledServers } from './installed.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';

onServers.test('deploy revokes what the plan has narrowed, and a renewal does not', async (t) => {
  const booted = withCommandHost(t, await bootInstalledServers(t, 1));
  const { dir, quorate, runOk } = await adminIn(t, booted);
  const plan = join(dir, 'quorate.yaml');
  await writeFile(
    plan,
    `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ${booted.sshConfig}, user: admin } }
members: [{ name: m1, host: ${booted.servers[0].address} }]
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }]
`,
  );
  const put = () => quorate('kv', 'put', '/app/a', '1', '--as', 'app');
  await runOk('deploy', '--yes');

  await writeFile(plan, (await readFile(plan, 'utf8')).replace('readwrite', 'read'));
  t.regex((await quorate('init', '--yes')).stderr, /^error: .*edits.*quorate apply/ms);
  await runOk('cert', 'renew', '--all', '--yes');
  t.is((await put()).code, 0);
  await runOk('deploy', '--yes');
  t.regex((await put()).stderr, /permission denied/);
});
