import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { serviceName } from '../../wizard/plan/plan.ts';
import { engineNames } from '../../wizard/plan/values.ts';
import { testEngine } from '../support/engines.ts';
import { recordPlan } from '../support/record.ts';
import { readState, writeState } from '../support/state.ts';
import { until } from '../support/wait.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith, type Server, type Servers } from './servers.ts';
import { clientOf, copyInstaller, copyOf, folderWithPlan, refused, stateOf } from './site.ts';

// The checks of each engine share one server, and follow each other.

const engine = testEngine();

interface Site {
  readonly t: ExecutionContext;
  readonly engine: EngineName;
  readonly network: Servers<1>;
  readonly host: Server;
  /** The newest copy of DIR. */
  admin: Admin;
}

const outdated = /is an outdated copy: .*nothing was changed/;

async function otherClustersAreRefused({ t, engine, network, host }: Site): Promise<void> {
  const before = await stateOf(host);
  const ports = ', clientPort: 2479, peerPort: 2480';
  for (const other of engineNames) {
    const events = await folderWithPlan(t, network, { engine: other, name: 'events', ports });
    t.regex(await refused(t, events, 'deploy', '--yes', ...programOf(other)), /member m1 of cluster demo/);
    t.regex(await refused(t, events, 'deploy', '--remove', '--yes', '--data'), /member m1 of cluster demo/);
  }
  const pods = await folderWithPlan(t, network, { engine: 'etcd', name: 'events', run: 'static-pod', ports });
  t.regex(await refused(t, pods, 'deploy', '--remove', '--yes', '--data'), /member m1 of cluster demo/);
  await copyInstaller(pods, host, 'events.sh');
  for (const args of ['', '--uninstall --data'])
    await t.throwsAsync(host.run(`sh events.sh ${args}`), { message: /this host has member m1 of cluster demo/ });

  const sameName = await folderWithPlan(t, network, { engine });
  for (const args of [[], ['--remove', '--data']])
    t.regex(
      await refused(t, sameName, 'deploy', '--yes', ...args),
      /trust a CA that .* does not have[\s\S]*--replace-ca/,
    );
  t.false((await readdir(sameName.dir)).includes('pki'));
  t.is(await stateOf(host), before);
}

const deleteOwnerRecord = 'find /etc/quorate* -name deployment -delete';

async function revocationsStayWithoutRecord({ t, network, host, admin }: Site): Promise<void> {
  const old = await copyOf(t, network, admin);
  await copyInstaller(old, host, 'old.sh');
  await admin.runOk('user', 'add', 'guest', '--role', 'writer');
  await admin.runOk('user', 'remove', 'guest', '--yes');
  await host.run(deleteOwnerRecord);
  const before = await stateOf(host);
  t.regex(await refused(t, old, 'deploy', '--yes'), /m1: it rejects 1 certificate that this copy has not revoked/);
  t.regex(await refused(t, old, 'bootstrap'), outdated);
  for (const args of ['', '--recover'])
    await t.throwsAsync(host.run(`sh old.sh ${args}`), { message: /it lacks revocations that this host has/ });
  t.is(await stateOf(host), before);
}

async function filesAreRenamedIntoPlace({ t, host, admin }: Site): Promise<void> {
  await host.run('chmod 751 /etc/systemd');
  const trace = 'strace -f -y -qq -e trace=%file,fchmod -o /root/trace -p $(systemctl show --value -p MainPID ssh)';
  await host.run(`systemd-run --quiet --unit=trace ${trace}`);
  await admin.runOk('cert', 'renew', 'm1', '--yes');
  await admin.runOk('cert', 'crl', '--renew', '--yes');
  await host.run('systemctl stop trace');
  const calls = await readFile(join(host.disk, 'root/trace'), 'utf8');
  t.deepEqual(calls.match(/chmod.*["<]\/?etc(\/systemd(\/system)?)?\/?[">].*/g), null);
  t.deepEqual(
    calls
      .match(/(unlink.*ca\.crl\.der"|open.*etc\/quorate-crl\/ca\.crl\.der", O_WRONLY).*/g)
      ?.filter((call) => !call.includes('/run/')) ?? [],
    [],
  );
  t.regex(calls, /rename.*"\/etc\/quorate-crl\/ca\.crl\.der"/);
  t.is(await host.run('stat -c %a /etc /etc/systemd /etc/quorate /etc/quorate-crl'), '755\n751\n700\n755\n');
}

