import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type EngineName, serviceName } from '../../wizard/plan/plan.ts';
import { engineNames } from '../../wizard/plan/values.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { releasedMain } from '../support/released.ts';
import { until } from '../support/wait.ts';
import { installAsPredicted } from './dry-run.ts';
import { adminAt, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan, stateOf } from './site.ts';

async function bootHost(t: ExecutionContext, engine: EngineName) {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine, run: 'systemd, filesOnly: true' });
  const planFile = join(admin.dir, 'quorate.yaml');
  const plan = await readFile(planFile, 'utf8');
  /**
   * Leaves install.sh on the host.
   * @param fields - of `cluster`
   */
  const write = async (fields = '', writer = admin): Promise<void> => {
    await writeFile(planFile, plan.replace('cluster: {', `$& ${fields}`));
    await copyInstaller(writer, host, 'install.sh', ...programOf(engine));
  };
  return { network, host, admin, write };
}

// The update from the last release is predicted on both engines.
const dryRunEngine = testEngine('etcd');

onServers.serial(`--dry-run predicts what an installer does: ${dryRunEngine}`, async (t) => {
  endsBroken(t, 'the member stays down');
  const unit = serviceName({ engine: dryRunEngine });
  const { host, admin, write } = await bootHost(t, dryRunEngine);
  await write();
  const first = await installAsPredicted(t, host);
  t.regex(first, /would create the system user.*would start m1/s);
  t.log(first);
  const setting = 'settings: { max-txn-ops: 200 },';
  await write(setting);
  t.regex(await installAsPredicted(t, host), /\+ ETCD_MAX_TXN_OPS="?200.*would restart m1/s);
  await admin.runOk('cert', 'renew', 'm1', '--yes');
  await write(setting);
  t.regex(await installAsPredicted(t, host), /would replace \S+server\.crt.*m1 needs no restart/s);
  // The path unit copies the certificates once more.
  await host.run('while systemctl list-jobs | grep -q quorate; do sleep 0.5; done');
  t.notRegex(await installAsPredicted(t, host), /^would/m);

  const state = await stateOf(host);
  const removal = await host.run(`mkdir -p /opt/${unit}/by-hand/bin; sh install.sh --uninstall --data --dry-run`);
  t.regex(removal, /would remove \S+peer\.key.*would remove \/opt.*would delete the data.*result: would change/s);
  t.notRegex(removal, /by-hand/);
  t.is(await stateOf(host), state);

  // This machine can't tell that a stopped member is installed.
  await host.run(`systemctl stop ${unit}`);
  await write('systemd: { Service: { User: other } },');
  for (const option of ['--dry-run', ''])
    await t.throwsAsync(host.run(`sh install.sh ${option}`), { message: /can't be changed to other/ });
});

for (const engine of engineNames) {
  const unit = serviceName({ engine });

  onServers.serial(`a host of the last release takes the update with at most one restart: ${engine}`, async (t) => {
    const { network, host, admin, write } = await bootHost(t, engine);
    await write('', adminAt(t, network, admin.dir, await releasedMain()));
    await host.run('sh install.sh');
    await admin.runOk('bootstrap', '--yes');
    const app = await clientOf(t, network, admin, 'app');
    t.is(await app('put', '/app/a', 'kept'), 'OK');
    const dropIn = `/etc/systemd/system/${unit}.service.d/own.conf`;
    await host.run(`printf '[Service]\\nTasksMax=4000\\n' | install -D -m 644 /dev/stdin ${dropIn}`);
    await host.run('systemctl daemon-reload');

    await write();
    t.regex(await installAsPredicted(t, host), engine === 'included' ? /would restart m1/ : /m1 needs no restart/);
    t.regex(await host.run('sh install.sh'), /m1 needs no restart/);
    t.is(await host.run(`systemctl show -P TasksMax ${unit}`), '4000\n');
    t.log((await host.run(`systemd-analyze security --threshold=16 ${unit}`)).trim().split('\n').at(-1));

    await write("settings: { listen-metrics-urls: 'http://10.78.0.99:9379' },");
    const failure = await t.throwsAsync(host.run('sh install.sh'), { message: /rolled back, and m1 is healthy again/ });
    t.notRegex(failure.message, /"level":/);
    t.log(failure.message);

    await host.run(`systemctl restart ${unit} && bash -c ': </dev/tcp/127.0.0.1/2379'`);
    await t.throwsAsync(host.run(`systemctl stop ${unit}; mv /var/lib/${unit} /root/disk; systemctl start ${unit}`));
    await until('the log has the cause', async () =>
      /data of this member is missing/.test(await host.run(`journalctl -u ${unit}`)),
    );
    await host.run(`mount --bind /root/disk /var/lib/${unit}`);
    await until('the member is back', async () => (await app('get', '/app/a')) === '/app/a\nkept');
  });
}

onServers.serial('an installer writes no data below a disk that is not mounted', async (t) => {
  const { host, write } = await bootHost(t, 'etcd');
  await write('dataDir: /srv/disk/etcd,');
  await host.run('mkdir -p /var/disk /srv/disk; echo /var/disk /srv/disk none bind,nofail 0 0 >>/etc/fstab');
  for (const option of ['--dry-run', ''])
    t.regex(await host.run(`! sh install.sh ${option} 2>&1`), /not mounted at \/srv\/disk; nothing was changed/);
  t.is(await host.run('ls -A /srv/disk'), '');
  t.regex(await host.run('mount /srv/disk; sh install.sh'), /m1 is healthy/);
});
