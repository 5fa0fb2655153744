import { existsSync } from 'node:fs';
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { ExecutionContext } from 'ava';
import { findUnguarded, guardedCommands } from '../commands/guarded.ts';
import type { Etcdctl } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { recordPlan } from '../support/record.ts';
import { installAsPredicted } from './dry-run.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server, type Servers } from './servers.ts';
import { clientOf, copyInstaller, copyOf, folderWithPlan } from './site.ts';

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

/** Listens on the host until the socket unit `occupied` is stopped. */
const occupyClientPort = (host: Server): Promise<string> =>
  host.run('systemd-run --quiet --unit occupied --socket-property=ListenStream=2379 sleep infinity');

async function checkUnfitInstall(t: ExecutionContext, host: Server): Promise<void> {
  await occupyClientPort(host);
  await t.throwsAsync(host.run('sh install.sh'), { message: /port 2379 is in use by another program/ });
  await host.run('systemctl stop occupied.socket');
}

/** A new member's host is checked before the cluster gets the member. It leaves that member in the plan. */
async function checkUnfitNewHost(t: ExecutionContext, admin: Admin, spare: Server, asRoot: Etcdctl): Promise<void> {
  await occupyClientPort(spare);
  const before = await asRoot('member', 'list');
  const isRefused = async (...words: readonly string[]): Promise<void> => {
    await checkRefusal(t, admin, [...words, '--yes', ...programOf('etcd')], /port 2379 is in use/);
    t.is(await asRoot('member', 'list'), before, words.join(' '));
  };
  await isRefused('member', 'add', 'm2', spare.address);
  const plan = join(admin.dir, 'quorate.yaml');
  const entry = `  - { name: m2, host: ${spare.address}, joins: true }\n`;
  await writeFile(plan, (await readFile(plan, 'utf8')).replace(/^access:/m, `${entry}$&`));
  await isRefused('apply', '--live');
  t.false(existsSync(join(admin.dir, 'members/m2')), 'nothing is issued for it');
  await isRefused('deploy');
}

/** The plan must have a second member, which need not run. */
async function checkPartialRestore(t: ExecutionContext, admin: Admin): Promise<void> {
  await recordPlan(admin.dir);
  const snapshot = join(temporaryFolder(t), 'saved.db');
  await admin.runOk('snapshot', 'save', snapshot);
  await admin.quorate('snapshot', 'restore', snapshot);
  const { stderr } = await admin.quorate('deploy', 'm1', '--restore', '--yes');
  t.regex(stderr, /^error: a restored snapshot replaces the data of all members at once/m);
  await rm(join(admin.dir, 'restored'), { recursive: true });
}

/** `cert issue` changes nothing on the members, so only the hosts' copy of DIR shows it. */
async function checkSharedDir(t: ExecutionContext, network: Servers<1>, admin: Admin): Promise<void> {
  const key = await identityToRecipient(await generateX25519Identity());
  await appendFile(join(admin.dir, 'quorate.yaml'), `admins: [{ name: ops, key: ${key} }]\n`);
  await admin.runOk('deploy', '--yes');
  const colleague = await copyOf(t, network, admin);
  await admin.runOk('cert', 'issue', 'client', 'job');
  await checkRefusal(t, colleague, ['cert', 'issue', 'client', 'other'], /outdated copy: .* changed the cluster at /);
}

onServers.test('a host refuses older and foreign folders, and changes that it is unfit for', async (t) => {
  const booted = withCommandHost(t, await bootServers(t, 2));
  const [host, spare] = booted.servers;
  const network: Servers<1> = { ...booted, servers: [host] };
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await copyInstaller(admin, host, 'install.sh', ...programOf('etcd'));
  await checkUnfitInstall(t, host);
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
  const asRoot = await clientOf(t, network, old, 'root');
  await checkKeptAccess(t, old, asRoot);
  await checkOutdatedCopy(t, network, old);
  await checkOtherCluster(t, network);
  await checkUnfitHost(t, old, host);
  await checkSharedDir(t, network, old);
  await checkUnfitNewHost(t, old, spare, asRoot);
  await checkPartialRestore(t, old);

  await copyInstaller(await folderWithPlan(t, network, { engine: 'etcd' }), host, 'fresh.sh');
  await host.run('sh fresh.sh --replace-ca && sh fresh.sh --uninstall');
  await t.throwsAsync(host.run('sh install.sh --uninstall --data'), { message: /trusts another CA/ });
  t.is(await host.run('ls /var/lib/etcd'), 'member\n');
  await host.run('sh fresh.sh --uninstall --data && test ! -e /var/lib/etcd');
});
