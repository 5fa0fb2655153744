import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bothEngines } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan, writeMemberFiles } from './site.ts';

for (const engine of bothEngines)
  onServers.serial(`${engine}: restart keeps the quorum over SSH, and applies no edit`, async (t) => {
    const network = withCommandHost(t, await bootInstalledServers(t, 3));
    const admin = await folderWithPlan(t, network, { engine });
    const { servers } = network;
    const [h1, , h3] = servers;
    const unit = engine === 'etcd' ? 'etcd' : 'quorate';
    const show = (property: string): Promise<string[]> =>
      Promise.all(servers.map((host) => host.run(`systemctl show --value -p ${property} ${unit}`)));
    await admin.runOk('deploy', '--yes', ...programOf(engine));
    const planFile = join(admin.dir, 'quorate.yaml');
    const plan = await readFile(planFile, 'utf8');
    await writeFile(planFile, plan.replace(`engine: ${engine}`, '$&, settings: { max-request-bytes: 1000 }'));
    await writeMemberFiles(admin);

    const before = await show('InvocationID');
    await admin.runOk('restart');
    t.false((await show('InvocationID')).some((id) => before.includes(id)));
    // The hosts share one clock. Each member has to be back before the next one stops.
    const [stops, starts] = [await show('ActiveExitTimestampMonotonic'), await show('ActiveEnterTimestampMonotonic')];
    const outages = stops.map((stop, at) => [Number(stop), Number(starts[at])] as const).sort(([a], [b]) => a - b);
    t.true(outages.slice(1).every(([stop], at) => stop > (outages[at]?.[1] ?? stop)));

    await h3.run(`systemctl stop ${unit}`);
    const [first] = await show('InvocationID');
    t.like(await admin.quorate('restart', 'm1'), { code: 1 });
    t.is((await show('InvocationID'))[0], first);
    await admin.runOk('restart', 'm1', 'm3');
    for (const host of [h1, h3]) {
      const app = await clientOf(t, { ...network, servers: [host] }, admin, 'app');
      t.is(await app('put', '/app/a', 'x'.repeat(2000)), 'OK');
    }
  });

onServers.serial('without SSH, restart prints commands that work, with the leader last', async (t) => {
  endsBroken(t, 'm3 stays down');
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine: 'etcd', run: 'systemd, filesOnly: true' });
  const hosts = new Map(network.servers.map((host, at) => [`m${at + 1}`, host]));
  await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...programOf('etcd'));
  for (const [name, host] of hosts) {
    await copyFile(join(admin.dir, `scripts/install-${name}.sh`), join(host.disk, 'root/install.sh'));
    await host.run('sh install.sh');
  }
  await admin.runOk('bootstrap', '--yes');
  const { members } = JSON.parse((await admin.quorate('status', '--json')).stdout);
  const leader = members.find(({ state }: { state: string }) => state === 'leader').name;

  const { code, stdout } = await admin.quorate('restart', '--json');
  const { left }: { left: readonly { member: string; shell: string }[] } = JSON.parse(stdout);
  t.deepEqual([code, left.length, left.at(-1)?.member], [2, 3, leader]);
  for (const { member, shell } of left) {
    await hosts.get(member)?.run(shell);
    await until('all members serve', async () => (await admin.quorate('status')).code === 0);
  }
  await hosts.get('m3')?.run('systemctl stop etcd');
  await until('the others have a leader', async () => /leader/.test((await admin.quorate('status', '--json')).stdout));
  t.like(await admin.quorate('restart', 'm1'), { code: 1 });
});
