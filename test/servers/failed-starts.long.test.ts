// A member that can't start, because of a change or because its data is gone, on both routes.

import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type EngineName, serviceName } from '../../wizard/plan/plan.ts';
import { version } from '../../wizard/version.ts';
import { testEngine } from '../support/engines.ts';
import { execute } from '../support/programs.ts';
import { lastRelease, releasedMain } from '../support/released.ts';
import { until } from '../support/wait.ts';
import { eventually, nodeAddress, startKubelet } from './node.ts';
import { type Admin, adminAt, adminIn, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, onServersWith } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan, refused } from './site.ts';

const engine = testEngine();

/** An address of the test network that no host has. */
const badSetting = "settings: { listen-metrics-urls: 'http://10.78.0.99:9379' },";

/** @returns a function that adds fields to `cluster` in the plan as it is now */
async function planEditor({ dir }: Admin): Promise<(fields: string) => Promise<void>> {
  const file = join(dir, 'quorate.yaml');
  const plan = await readFile(file, 'utf8');
  return (fields) => writeFile(file, plan.replace('cluster: {', `$& ${fields}`));
}

async function bootHost(t: ExecutionContext, engine: EngineName, run = 'systemd') {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine, run });
  const install = async (writer = admin): Promise<string> => {
    await copyInstaller(writer, host, 'install.sh', ...programOf(engine));
    return host.run('sh install.sh');
  };
  return { network, host, admin, install };
}

const unit = serviceName({ engine });
const data = `/var/lib/${unit}`;

onServers.serial(
  `a host of the last release takes the installer, and then stays down without its data: ${engine}`,
  async (t) => {
    const { network, host, admin, install } = await bootHost(t, engine, 'systemd, filesOnly: true');
    await install(adminAt(t, network, admin.dir, await releasedMain()));
    await eventually(() => host.run('curl -fs 127.0.0.1:2381/health'));
    await admin.runOk('bootstrap', '--yes');
    const app = await clientOf(t, network, admin, 'app');
    t.is(await app('put', '/app/a', 'kept'), 'OK');
    const dropIns = `/etc/systemd/system/${unit}.service.d`;
    await host.run(`mkdir ${dropIns}; printf '[Service]\\nTasksMax=4000\\n' >${dropIns}/own.conf`);

    if (engine === 'included' && version() !== lastRelease.version)
      t.regex((await admin.quorate('plan', '--live')).stdout, /m1 +runs \S+, this Quorate is/);
    // The included store is a part of the new release.
    t.regex(await install(), engine === 'included' ? /restarting m1.*m1 is healthy/s : /m1 needs no restart/);
    t.is(await app('get', '/app/a'), '/app/a\nkept');
    t.is(await host.run(`systemctl show -P TasksMax ${unit}`), '4000\n');
    t.notRegex(await admin.runOk('deploy', '--script', join(admin.dir, 'scripts')), /bootstrap/);

    await host.run(`systemctl stop ${unit}; mv ${data} /root/disk`);
    await host.stop();
    await host.boot();
    await eventually(() => host.run(`journalctl -u ${unit} | grep 'the data of this member is missing'`), 30);
    const status = await admin.quorate('status');
    t.is(status.code, 1);
    t.regex(status.stderr + status.stdout, /journalctl.*not mounted/s);
    await t.throwsAsync(host.run('sh install.sh'), { message: /the data of m1 is gone/ });
    t.is(await host.run(`ls -A ${data}`), '');

    await host.run(`mount --bind /root/disk ${data}`);
    await until('the member is back', async () => (await app('get', '/app/a')) === '/app/a\nkept');
  },
);

