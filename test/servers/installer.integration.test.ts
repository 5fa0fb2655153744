import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { findUnguarded, guardedCommands } from '../commands/guarded.js';
import type { Etcdctl } from '../support/etcdctl.js';
import { temporaryFolder } from '../support/folders.js';
import { installAsPredicted } from './dry-run.js';
import { type Admin, programOf, withCommandHost } from './quorate.js';
import { bootServers, onServers, type Server, type Servers } from './servers.js';
import { clientOf, copyInstaller, copyOf, folderWithPlan } from './site.js';

/** After the plan has replaced a user, `deploy --keep-access` neither deletes the old one nor adds the new one. */
async function checkKeptAccess(t: ExecutionContext, admin: Admin, asRoot: Etcdctl): Promise<void> {
  await admin.runOk('bootstrap');
  const plan = join(admin.dir, 'quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('name: app,', 'name: shop,'));
  const before = await asRoot('user', 'list');
  t.regex(before, /^app$/m);
  for (const route of [['--script', join(admin.dir, 'members')], []]) {
    const output = await admin.runOk('deploy', ...route, '--keep-access', '--yes');
    t.is(await asRoot('user', 'list'), before, output);
  }
}

async function checkRefusal(t: ExecutionContext, admin: Admin, words: readonly string[], says: RegExp): Promise<void> {
  const { code, stderr } = await admin.quorate(...words);
  t.is(code, 1, words.join(' '));
  t.regex(stderr, says, words.join(' '));
}

/** These do not ask the hosts. They work on this machine, or run other commands, which do. */
const withoutHosts = /^(init|up|down|cert ca-request) /;

async function checkOutdatedCopy(t: ExecutionContext, network: Servers<1>, admin: Admin): Promise<void> {
  const outdated = await copyOf(t, network, admin);
  await admin.runOk('role', 'add', 'ops', '--read', '/ops/');
  const lines = guardedCommands(temporaryFolder(t)).filter((line) => !withoutHosts.test(line));
  t.deepEqual(await findUnguarded(lines, (line) => outdated.quorate(...line.split(' ')), /is an outdated copy/), []);
}

async function checkOtherCluster(t: ExecutionContext, network: Servers<1>): Promise<void> {
  const other = await folderWithPlan(t, network, { engine: 'etcd', name: 'events' });
  for (const options of [programOf('etcd'), ['--remove', '--data']])
    await checkRefusal(t, other, ['deploy', '--yes', ...options], /hosts belong to another cluster/);
}

/** Both a check of the host and a check of the program stop a change before the member is restarted. */
async function checkUnfitHost(t: ExecutionContext, admin: Admin, host: Server): Promise<void> {
  await host.run('mv /usr/local/bin/etcd /root/etcd; install /bin/false /usr/local/bin/etcd');
  await checkRefusal(t, admin, ['restart', '--yes'], /etcd does not run/);
  await host.run('mv /root/etcd /usr/local/bin/etcd');
  // The metrics port that goes with the new client port.
  await host.run('systemd-run --quiet --socket-property=ListenStream=2481 sleep infinity');
  const move = ['apply', '--live', '--yes', '--set', 'members[m1].clientPort=2479'];
  await checkRefusal(t, admin, move, /2481.* in use/);
}

onServers.test('a host refuses older and foreign folders, and changes that it is unfit for', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  await installAsPredicted(t, host);
  const old = await copyOf(t, network, admin);
  const revocation = await admin.quorate('cert', 'revoke', 'eve', '--yes');
  t.is(revocation.code, 1);
  t.regex(revocation.stderr, /the revoked certificate of eve still works at m1/);
  t.regex(revocation.stderr, /to install the revocation list: .*then, to close the connections that it has opened/s);
  t.regex(await admin.runOk('status'), /the revoked certificate of eve still works at m1/);
  await copyInstaller(admin, host, 'install.sh');
  await host.run('sh install.sh');
  t.notRegex(await admin.runOk('status'), /revoked certificate/);
  t.regex(await admin.runOk('status'), /a certificate of eve was revoked, but etcd keeps serving connections/);

  const list = join(host.disk, 'etc/quorate-crl/ca.crl.der');
  t.regex(await old.runOk('deploy', '--recover', '--crl', list, '--yes'), /imported 1 revocation/);
  await copyInstaller(old, host, 'install.sh');
  await t.throwsAsync(host.run('sh install.sh'), { message: /deployed from a newer copy/ });
  await host.run('sh install.sh --recover');
  await checkKeptAccess(t, old, await clientOf(t, network, old, 'root'));
  await checkOutdatedCopy(t, network, old);
  await checkOtherCluster(t, network);
  await checkUnfitHost(t, old, host);

  await copyInstaller(await folderWithPlan(t, network, { engine: 'etcd' }), host, 'fresh.sh');
  await host.run('sh fresh.sh --replace-ca && sh fresh.sh --uninstall');
  await t.throwsAsync(host.run('sh install.sh --uninstall --data'), { message: /trusts another CA/ });
  t.is(await host.run('ls /var/lib/etcd'), 'member\n');
  await host.run('sh fresh.sh --uninstall --data && test ! -e /var/lib/etcd');
});
