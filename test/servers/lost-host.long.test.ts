import { appendFile, copyFile, cp, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { onServers, type Server } from './servers.ts';
import { clientOf, folderWithPlan, refused } from './site.ts';

const engine = testEngine();

const runUpkeep = (hosts: readonly Server[]): Promise<unknown> =>
  Promise.all(hosts.map((host) => host.run('systemctl start quorate-upkeep.service')));

/**
 * Powers off the leader's host.
 * @returns the name of its member, and the other hosts
 */
async function loseLeader(t: ExecutionContext, { quorate }: Admin, hosts: readonly Server[]) {
  const { members } = JSON.parse((await quorate('status', '--json')).stdout);
  const at = members.findIndex(({ state }: { state: string }) => state === 'leader');
  await (hosts[at] ?? t.fail('there is no leader')).stop();
  return { lost: `m${at + 1}`, lostHost: hosts[at]?.address ?? '', others: hosts.toSpliced(at, 1) };
}

const unit = serviceName({ engine });

onServers.serial(`${engine}: with the former leader's host off, recover finds a current backup`, async (t) => {
  endsBroken(t, "the second cluster's data is gone");
  const network = withCommandHost(t, await bootInstalledServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine });
  await appendFile(join(admin.dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  await admin.runOk('apply', '--live', '--yes', ...programOf(engine));
  await admin.runOk('kv', 'put', '/app/a', 'kept');
  await runUpkeep(network.servers);
  const { lost, others } = await loseLeader(t, admin, network.servers);
  const { stdout } = await admin.quorate('status');
  t.regex(stdout, new RegExp(`newest backup on a host: /var/backups/quorate/demo-\\S+ at (?!${lost})m\\d`));

  for (const host of others) await host.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`);
  const recovery = await admin.runOk('recover', '--drop', lost, '--yes');
  t.regex(recovery, new RegExp(`restore (?!${lost})m\\d:demo-`));
  const app = await clientOf(t, { ...network, servers: others }, admin, 'app');
  t.is(await app('get', '/app/a'), '/app/a\nkept');

  // A new cluster with the same name, on a host that has the backups of this one.
  await admin.runOk('deploy', '--remove', '--data', '--yes');
  const [host = t.fail()] = others;
  const next = await folderWithPlan(t, { ...network, servers: [host] }, { engine });
  await appendFile(join(next.dir, 'quorate.yaml'), 'upkeep: { onHosts: true }\n');
  await next.runOk('apply', '--live', '--yes', ...programOf(engine));
  t.regex((await next.quorate('snapshot', 'list')).stdout, /^m1:demo-\S+ \(other cluster\)/m);
  await host.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`);
  t.regex(await refused(t, next, 'recover', '--yes'), /is a backup of another cluster named demo/);
});

onServers.serial(`${engine}: without SSH, status and recover lead to the backup on a surviving host`, async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 4));
  const [h1, h2, h3, spare] = network.servers;
  const admin = await folderWithPlan(t, { ...network, servers: [h1, h2, h3] }, { engine });
  const { dir, runOk, quorate } = admin;
  const planFile = join(dir, 'quorate.yaml');
  const plan = `${(await readFile(planFile, 'utf8')).replace('run: systemd', '$&, filesOnly: true')}upkeep: { onHosts: true }\n`;
  await writeFile(planFile, plan);
  const install = async (name: string, host: Server): Promise<void> => {
    await runOk('deploy', name, '--script', join(dir, 'scripts'), ...programOf(engine));
    await copyFile(join(dir, `scripts/install-${name}.sh`), join(host.disk, 'root/install.sh'));
    await host.run('sh install.sh');
  };
  const untilHealthy = () => until('the cluster is healthy', async () => (await quorate('status')).code === 0);
  const hosts = new Map([h1, h2, h3].map((host, at) => [`m${at + 1}`, host]));
  for (const [name, host] of hosts) await install(name, host);
  await untilHealthy();
  await runOk('bootstrap', '--yes');
  await runOk('kv', 'put', '/app/a', 'kept');
  await runUpkeep([h1, h2, h3]);

  const { lost, lostHost, others } = await loseLeader(t, admin, [h1, h2, h3]);
  await others[0]?.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`);
  const { stdout } = await quorate('status');
  const [, path = '', holder = ''] = /newest backup on a host: (\S+) at (\w+)/.exec(stdout) ?? t.fail(stdout);
  t.is(hosts.get(holder), others[1]);
  t.regex(await refused(t, admin, 'recover', '--yes'), /copy the newest \/var\/backups\/quorate\/demo-\*\.db/);

  await writeFile(planFile, plan.replace(lostHost, spare.address));
  hosts.set(lost, spare);
  await install(lost, spare);
  const file = join(dir, basename(path));
  await copyFile(join(others[1]?.disk ?? '', path), file);
  t.regex(await runOk('snapshot', 'restore', file, '--yes'), /stop the member/);
  const folder = `/var/lib/${unit}`;
  for (const host of hosts.values()) await host.run(`systemctl stop ${unit}; rm -rf ${folder}/*`);
  for (const [name, host] of hosts) {
    await cp(join(dir, 'restored', name), join(host.disk, folder), { recursive: true });
    await host.run(`chown -R --reference=${folder} ${folder}; systemctl start --no-block ${unit}`);
  }
  await untilHealthy();
  await runOk('bootstrap', '--yes');
  const app = await clientOf(t, { ...network, servers: [spare] }, admin, 'app');
  t.is(await app('get', '/app/a'), '/app/a\nkept');
});