onServers.serial(`both routes roll back settings and unit lines, and status names lost data: ${engine}`, async (t) => {
  const { network, host, admin, install } = await bootHost(t, engine);
  const edit = await planEditor(admin);
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  t.is(await host.run('find /etc/quorate -type f -mtime +1'), '');
  const app = await clientOf(t, network, admin, 'app');
  const readFiles = () => host.run(`cat /etc/quorate/member.env /etc/systemd/system/${unit}.service`);
  const before = await readFiles();
  for (const fields of [badSetting, 'systemd: { Unit: { Requires: [absent.service] } },']) {
    await edit(fields);
    t.regex(await refused(t, admin, 'deploy', '--yes'), /rolled back to the previous settings; the cluster is healthy/);
    t.is(await readFiles(), before);
    t.regex((await admin.quorate('status')).stderr, /its host lacks changed settings/);
    await t.throwsAsync(install(), { message: /was rolled back, and m1 is healthy again/ });
    t.is(await readFiles(), before);
    t.is(await app('put', '/app/a', 'kept'), 'OK');
  }

  await edit('');
  await admin.runOk('deploy', '--yes');
  const snapshot = join(admin.dir, 'saved.db');
  await admin.runOk('snapshot', 'save', snapshot);
  await t.throwsAsync(host.run(`systemctl stop ${unit}; rm -r ${data}/*; systemctl start ${unit}`));
  t.regex(await refused(t, admin, 'status'), /m1: its data is gone/);
  await admin.runOk('recover', '--backup', snapshot, '--yes');

  await host.run(`systemctl stop ${unit}; chown -R root: ${data}/*; systemctl start --no-block ${unit}`);
  await eventually(() => host.run(`[ $(systemctl show -P NRestarts ${unit}) -gt 0 ]`));
  t.regex(await admin.runOk('recover', '--yes'), /what may be lost: nothing\n/);
  t.is(await app('get', '/app/a'), '/app/a\nkept');
});

onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5').serial(
  `a pod is awaited, rolled back, and kept down without its data: ${engine}`,
  async (t) => {
    const network = withCommandHost(t, await bootServers(t, 0));
    await startKubelet(t, network);
    const admin = await adminIn(t, network);
    const image = engine === 'etcd' ? ', image: localhost/etcd:3.5' : '';
    const cluster = `cluster: { name: demo, run: static-pod, engine: ${engine}${image} }`;
    await writeFile(
      join(admin.dir, 'quorate.yaml'),
      `version: 1\n${cluster}\nmembers: [{ name: m1, host: ${nodeAddress} }]\n`,
    );
    const edit = await planEditor(admin);
    const run = async (line: string) => (await execute(...network.admin('ssh', nodeAddress, line))).stdout;
    const install = async (): Promise<string> => {
      await admin.runOk('deploy', '--script', admin.dir);
      await execute(...network.admin('scp', join(admin.dir, 'install-m1.sh'), `${nodeAddress}:`));
      return run('sh install-m1.sh');
    };
    t.regex(await install(), /m1 is healthy/);
    await admin.runOk('deploy', '--yes');
    await admin.runOk('kv', 'put', 'a', 'kept');

    const manifest = '/etc/kubernetes/manifests/m1.yaml';
    const before = await run(`cat ${manifest}`);
    await edit(badSetting);
    await t.throwsAsync(install(), { message: /was rolled back, and m1 is healthy again/ });
    t.regex(await refused(t, admin, 'deploy', '--yes'), /previous settings; the cluster is healthy/);
    t.is(await run(`cat ${manifest}`), before);

    const pids = '$(grep -lsz ^ETCD_NAME=m1 /proc/[0-9]*/environ | cut -d / -f 3)';
    await run(`mv ${data} ${data}.disk; mkdir ${data}; kill -KILL ${pids}`);
    await eventually(() => run("grep 'CreateContainerError.*quorate/.data' /var/log/kubelet.log"), 90);
    t.regex(await refused(t, admin, 'status'), /m1: its data is gone/);
    t.is(await run(`ls -A ${data}`), '');
    await run(`mv -T ${data}.disk ${data}`);
    await eventually(() => run('curl -fs 127.0.0.1:2381/health'));
    t.is((await admin.quorate('kv', 'get', 'a')).stdout, 'a\nkept\n');
  },
);

onServers.serial('an installer names the drop-in that keeps the portal from starting', async (t) => {
  const { host, admin, install } = await bootHost(t, 'included');
  await appendFile(join(admin.dir, 'quorate.yaml'), `portal: { host: ${host.address}, member: m1 }\n`);
  // As in the images of LXC.
  const folder = '/run/systemd/system/service.d';
  await host.run(`mkdir -p ${folder}; printf '[Service]\\nLoadCredential=\\n' >${folder}/zzz-lxc.conf`);
  const { message } = await t.throwsAsync(install(), { message: /zzz-lxc\.conf empties its LoadCredential=/ });
  await host.run(`install -D -m 644 /dev/null ${/the empty file (\S+),/.exec(message)?.[1]}; systemctl daemon-reload`);
  t.regex(await host.run('sh install.sh'), /m1 is healthy/);
});
