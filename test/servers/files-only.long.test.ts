import { appendFile, copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { quoteShell } from '#templates';
import { serviceName } from '../../wizard/plan/plan.ts';
import { startApiServer } from '../interop/api-server.ts';
import { installKit } from '../interop/installed-kit.ts';
import { testEngine } from '../support/engines.ts';
import { allowDoctorErrors } from '../support/final-checks/index.ts';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { commandsUnder } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { etcdPath } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { nodeAddress, startKubelet } from './node.ts';
import { adminIn, programOf } from './quorate.ts';
import { bootServers, onServers, onServersWith, type Server } from './servers.ts';
import { assertNoProblems, clientOf, folderWithPlan } from './site.ts';
import { fireTimers } from './timers.ts';
import { installQuorate } from './workstation.ts';

// Only etcd needs the steps for its binary, auth and upkeep.
const engine = testEngine('etcd');

const dir = '/root/quorate';
const guideFolder = `${dir}/members`;
const inbox = '/root/inbox';
const sshLog = '/root/ssh-was-run';

/**
 * Under the strict umask of a hardened host.
 * @returns stdout and stderr
 */
const runIn = (machine: Server, folder: string, script = 'false'): Promise<string> =>
  machine.run(`umask 077; cd ${folder} && sh -ec ${quoteShell(script)} 2>&1`);

const planNamesEtcd = acceptEtcd(engine).length > 0;

/** Stands for the download, which an option or the plan selects. */
const withLocalEtcd = (script = 'false'): string =>
  planNamesEtcd
    ? script.replace(/--script \S+/, '$& --etcd /root/etcd')
    : script.replace(/--etcd \S+/, '--etcd /root/etcd');

/** The files that the guide's table lists for a host. */
function filesFor(guide: string, address: string): string[] {
  const row = guide.split('\n').find((line) => line.startsWith(`| \`${address}\` `)) ?? '';
  return [...row.matchAll(/`(.+?)`/g)].slice(1).map(([, file = '']) => file);
}

/** @returns their number */
async function copyFiles(guide: string, laptop: Server, host: Server): Promise<number> {
  await mkdir(join(host.disk, inbox), { recursive: true });
  const files = filesFor(guide, host.address);
  for (const file of files) await copyFile(join(laptop.disk, guideFolder, file), join(host.disk, inbox, file));
  return files.length;
}

/** An administrator's machine on which ssh only records that it was run, and four hosts. */
async function bootSite(t: ExecutionContext) {
  const network = await bootServers(t, 5);
  const [h1, h2, h3, spare, laptop] = network.servers;
  await installQuorate(network, laptop);
  await copyFile(etcdPath, join(laptop.disk, 'root/etcd'));
  await writeFile(join(laptop.disk, 'usr/bin/ssh'), `#!/bin/sh\necho "$*" >>${sshLog}\nexit 255\n`);
  await laptop.run(`touch ${sshLog}`);
  const quorate = (words: string): Promise<string> => laptop.run(`quorate ${words} 2>&1; echo "exit $?"`);
  return { network, hosts: [h1, h2, h3] as const, spare, laptop, quorate };
}

const invocationOf = (host: Server, unit: string): Promise<string> =>
  host.run(`systemctl show -P InvocationID ${unit}`);

onServers.serial(`${engine}: the generated README alone installs, changes and repairs a cluster`, async (t) => {
  const { network, hosts, spare, laptop, quorate } = await bootSite(t);
  const [h1, h2, h3] = hosts;
  const untilHealthy = (): Promise<unknown> =>
    until('the cluster is healthy', async () => (await quorate('status')).endsWith('exit 0\n'));
  const readGuide = (): Promise<string> => readFile(join(laptop.disk, guideFolder, 'README.md'), 'utf8');
  let commands = 0;
  const follow = async (machine: Server, heading: string, installer = ''): Promise<string> => {
    const script = commandsUnder(await readGuide(), heading).join('');
    commands += script.trim().split('\n').length;
    return runIn(
      machine,
      machine === laptop ? guideFolder : inbox,
      withLocalEtcd(script).replaceAll('install-NAME.sh', installer),
    );
  };
  const install = async (host: Server): Promise<string> => {
    commands += await copyFiles(await readGuide(), laptop, host);
    return follow(host, '2.', filesFor(await readGuide(), host.address).join());
  };

  const options = [...hosts.map(({ address }) => address), '--files-only', '--engine', engine, ...acceptEtcd(engine)];
  // etcd covers hosts without Quorate, whose backups are scheduled on the administrator's machine.
  if (engine === 'etcd') options.push('--set upkeep.onHosts=false');
  await laptop.run(`quorate init ${options.join(' ')}`);
  commands += 1;
  await follow(laptop, '1.');
  await copyFile(join(laptop.disk, guideFolder, 'install-m2.sh'), join(h1.disk, 'root/wrong.sh'));
  await t.throwsAsync(h1.run('sh wrong.sh'), { message: /this is the host of m1, not of m2; nothing was changed/ });
  await t.throwsAsync(h1.run('head -c 100000 wrong.sh >cut.sh; sh cut.sh'), { message: /script is incomplete/ });
  t.is(await h1.run('ls -d /etc/quorate* /opt/* 2>/dev/null || true'), '');
  t.regex(await install(h1), /m1 is not healthy yet/);
  await install(h2);
  await install(h3);
  await untilHealthy();
  t.is(commands, 8);
  const readDataLink = (): Promise<string> => h3.run('readlink -e /etc/quorate/.data');
  const installedLink = await readDataLink();
  await follow(h3, 'What is installed');
  t.is(await readDataLink(), installedLink);
  const firstStatus = await quorate('status');
  t.notRegex(firstStatus, /not renewed|quorate deploy/);
  if (engine === 'etcd') t.regex(firstStatus, /backups: upkeep has saved none yet/);
  await follow(laptop, 'Back up');

  const app = await clientOf(t, network, { dir: join(laptop.disk, dir) }, 'app');
  const isSecuredAndIntact = async (): Promise<void> => {
    t.is(await app('put', '/app/a', '1'), 'OK');
    t.is(await app('put', '/other', '1'), 'refused');
    for (const machine of network.servers) t.is(await machine.run('systemctl --failed --no-legend'), '');
  };
  await isSecuredAndIntact();

  await Promise.all(hosts.map((host) => host.stop()));
  await Promise.all(hosts.map((host) => host.boot()));
  await untilHealthy();
  const timers: number[] = [];
  for (const machine of network.servers) timers.push(await fireTimers(machine));
  t.deepEqual(timers, engine === 'etcd' ? [0, 0, 0, 0, 1] : [2, 2, 2, 0, 0]);
  await isSecuredAndIntact();
  const status = await quorate('status');
  t.regex(status, /last good backup: \d/);
  t.notRegex(status, /saved none/);
  assertNoProblems(t, await quorate('doctor'));

  // The test can't wait for a day, so the edit shortens the retention.
  const unit = serviceName({ engine });
  t.regex(await h1.run(`cat /proc/$(systemctl show -P MainPID ${unit})/environ`), /AUTO_COMPACTION_RETENTION=24h/);
  const { revision } = JSON.parse(await app('put', '/app/old', '1', '-w', 'json')).header;
  await app('put', '/app/old', '2');
  const readOld = (): Promise<string> =>
    runIn(laptop, `${dir}/users/app`, `. ./app.env; etcdctl get /app/old --rev ${revision} || true`);
  t.is(await readOld(), '/app/old\n1\n');
  await laptop.run(`sed -i '/^cluster:/a\\  settings: { auto-compaction-retention: 2s }' ${dir}/quorate.yaml`);
  await copyFile(join(laptop.disk, guideFolder, 'install-m1.sh'), join(h1.disk, 'root/old.sh'));
  commands = 0;
  await follow(laptop, 'Change');
  for (const host of hosts) {
    t.regex(await quorate('plan --live'), /needs its new files, and a restart.*exit 2\n$/s);
    t.regex(await install(host), /restarting m\d\n.*m\d is healthy\nresult: changed\n$/s);
  }
  t.is(commands, 7);
  await t.throwsAsync(h1.run('sh old.sh'), { message: /this script is outdated/ });
  t.regex(await quorate('plan --live'), /no difference.*not verified at m1, m2, m3 .* at boot.*exit 0\n$/s);
  await until('the history is compacted', async () => /has been compacted/.test(await readOld()));

  const before = await invocationOf(h1, unit);
  t.regex(await quorate('cert renew --all'), /exit 0\n$/);
  t.regex(await quorate('apply --live --yes'), /member m3: needs its new files\n/);
  await follow(laptop, 'Change');
  for (const host of hosts) t.regex(await install(host), /needs no restart/);
  await until('members serve the new certificates', async () => (await quorate('plan --live')).endsWith('exit 0\n'));
  // An hourly run may have coincided with the restart of its member.
  for (const host of hosts) await fireTimers(host);
  await isSecuredAndIntact();

  t.regex(await quorate('invite ann --role app-writer --yes'), /portal must be running: quorate deploy --script/);
  t.regex(await quorate('apply --live --yes'), /portal: does not respond.*exit 2\n$/s);
  await follow(laptop, 'Change');
  await install(h1);
  await until('the portal responds', async () => (await quorate('plan --live')).endsWith('exit 0\n'));
  t.is(await invocationOf(h1, unit), before);

  t.regex(await quorate('logs m1'), /journalctl/);
  t.regex(await quorate('recover --yes'), /needs no recovery/);

  await h3.stop();
  const replace = commandsUnder(await readGuide(), 'Replace')
    .join('')
    .replace('NAME ADDRESS', `m3 ${spare.address}`);
  const listed = await runIn(laptop, guideFolder, `${replace.trim()} --yes || [ $? = 2 ]`);
  const [write = ''] = /quorate deploy m3 --script [^#\n]*/.exec(listed) ?? [];
  const withoutOption = planNamesEtcd ? withLocalEtcd(write) : write.replace(/--etcd \S+/, '');
  t.regex(await runIn(laptop, guideFolder, withoutOption), /promote it: quorate member add m3/);
  if (engine === 'etcd' && !planNamesEtcd) {
    t.regex(write, /--etcd 3\.\d+\.\d+/);
    await copyFiles(await readGuide(), laptop, spare);
    await t.throwsAsync(runIn(spare, inbox, 'sh install-m3.sh >&2 2>/root/error || { cat /root/error; exit 1; }'));
    t.regex(await spare.run('cat error'), /it has no etcd.*--etcd VERSION/s);
    await runIn(laptop, guideFolder, withLocalEtcd(write));
  }
  await install(spare);
  await runIn(laptop, guideFolder, /promote it to a voter: (.*)/.exec(listed)?.[1]);
  await untilHealthy();
  t.regex(await quorate('plan --live'), /member m1 +needs the new revocation list.*exit 2\n$/s);

  t.regex(await quorate('cert revoke app --yes'), /of app still works at m1, m2, m3.*deploy --script.*exit 1\n$/s);
  t.regex(await quorate('status'), /the revoked certificate of app still works at m1, m2, m3/);
  await follow(laptop, 'Change');
  for (const host of [h1, h2, spare]) await install(host);
  await until('the revocation is in effect', async () => (await app('get', '/app/a')) === 'refused');
  t.regex(await quorate('member remove m3 --yes'), /until they have the new revocation list/);
  t.is(await laptop.run(`cat ${sshLog}`), '');
});

onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5', 'kube-apiserver').test(
  `${engine}: the generated README installs a static pod, and the API server starts from its kit`,
  async (t) => {
    allowDoctorErrors(t, 'version-flawed');
    const network = await bootServers(t, 0);
    await startKubelet(t, network);
    const admin = await adminIn(t, network);
    await admin.runOk('init', nodeAddress, '--files-only', '--static-pods', '--engine', engine, '--for', 'kubernetes');
    const run = (script = 'false'): Promise<unknown> => {
      const prelude = `quorate() { '${process.execPath}' '${main}' "$@"; }; cd '${admin.dir}/members'`;
      return execute(...network.admin('sh', '-ec', `${prelude}\n${script}`));
    };
    // No registry can be reached.
    if (engine === 'etcd')
      await run(
        `sed -i '/^  image:/d; /^cluster:/a\\  image: localhost/etcd:3.5' ../quorate.yaml; quorate apply --yes --dir ..`,
      );
    const guide = await readFile(join(admin.dir, 'members/README.md'), 'utf8');
    await run(commandsUnder(guide, '1.')[0]);
    const install = `set -e; cd "$(mktemp -d)"; tar -x\n${commandsUnder(guide, '2.')[0]?.replaceAll('NAME', 'm1')}`;
    await run(`tar -c ${filesFor(guide, nodeAddress).join(' ')} | ssh ${nodeAddress} ${quoteShell(install)}`);
    await run('until quorate status --dir ..; do sleep 2; done');
    const kit = installKit(t, admin.dir, 'kube-apiserver-etcd-client');
    const { endpoints, caFile, certFile, keyFile } = parse(kit.read('kubeadm-etcd.yaml')).etcd.external;
    const store = {
      endpoints: endpoints.map((url: string) => new URL(url).host),
      ca: caFile,
      cert: certFile,
      key: keyFile,
    };
    const api = await startApiServer(temporaryFolder(t), store, [], network.admin('env', ...kit.wrapper).flat());
    t.teardown(api.stop);
    const retries = '--retry 90 --retry-delay 2 --retry-all-errors';
    await run(
      `curl -fsSk --noproxy '*' ${retries} -H 'authorization: Bearer ${api.token}' ${api.url}/api/v1/namespaces/default`,
    );

    await admin.runOk('user', 'add', 'app', '--readwrite', '/app/');
    await run('. ../users/app/app.env; etcdctl put /app/a 1');
    await t.throwsAsync(run('. ../users/app/app.env; etcdctl put /other 1'), { message: /permission denied/ });
  },
);

onServers.test('with filesOnly, deploy logs in, and no other command does afterwards', async (t) => {
  const network = await bootServers(t, 1);
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd', run: 'systemd, filesOnly: true' });
  await admin.runOk('deploy', '--yes', ...programOf('etcd'));
  const eve = await clientOf(t, network, admin, 'eve');
  t.is(await eve('put', '/app/a', '1'), 'OK');

  const logins = join(host.disk, 'root/logins');
  await writeFile(logins, '');
  await appendFile(join(host.disk, 'etc/ssh/sshrc'), 'echo login >>/root/logins\n');
  await admin.runOk('cert', 'renew', '--all', '--yes');
  await admin.runOk('user', 'remove', 'eve', '--yes');
  t.is((await admin.quorate('apply', '--live', '--yes')).code, 2);
  for (const name of ['status', 'doctor', 'upkeep']) await admin.quorate(name);
  t.is(await readFile(logins, 'utf8'), '');

  await admin.runOk('deploy', '--yes');
  t.not(await readFile(logins, 'utf8'), '');
  await until('the cluster matches', async () => (await admin.quorate('plan', '--live')).code === 0);
});
