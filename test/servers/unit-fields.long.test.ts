import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type EngineName, serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { nameEtcd, versionOfEtcd } from '../support/flawed-etcd.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server, type Servers } from './servers.ts';
import { clientOf, folderWithPlan } from './site.ts';

const engine = testEngine();

/** It tries once, at boot. */
const application = (unit: string): string => `[Unit]
Requires=${unit}.service
After=${unit}.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=bash -c ': </dev/tcp/127.0.0.1/2379'
[Install]
WantedBy=multi-user.target
`;

async function propertiesOf(host: Server, unit: string): Promise<Record<string, string>> {
  const lines = (await host.run(`systemctl show ${unit}`)).matchAll(/^(\w+)=(.*)$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
}

async function createSite<Booted extends Servers<1> | Servers<3>>(
  t: ExecutionContext,
  engine: EngineName,
  booted: Booted,
) {
  const network = withCommandHost(t, booted);
  const admin = await folderWithPlan(t, network, { engine });
  const planFile = join(admin.dir, 'quorate.yaml');
  const plan = await readFile(planFile, 'utf8');
  const setFields = (fields: string): Promise<void> => writeFile(planFile, plan.replace('cluster: {', `$& ${fields},`));
  return { network, admin, setFields };
}

const tuning = `systemd: { Unit: { After: [time-sync.target] }, Service: { Type: notify, Nice: 1, MemoryMax: 4G,
  IOSchedulingClass: best-effort, IOSchedulingPriority: 0, CPUQuota: 150%, Environment: [GOGC=90], RestartSec: 9 } }`;

const unit = serviceName({ engine });

onServers.serial(`a unit is ready when its member listens, and has the plan's directives: ${engine}`, async (t) => {
  const { network, admin, setFields } = await createSite(t, engine, await bootInstalledServers(t, 1));
  const [host] = network.servers;
  const connectsAtBoot = async (): Promise<void> => {
    await host.stop();
    await host.boot();
    t.like(await propertiesOf(host, 'application'), { ActiveState: 'active' });
  };
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  await writeFile(join(host.disk, 'etc/systemd/system/application.service'), application(unit));
  const dropIn = `/etc/systemd/system/${unit}.service.d/own.conf`;
  await host.run(`printf '[Service]\\nRestartSec=1\\n' | install -D -m 644 /dev/stdin ${dropIn}`);
  await host.run('systemctl enable application');
  await connectsAtBoot();

  await host.run(`kill $(systemctl show -P MainPID ${unit})`);
  await until('the member is back', async () => {
    const { NRestarts, ActiveState } = await propertiesOf(host, unit);
    return NRestarts === '1' && ActiveState === 'active';
  });

  await setFields(tuning);
  t.regex((await admin.quorate('plan', '--offline')).stdout, /\+ ?MemoryMax=4G/);
  t.regex((await admin.quorate('plan', '--live')).stdout, /MemoryMax=4G +was unset; restarts m1/);
  await admin.runOk('apply', '--live', '--yes');
  const properties = await propertiesOf(host, unit);
  t.like(properties, {
    Type: 'notify',
    Nice: '1',
    MemoryMax: String(4 * 2 ** 30),
    IOSchedulingPriority: '0',
    CPUQuotaPerSecUSec: '1.500000s',
    RestartUSec: '1s',
  });
  t.regex(properties.After ?? '', /time-sync\.target/);
  t.regex(await host.run(`cat /proc/${properties.MainPID}/environ`), /GOGC=90/);
  await connectsAtBoot();
  await admin.runOk('plan', '--live');
});

onServers.serial(`the first of three members starts alone, and a removed one stays down: ${engine}`, async (t) => {
  endsBroken(t, 'm3 is removed by hand');
  const { network, admin } = await createSite(t, engine, await bootInstalledServers(t, 3));
  const [h1, h2, h3] = network.servers;
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  await Promise.all(network.servers.map((host) => host.run(`systemctl stop ${unit}`)));
  await h1.run(`systemctl start ${unit}`);
  t.like(await propertiesOf(h1, unit), { ActiveState: 'active', NRestarts: '0' });
  for (const host of [h2, h3]) await host.run(`systemctl start ${unit}`);

  const root = await clientOf(t, network, admin, 'root');
  await until('m3 is removed', async () => {
    const list = await root('member', 'list');
    const [, id] = /^(\w+), started, m3,/m.exec(list) ?? [];
    if (id !== undefined) await root('member', 'remove', id);
    return id === undefined && list.includes(', m1,');
  });
  // Between restarts it would be "activating".
  await until('m3 stays down', async () =>
    /^(inactive|failed)$/.test((await propertiesOf(h3, unit)).ActiveState ?? ''),
  );
});

onServers.serial(
  '--etcd has to have the version of the plan, which a host then keeps without a download',
  async (t) => {
    const { admin } = await createSite(t, 'etcd', await bootServers(t, 1));
    await nameEtcd(admin.dir, '3.6.1');
    t.regex((await admin.quorate('deploy', '--yes', ...programOf('etcd'))).stderr, /etcdVersion is 3\.6\.1/);
    await nameEtcd(admin.dir, versionOfEtcd());
    await admin.runOk('deploy', '--yes', ...programOf('etcd'));
    await admin.runOk('plan', '--live');
  },
);
