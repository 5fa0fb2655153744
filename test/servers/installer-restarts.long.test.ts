import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type EngineName, serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { execute } from '../support/programs.ts';
import { until } from '../support/wait.ts';
import { eventually } from './node.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';
import { clientOf, folderWithPlan, stateOf } from './site.ts';

const engine = testEngine();

async function installCluster(t: ExecutionContext, engine: EngineName) {
  const network = withCommandHost(t, await bootServers(t, 4));
  const founders = network.servers.slice(0, 3);
  const run = 'systemd, filesOnly: true, systemd: { Service: { Type: notify } }, settings: {}';
  const admin = await folderWithPlan(t, { ...network, servers: founders }, { engine, run });
  const planFile = join(admin.dir, 'quorate.yaml');
  // The portal has to start before there is a quorum.
  if (engine === 'included') await appendFile(planFile, `portal: { host: ${founders[0]?.address}, member: m1 }\n`);
  /** Leaves install.sh on each host. */
  const writeInstallers = async (settings: string, hosts: readonly Server[] = founders): Promise<void> => {
    const plan = await readFile(planFile, 'utf8');
    await writeFile(planFile, plan.replace(/settings:\s*\{.*?\}/s, `settings: { ${settings} }`));
    await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...programOf(engine));
    for (const [at, { disk }] of hosts.entries())
      await execute('cp', [join(admin.dir, `scripts/install-m${at + 1}.sh`), join(disk, 'root/install.sh')]);
  };
  await writeInstallers('');
  for (const host of founders) await host.run('sh install.sh');
  await admin.runOk('bootstrap', '--yes');
  const app = await clientOf(t, network, admin, 'app');
  const untilWritable = () => until('a put succeeds', async () => (await app('put', '/app/a', '1')) === 'OK');
  return { admin, hosts: network.servers, writeInstallers, untilWritable };
}

onServers.serial(`an installer keeps the quorum, and rolls back settings that do not start: ${engine}`, async (t) => {
  endsBroken(t, 'm3 stays down');
  const { admin, hosts, writeInstallers, untilWritable } = await installCluster(t, engine);
  const [h1, h2, h3, h4] = hosts;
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

  // A learner is a connected peer, but no part of the quorum.
  await until(
    'm4 is a learner',
    async () => (await admin.quorate('member', 'add', 'm4', h4.address, '--yes')).code === 2,
  );
  await writeInstallers('max-txn-ops: 200', hosts);
  await h4.run('sh install.sh');
  await eventually(() => h4.run("curl -s 127.0.0.1:2381/metrics | grep -x 'etcd_server_is_learner 1'"), 60);
  await h3.run(`systemctl stop ${unit}`);
  await writeInstallers('max-txn-ops: 300', hosts);
  await untilWritable();
  await t.throwsAsync(h2.run('sh install.sh'), { message: /connected to 2 of the 3 peers/ });
  t.regex(await h4.run('sh install.sh'), /restarting m4/);
});
