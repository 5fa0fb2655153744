import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '../support/wait.ts';
import { programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan, stateOf, writeMemberFiles } from './site.ts';

onServers.test('on a host that Quorate has not installed, apply does its part and lists the rest', async (t) => {
  const network = await bootServers(t, 1);
  const [server] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  const install = async (): Promise<void> => {
    await copyInstaller(admin, server, 'install.sh', ...programOf('etcd'));
    await server.run('sh install.sh');
  };
  const edit = async (from: string, to: string): Promise<void> => {
    const path = join(admin.dir, 'quorate.yaml');
    await writeFile(path, (await readFile(path, 'utf8')).replace(from, to));
  };
  await install();
  t.like(JSON.parse((await admin.quorate('status', '--json')).stdout), { healthy: true }, 'playbooks wait for this');
  const app = await clientOf(t, network, admin, 'app');
  await admin.runOk('apply', '--live', '--yes');
  t.deepEqual([await app('put', '/app/a', '1'), await app('put', '/other', '1')], ['OK', 'refused']);

  t.regex((await admin.quorate('status')).stderr, /not renewed on the hosts automatically.*upkeep has saved none/s);

  const before = await stateOf(server);
  await edit('name: demo', 'name: demo, settings: { max-txn-ops: 64 }');
  await edit('readwrite', 'read');
  for (const words of [
    ['apply', '--live', '--yes'],
    ['plan', '--live'],
  ]) {
    const { code, stdout, stderr } = await admin.quorate(...words, '--debug');
    t.is(code, 2, stderr);
    t.regex(stdout, /! member m1 +needs its new files, and a restart/);
    t.regex(stderr, /^hint: .*quorate deploy --script /m);
    t.notRegex(stderr, /\bssh\b/);
  }
  t.is(await stateOf(server), before);
  t.is(await app('put', '/app/a', '2'), 'refused');

  await install();
  await until('the cluster matches', async () => (await admin.quorate('plan', '--live')).code === 0);

  await edit('max-txn-ops: 64', 'max-txn-ops: 32');
  await writeMemberFiles(admin);
  await install();
  await edit('max-txn-ops: 32', 'max-txn-ops: 64');
  await writeMemberFiles(admin);
  t.regex((await admin.quorate('plan', '--live')).stdout, /and a restart/, 'the undone edit was installed');

  await admin.runOk('user', 'add', 'leaver', '--read', '/app/');
  const removal = await admin.quorate('user', 'remove', 'leaver', '--yes');
  t.regex(removal.stderr, /^hint: to install the revocation list: quorate deploy /m);

  await edit('access:', '  - { name: m2, host: 10.78.0.12 }\n  - { name: m3, host: 10.78.0.13 }\naccess:');
  t.regex((await admin.quorate('apply', '--live', '--yes')).stderr, /can only be added one at a time/);
  await writeMemberFiles(admin);
  t.regex(await readFile(join(admin.dir, 'members/m2/etc/quorate/member.env'), 'utf8'), /CLUSTER_STATE="?existing/);
});
