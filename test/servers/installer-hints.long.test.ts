// An installer names what is wrong with a host, and the command in its hint works.

import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { until } from '../support/wait.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';
import { clientOf, copyInstaller, folderWithPlan } from './site.ts';

const engine = testEngine();
const unit = serviceName({ engine });
const run = 'systemd, filesOnly: true';

/** Asserts that the installer fails with this cause, and returns the command that `hint` finds in its output. */
async function hintedCommand(t: ExecutionContext, host: Server, option: string, cause: RegExp, hint: RegExp) {
  const { message } = await t.throwsAsync(host.run(`sh install.sh ${option}`), { message: cause });
  t.regex(message, hint);
  return hint.exec(message)?.[1] ?? '';
}

onServers.serial(`a noexec mount, and a data folder with other files: ${engine}`, async (t) => {
  endsBroken(t, 'the member is uninstalled by hand');
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine, run });
  await copyInstaller(admin, host, 'install.sh', ...programOf(engine));

  await host.run('mount -t tmpfs -o noexec,mode=755 disk /opt');
  await host.run(await hintedCommand(t, host, '--dry-run', /\/opt is mounted noexec/, /hint: .*?(mount [^;]*);/));

  await host.run(`useradd --system --create-home --key HOME_MODE=0700 --home-dir /var/lib/${unit} ${unit}`);
  const edit = await hintedCommand(t, host, '', /has other files.*\.bashrc/, /hint: .*?quorate (apply --set \S+)/);
  const { code, stderr } = await admin.quorate(...edit.split(' '), '--yes');
  t.not(code, 1, stderr);
  await copyInstaller(admin, host, 'install.sh', ...programOf(engine));
  t.regex(await host.run('sh install.sh'), /m1 is healthy/);
  await host.run(`sh install.sh --uninstall --data && test -e /var/lib/${unit}/.bashrc`);
});

onServers.serial(`a reinstalled host, and an upgrade without a quorum: ${engine}`, async (t) => {
  endsBroken(t, 'm2 and m3 stay down');
  const network = withCommandHost(t, await bootServers(t, 3));
  const { servers } = network;
  const [h1, , h3] = servers;
  const admin = await folderWithPlan(t, network, { engine, run });
  const copyInstallers = async (): Promise<void> => {
    await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...programOf(engine));
    for (const [at, { disk }] of servers.entries())
      await copyFile(join(admin.dir, `scripts/install-m${at + 1}.sh`), join(disk, 'root/install.sh'));
  };
  await copyInstallers();
  await Promise.all(servers.map((host) => host.run('sh install.sh')));
  await until('the cluster is healthy', async () => (await admin.quorate('status')).code === 0);
  const app = await clientOf(t, network, admin, 'app');

  await h3.run('sh install.sh --uninstall --data');
  await until('the others have a leader', async () => (await app('put', '/app/a', 'kept')) === 'OK');
  const replace = await hintedCommand(t, h3, '', /m3 has run in this cluster before/, /hint: .* quorate (.*)\n$/);
  t.is(await h3.run(`! systemctl is-enabled --quiet ${unit} && systemctl show -P MainPID ${unit}`), '0\n');
  t.like(await admin.quorate(...replace.split(' '), '--yes'), { code: 2 });
  await copyInstallers();
  await h3.run('sh install.sh');
  t.regex(await admin.runOk(...replace.split(' '), '--yes'), /m3 has joined the cluster as a voter/);

  await Promise.all(servers.map((host) => host.run(`systemctl stop ${unit}`)));
  const older = `/opt/${unit}/0.0.1-00000000`;
  await h1.run(`mv /opt/${unit}/* ${older} && ln -sf ${older}/bin/${unit} /usr/local/bin/`);
  t.regex(await h1.run('sh install.sh'), /installing the release.*it waits for its peers/s);
  t.not(await h1.run(`readlink /usr/local/bin/${unit}`), `${older}/bin/${unit}\n`);
});