async function unexpectedRestartIsReported({ t, engine, host, admin }: Site): Promise<void> {
  const crash = `#!/bin/sh\nrm /usr/local/bin/tar\nsystemctl restart ${serviceName({ engine })}\nexec /bin/tar "$@"\n`;
  await writeFile(join(host.disk, 'usr/local/bin/tar'), crash, { mode: 0o755 });
  t.regex(await admin.runOk('cert', 'crl', '--renew', '--yes'), /warning: m1 restarted unexpectedly/);
}

async function tcshRunsNoScript({ t, host, admin }: Site): Promise<void> {
  const before = await stateOf(host);
  await host.run(
    'usermod --shell /usr/bin/tcsh root 2>/dev/null || sed -i "/^root:/ s,[^:]*$,/usr/bin/tcsh," /etc/passwd',
  );
  t.regex(await admin.runOk('deploy', '--dry-run'), /m1 .*: up to date/);
  await host.run("sed -i '/^root:/ s,[^:]*$,/bin/bash,' /etc/passwd");
  t.is(await stateOf(host), before);
}

async function oldCopiesAreRefused(site: Site): Promise<void> {
  const { t, network, host, admin } = site;
  const eve = await clientOf(t, network, admin, 'eve');
  t.is(await eve('put', '/app/x', 'kept'), 'OK');
  const [old, diverged] = [await copyOf(t, network, admin), await copyOf(t, network, admin)];
  await copyInstaller(old, host, 'old.sh');
  // Commands that change nothing leave all copies current.
  await old.runOk('bootstrap');
  await admin.runOk('user', 'add', 'ann', '--role', 'writer');
  t.regex(await refused(t, old, 'access', 'apply', '--prune'), outdated);
  await t.throwsAsync(host.run('sh old.sh'), { message: /this host was deployed from a newer copy/ });

  // One change each, made while the host does not answer.
  const plan = join(diverged.dir, 'quorate.yaml');
  const text = await readFile(plan, 'utf8');
  await writeFile(plan, text.replace('ssh: {', 'ssh: { port: 23,'));
  await recordPlan(diverged.dir);
  const unconfirmed = /no host can confirm .* so it can't grant access; nothing was changed.*cluster\.filesOnly/s;
  await admin.runOk('user', 'revoke', 'eve', 'writer', '--yes');
  for (const line of ['user add bob --role writer', 'user grant eve writer', 'invite bob', 'access apply', 'bootstrap'])
    t.regex(await refused(t, diverged, ...line.split(' '), '--yes'), unconfirmed);
  await refused(t, diverged, 'apply', '--yes');
  t.is(await eve('put', '/app/x', 'again'), 'refused');
  await admin.runOk('user', 'grant', 'eve', 'writer');
  await diverged.runOk('access', 'apply', '--yes');
  await diverged.runOk('snapshot', 'save', join(diverged.dir, 'a.db'));
  t.regex(await diverged.runOk('user', 'revoke', 'app', 'writer', '--no-restart'), /warning: no host can confirm/);
  await diverged.quorate('apply', '--yes', '--no-restart', '--set', 'cluster.filesOnly=true');
  await diverged.runOk('user', 'grant', 'app', 'writer');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('port: 23,', ''));
  t.regex(await refused(t, diverged, 'deploy', '--yes'), outdated);

  await rm(join(admin.dir, 'run'), { recursive: true });
  await admin.runOk('user', 'remove', 'eve', '--yes');
  const before = await stateOf(host);
  const commands = [
    'deploy --yes',
    'deploy --remove --yes',
    'upkeep',
    'user add eve',
    'invite eve',
    'member add m2 10.78.0.12',
  ];
  for (const command of commands) t.regex(await refused(t, old, ...command.split(' ')), outdated);
  t.is(await stateOf(host), before);

  // The newest copy is lost.
  t.regex(await old.runOk('deploy', '--recover', '--yes'), /imported 1 revocation[\s\S]*quorate user remove eve/);
  await old.runOk('deploy', '--yes');
  t.is(await eve('put', '/app/x', 'back'), 'refused');
  await old.runOk('user', 'remove', 'eve', '--yes');
  t.regex(await refused(t, admin, 'bootstrap'), outdated);
  site.admin = old;
}

