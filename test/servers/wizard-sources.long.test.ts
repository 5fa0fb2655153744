// The wizard with each source of the engine. Only the steps that it prints are taken afterwards.

import { existsSync } from 'node:fs';
import { copyFile, cp } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { endsBroken } from '../support/final-checks/index.ts';
import { acceptEtcd, confirmFlawedEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { etcdPath } from '../support/required-tools.ts';
import { answer, choose, openPane, type Pane } from '../support/tmux.ts';
import { until } from '../support/wait.ts';
import { adminAt, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';
import { clientOf, refused } from './site.ts';
import { fireTimers } from './timers.ts';
import { slowMs } from './workstation.ts';

const atTerminal = onServersWith('tmux');
const ownEtcd = '/opt/etcd/bin/etcd';

/** Boots the hosts, and starts the wizard. No download can succeed, because the hosts' network has no way out. */
async function openWizard(t: ExecutionContext, count: 1 | 3) {
  const booted = count === 1 ? await bootServers(t, 1) : await bootServers(t, 3);
  const network = withCommandHost(t, booted);
  const folder = temporaryFolder(t);
  const environment = ['NO_COLOR=1', `XDG_CACHE_HOME=${folder}/cache`, 'QUORATE_ETCD_MIRROR=http://10.78.0.1'];
  const line = network.admin('env', `--chdir=${folder}`, ...environment, process.execPath, main);
  const pane = openPane(t, line.flat().map(quoteShell).join(' '), { columns: 120, rows: 120 });
  return { network, folder, pane, admin: adminAt(t, network, join(folder, 'quorate')) };
}

type Site = Awaited<ReturnType<typeof openWizard>>;

async function reply(pane: Pane, question: string, text: string): Promise<void> {
  await pane.shows(new RegExp(`^\\? ${question}`, 'm'), slowMs);
  answer(pane, text);
}

async function chooseFiles({ pane, network }: Site, engine: string): Promise<void> {
  await choose(pane, 'Where will', 'on servers, from systemd files');
  await choose(pane, 'Engine', engine);
  await reply(pane, 'Addresses', network.servers.map(({ address }) => address).join(' '));
}

/** Answers the last questions, and returns the screen once the wizard has ended. */
async function confirm({ pane, admin }: Site, question: string, label: string): Promise<string> {
  await choose(pane, 'What will use it', 'my own applications', slowMs);
  await reply(pane, 'Cluster name', '');
  await pane.shows(new RegExp(`^\\? ${question}`, 'm'), slowMs);
  if (existsSync(admin.dir)) throw new Error('the folder was created before the confirmation');
  await choose(pane, question, label);
  return pane.shows(/ended with \d/, slowMs);
}

/**
 * Takes the steps below "Next": runs the installers, and the commands as they are printed.
 * @returns their number
 */
async function followSteps({ network, folder, admin }: Site, printed: string): Promise<number> {
  const steps = (printed.split(/^Next$/m)[1] ?? '').split(/^ {2}- /m).slice(1);
  for (const step of steps) {
    const [command] = /quorate .*/.exec(step) ?? [];
    if (command !== undefined) {
      const prelude = `quorate() { '${process.execPath}' '${main}' "$@"; }; cd '${folder}'`;
      await execute(...network.admin('sh', '-ec', `${prelude}\n${command}`));
      continue;
    }
    for (const [at, host] of network.servers.entries()) {
      await copyFile(join(admin.dir, `members/install-m${at + 1}.sh`), join(host.disk, 'root/install.sh'));
      await host.run('sh install.sh && rm install.sh');
    }
  }
  return steps.length;
}

async function assertSecuredWithBackups(t: ExecutionContext, { network, admin }: Site): Promise<void> {
  await until('the cluster is healthy', async () => (await admin.quorate('status')).code === 0);
  const app = await clientOf(t, network, admin, 'app');
  t.is(await app('put', '/app/a', '1'), 'OK');
  t.is(await app('put', '/other', '1'), 'refused');
  for (const host of network.servers) t.is(await fireTimers(host), 2);
  const backups = await Promise.all(network.servers.map((host) => host.run('ls /var/backups/quorate')));
  t.regex(backups.join(''), /\.db$/m);
  t.regex((await admin.quorate('status')).stdout, /last good backup: \d/);
}

const installOwnEtcd = ({ network }: Site, path = ownEtcd): Promise<unknown> =>
  Promise.all(network.servers.map(({ disk }) => cp(etcdPath, join(disk, path), { dereference: true })));

/** Asserts that every member runs this binary with the changed setting, and that Quorate has installed no other. */
async function assertChanged(t: ExecutionContext, { network }: Site, path = ownEtcd): Promise<void> {
  const process = '/proc/$(systemctl show -P MainPID etcd)';
  for (const host of network.servers) {
    t.is(await host.run(`readlink ${process}/exe; ls /opt/etcd; command -v etcd || true`), `${path}\nbin\n`);
    t.regex(await host.run(`cat ${process}/environ`), /MAX_TXN_OPS=200/);
  }
}

atTerminal.serial('the included store needs one step after the wizard', async (t) => {
  endsBroken(t, 'all hosts stay down');
  const site = await openWizard(t, 3);
  await chooseFiles(site, 'included');
  const screen = await confirm(site, 'Write it now', 'Write the files');
  t.notRegex(screen, /can't download/);
  t.is(await followSteps(site, screen), 1, screen);
  await assertSecuredWithBackups(t, site);
  // No bootstrap has recorded that the cluster runs, but status has seen it.
  await Promise.all(site.network.servers.map((host) => host.stop()));
  const { stdout, stderr } = await site.admin.quorate('status');
  t.regex(stdout + stderr, /does not respond/);
  t.notRegex(stdout + stderr, /not installed/);
});

atTerminal.serial('after a failed download, etcd from a file needs one step', async (t) => {
  const site = await openWizard(t, 1);
  const { pane } = site;
  await chooseFiles(site, 'etcd');
  await choose(pane, 'Where do the servers get etcd', 'a download');
  t.regex(await choose(pane, 'How do you want', 'Get etcd in another way', slowMs), /can't download/);
  await choose(pane, 'Where do the servers get etcd', 'a file');
  await reply(pane, 'Archive or binary', etcdPath);
  await confirmFlawedEtcd(pane, slowMs);
  const screen = await confirm(site, 'Write it now', 'Write the files');
  t.is(await followSteps(site, screen), 1, screen);
  await assertSecuredWithBackups(t, site);
});

atTerminal.serial("the hosts' own etcd needs one step, and is kept when a setting changes", async (t) => {
  endsBroken(t, 'm1 is uninstalled by hand');
  const site = await openWizard(t, 3);
  const { pane, admin, network } = site;
  await chooseFiles(site, 'etcd');
  await choose(pane, 'Where do the servers get etcd', 'they have it');
  await reply(pane, 'Path of etcd', ownEtcd);
  const screen = await confirm(site, 'Write it now', 'Write the files');
  await t.throwsAsync(followSteps(site, screen), { message: /it has no etcd at \/opt\/etcd\/bin\/etcd/ });
  await installOwnEtcd(site);
  await admin.quorate('apply', '--yes', ...acceptEtcd());
  await admin.runOk('deploy', '--script', join(admin.dir, 'members'));
  t.is(await followSteps(site, screen), 1, screen);
  await assertSecuredWithBackups(t, site);

  const { stderr } = await admin.quorate('apply', '--set', 'max-txn-ops=200', '--yes');
  t.is(await followSteps(site, stderr), 2, stderr);
  await assertChanged(t, site);
  await assertSecuredWithBackups(t, site);
  const [first] = network.servers;
  await copyFile(join(admin.dir, 'members/install-m1.sh'), join(first.disk, 'root/install.sh'));
  await first.run(`sh install.sh --uninstall --data && test -x ${ownEtcd}`);
});

atTerminal.serial("a host's own etcd is used over SSH, and kept when a setting changes", async (t) => {
  const site = await openWizard(t, 1);
  const { pane, admin, network } = site;
  await choose(pane, 'Where will', 'on servers, installed over SSH');
  await choose(pane, 'Engine', 'etcd');
  await reply(pane, 'Servers', network.servers.map(({ address }) => address).join(' '));
  await choose(pane, 'Where do the servers get etcd', 'they have it', slowMs);
  await reply(pane, 'Path of etcd', ownEtcd);
  await pane.shows(/it has no etcd at \/opt\/etcd\/bin\/etcd/, slowMs);
  await installOwnEtcd(site);
  await choose(pane, 'How do you want', 'Try again');
  await confirmFlawedEtcd(pane, slowMs);
  t.regex(await confirm(site, 'Install it now', 'Install'), /ended with 0/);
  await assertSecuredWithBackups(t, site);

  await admin.runOk('apply', '--set', 'max-txn-ops=200', '--yes');
  await assertChanged(t, site);
  const moved = `${ownEtcd}-new`;
  t.regex(await refused(t, admin, 'apply', '--set', `etcdPath=${moved}`, '--yes'), /it has no etcd at \S+-new/);
  await installOwnEtcd(site, moved);
  await admin.runOk('apply', '--set', `etcdPath=${moved}`, '--yes');
  await assertChanged(t, site, moved);
  await assertSecuredWithBackups(t, site);
});
