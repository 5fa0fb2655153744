import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type EngineName, serviceName } from '../../wizard/plan/plan.js';
import { engineNames } from '../../wizard/plan/values.js';
import { execute } from '../support/programs.js';
import { until } from '../support/wait.js';
import { programOf, withCommandHost } from './quorate.js';
import { bootServers, onServers } from './servers.js';
import { clientOf, folderWithPlan, stateOf } from './site.js';

async function installCluster(t: ExecutionContext, engine: EngineName) {
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine });
  const planFile = join(admin.dir, 'quorate.yaml');
  const plan = await readFile(planFile, 'utf8');
  /** Leaves install.sh on each host. */
  const writeInstallers = async (settings: string): Promise<void> => {
    await writeFile(planFile, plan.replace('cluster: {', `$& filesOnly: true, settings: { ${settings} },`));
    await admin.done('deploy', '--script', join(admin.dir, 'scripts'), ...programOf(engine));
    for (const [at, { disk }] of network.servers.entries())
      await execute('cp', [join(admin.dir, `scripts/install-m${at + 1}.sh`), join(disk, 'root/install.sh')]);
  };
  await writeInstallers('');
  await Promise.all(network.servers.map((host) => host.run('sh install.sh')));
  await admin.done('bootstrap', '--yes');
  const app = await clientOf(t, network, admin, 'app');
  const untilWritable = () => until('a put succeeds', async () => (await app('put', '/app/a', '1')) === 'OK');
  return { hosts: network.servers, writeInstallers, untilWritable };
}

for (const engine of engineNames)
  onServers.serial(`an installer keeps the quorum, and rolls back settings that do not start: ${engine}`, async (t) => {
    const { hosts, writeInstallers, untilWritable } = await installCluster(t, engine);
    const [h1, h2, h3] = hosts;
    const unit = serviceName({ engine });
    const readSettings = () => h2.run('cat /etc/quorate/member.env');

    const settings = await readSettings();
    await writeInstallers(`listen-metrics-urls: 'http://${h1.address}:9379'`);
    await t.throwsAsync(h2.run('sh install.sh'), { message: /was rolled back.*m2 is healthy/s });
    t.is(await readSettings(), settings);

    await writeInstallers('max-txn-ops: 200');
    const before = await stateOf(h2);
    const outages = {
      silent: `systemctl kill --signal STOP ${unit}`,
      stopped: `systemctl kill --signal CONT ${unit}; systemctl stop ${unit}`,
    };
    for (const [kind, outage] of Object.entries(outages)) {
      await h3.run(outage);
      await until('m2 misses its peer', async () =>
        /^etcd_network_active_peers.* 0$/m.test(await h2.run('curl -s 127.0.0.1:2381/metrics')),
      );
      await untilWritable();
      await t.throwsAsync(h2.run('sh install.sh'), { message: /lose its quorum.*--ignore-quorum/s }, kind);
      t.is(await stateOf(h2), before);
    }

    t.regex(await h2.run('sh install.sh --ignore-quorum'), /restarting m2.*m2 is healthy/s);
    t.regex(await h2.run('sh install.sh'), /m2 needs no restart/);
    await h3.run('sh install.sh');
    t.regex(await h1.run('sh install.sh'), /restarting m1.*m1 is healthy/s);
  });