async function newCaIsInstalledOnRequest(site: Site): Promise<void> {
  const { t, engine, network, host, admin } = site;
  const fresh = await folderWithPlan(t, network, { engine });
  await copyInstaller(fresh, host, 'fresh.sh');
  await t.throwsAsync(host.run('sh fresh.sh'), { message: /this host trusts another CA/ });
  await fresh.runOk('deploy', '--yes', '--replace-ca');
  t.is(await (await clientOf(t, network, fresh, 'app'))('get', '/app/x', '--print-value-only'), 'kept');
  t.regex(await refused(t, admin, 'deploy', '--yes'), /trust a CA that .* does not have/);
  site.admin = fresh;
}

async function dataIsNeitherReplacedNorDeletedByMistake({ t, engine, network, host, admin }: Site): Promise<void> {
  const unit = serviceName({ engine });
  t.regex(await refused(t, admin, 'member', 'replace', 'm1', '10.78.0.1', '--yes'), /the last voter/);
  t.regex(await refused(t, admin, 'member', 'add', 'm2', '10.78.0.1', '--yes'), /port 22/);

  await host.run(`systemctl stop ${unit}; mv /var/lib/${unit} /root/data`);
  writeState(admin.dir, 'hosts', '{');
  t.regex(await refused(t, admin, 'deploy', '--yes'), /state\.json is damaged in "hosts"\nhint: /);
  // As in a folder of an earlier release whose run/ was deleted.
  writeState(admin.dir, 'hosts', undefined);
  writeState(admin.dir, 'lineage', { ...readState(admin.dir, 'lineage'), members: [] });
  t.regex(await refused(t, admin, 'deploy', '--yes'), /the data of m1 is gone/);
  await copyInstaller(admin, host, 'fresh.sh');
  await t.throwsAsync(host.run('sh fresh.sh'), { message: /the data of m1 is gone/ });
  await host.run(`mv /root/data /var/lib/${unit}`);

  await admin.runOk('deploy', '--remove', '--yes');
  for (const name of ['demo', 'events'])
    await refused(t, await folderWithPlan(t, network, { engine, name }), 'deploy', '--remove', '--yes', '--data');
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  const app = await clientOf(t, network, admin, 'app');
  await until('the data is there', async () => (await app('get', '/app/x', '--print-value-only')) === 'kept');
}

onServersWith('tcsh', 'strace', 'etcdctl').test(
  `only the newest copy of its own folder changes a host: ${engine}`,
  async (t) => {
    const network = withCommandHost(t, await bootServers(t, 1));
    const admin = await folderWithPlan(t, network, { engine });
    const site: Site = { t, engine, network, host: network.servers[0], admin };
    await admin.runOk('deploy', '--yes', ...programOf(engine));
    await site.host.run(deleteOwnerRecord);
    await otherClustersAreRefused(site);
    await revocationsStayWithoutRecord(site);
    await admin.runOk('deploy', '--yes');
    await filesAreRenamedIntoPlace(site);
    await unexpectedRestartIsReported(site);
    await tcshRunsNoScript(site);
    await oldCopiesAreRefused(site);
    await newCaIsInstalledOnRequest(site);
    await dataIsNeitherReplacedNorDeletedByMistake(site);
  },
);
