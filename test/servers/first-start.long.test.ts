// A new etcd cluster has its users and auth from its first response on, and only a new member gets that data.

import { appendFile, copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { endsBroken } from '../support/final-checks/index.ts';
import { startForbiddenWriter } from '../support/first-answers.ts';
import { until } from '../support/wait.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server, type Servers } from './servers.ts';
import { clientOf, folderWithPlan, stateOf } from './site.ts';
import { fireTimers } from './timers.ts';

const withEtcd = programOf('etcd');

const tryForbiddenWrites = (t: ExecutionContext, { servers, admin }: Servers<3>, { dir }: Admin) =>
  startForbiddenWriter(
    t,
    dir,
    servers.map(({ address }) => `https://${address}:2379`),
    admin,
  );

/** Writes all installers, and copies each to /root/NAME on its host. */
async function copyInstallers(admin: Admin, servers: readonly Server[], name: string): Promise<void> {
  await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...withEtcd);
  for (const [at, { disk }] of servers.entries())
    await copyFile(join(admin.dir, `scripts/install-m${at + 1}.sh`), join(disk, 'root', name));
}

const hide = (host: Server, program: string): Promise<string> =>
  host.run(`mv /usr/bin/${program} /usr/bin/${program}.away`);

onServers.serial('installers from different times give one etcd with auth and backups', async (t) => {
  endsBroken(t, 'm3 is uninstalled by hand');
  const network = withCommandHost(t, await bootServers(t, 3));
  const { servers } = network;
  const [h1, h2, h3] = servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd', run: 'systemd, filesOnly: true' });
  await appendFile(join(admin.dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  await copyInstallers(admin, servers, 'early.sh');
  const firstAnswers = await tryForbiddenWrites(t, network, admin);
  t.regex(await h1.run('sh early.sh --dry-run'), /would create the first data of m1/);
  t.regex(await h1.run('sh early.sh'), /it waits for its peers/);

  await admin.runOk('user', 'add', 'late', '--role', 'writer');
  await copyInstallers(admin, servers, 'late.sh');
  await t.throwsAsync(h2.run('sh late.sh'), { message: /is from installers with other users/ });
  t.notRegex(await h3.run('sh early.sh'), /has joined/);
  await until('there is a quorum', async () => (await admin.quorate('kv', 'put', '/app/a', '1')).code === 0);
  await hide(h2, 'curl');
  t.regex(await h2.run('sh late.sh'), /m2 has joined members from other installers/);
  t.regex(await h2.run('sh late.sh'), /result: unchanged/);
  t.deepEqual(await firstAnswers(), ['denied', 'denied', 'denied']);
  const [app, root] = [await clientOf(t, network, admin, 'app'), await clientOf(t, network, admin, 'root')];
  t.is(await app('put', '/app/a', 'kept'), 'OK');
  for (const { address } of servers)
    t.regex(await root('user', 'list', `--endpoints=${address}:2379`), /^app\neve\nroot$/);
  await until('the cluster is healthy', async () => (await admin.quorate('status')).code === 0);
  for (const host of servers) await fireTimers(host);
  t.regex((await admin.quorate('status')).stdout, /last good backup: \d/);

  t.regex(await h1.run('sh late.sh'), /m1 needs no restart/);
  t.is(await app('get', '/app/a', '--print-value-only'), 'kept');

  await h3.run('sh late.sh --uninstall --data');
  const before = await stateOf(h3).catch(String);
  await t.throwsAsync(h3.run('sh late.sh'), { message: /m3 has run in this cluster before/ });
  for (const host of [h1, h2]) await host.run('systemctl stop etcd');
  await copyInstallers(admin, servers, 'now.sh');
  await t.throwsAsync(h3.run('sh now.sh'), { message: /no other member responds and the cluster has run before/ });
  await h3.run(`sed -i '/^written-at /s/[0-9]*$/'$(($(date +%s) - 90000))/ early.sh`);
  await t.throwsAsync(h3.run('sh early.sh'), {
    message: /no other member responds and this installer is more than a day/,
  });
  t.regex(await h3.run('sh early.sh --ignore-quorum --dry-run'), /would create the first data of m3/);
  await Promise.all([h1, h2].map((host) => host.run('systemctl start etcd')));
  await hide(h3, 'curl');
  await t.throwsAsync(h3.run('sh late.sh'), { message: /m3 has run in this cluster before/ });
  await hide(h3, 'openssl');
  await t.throwsAsync(h3.run('sh late.sh'), { message: /can't ask the other members.*install openssl or curl/s });
  t.is(await stateOf(h3).catch(String), before);
  await h3.run('test ! -e /var/lib/etcd/member');
});

onServers.serial('over SSH, etcd starts with auth, also after a failed first start', async (t) => {
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine: 'etcd' });
  await admin.runOk('apply');
  const firstAnswers = await tryForbiddenWrites(t, network, admin);
  const failing = '/etc/systemd/system/etcd.service.d/fail.conf';
  for (const host of network.servers)
    await host.run(`mkdir -p "$(dirname ${failing})" && printf '[Service]\\nExecStartPre=false\\n' >${failing}`);
  t.like(await admin.quorate('deploy', '--yes', ...withEtcd), { code: 1 });
  for (const host of network.servers) await host.run(`test -e /var/lib/etcd/member/snap/db`);

  // The data of the failed attempt has eve, and is replaced.
  await admin.quorate('user', 'remove', 'eve', '--yes');
  for (const host of network.servers) await host.run(`systemctl stop etcd; rm ${failing}; systemctl daemon-reload`);
  await admin.runOk('deploy', '--yes', '--keep-access', ...withEtcd);
  t.deepEqual(await firstAnswers(), ['denied', 'denied', 'denied']);
  t.is(await (await clientOf(t, network, admin, 'root'))('user', 'list'), 'app\nroot');
});
