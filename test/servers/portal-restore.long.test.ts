import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';

onServers.test('a portal beside a member knows after a restore who was removed, and who joined', async (t) => {
  const booted = withCommandHost(t, await bootInstalledServers(t, 1));
  const [h1] = booted.servers;
  const { dir, quorate, runOk } = await adminIn(t, booted);
  await writeFile(
    join(dir, 'quorate.yaml'),
    `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ${booted.sshConfig}, user: admin } }
members: [{ name: m1, host: ${h1.address} }]
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
portal: { host: ${h1.address}, member: m1 }
`,
  );
  const isHealthy = async () => (await h1.run('curl -sk https://localhost:8443/healthz || true')) === 'ok\n';
  const joined = async (name: string, folder: string): Promise<string> => {
    const { link, code } = JSON.parse((await quorate('invite', name, '--role', 'writer', '--json')).stdout)
      .invitations[0];
    process.env.CODE = code;
    await runOk('join', link, '--code-env', 'CODE', '--out', join(dir, folder));
    return join(dir, folder);
  };
  await runOk('deploy', '--yes');
  await until('the portal is healthy', isHealthy);
  const dan = await joined('dan', 'dan');
  await runOk('snapshot', 'save', join(dir, 'snapshot.db'));
  t.notRegex(await runOk('user', 'remove', 'dan', '--yes'), /the portal did not answer/);
  const eve = await joined('eve', 'eve');

  await runOk('snapshot', 'restore', join(dir, 'snapshot.db'));
  await runOk('deploy', '--restore', '--yes');
  t.notRegex(await runOk('user', 'list'), /\bdan\b/);
  await until('the portal is healthy again', isHealthy);
  await runOk('user', 'renew', eve);
  await joined('dan', 'dan-again');
  t.regex((await quorate('user', 'renew', dan)).stderr, /does not renew this certificate/);
  t.is((await quorate('user', 'kit', dan)).code, 1);
  t.regex(await runOk('user', 'remove', 'eve', '--yes'), /revoked 2 certificates/);
});
