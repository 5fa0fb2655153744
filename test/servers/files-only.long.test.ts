import { execFile } from 'node:child_process';
import { appendFile, copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { quoteShell } from '#templates';
import { serviceName } from '../../wizard/plan/plan.js';
import { engineNames } from '../../wizard/plan/values.js';
import { until } from '../interop/until.js';
import { commandsUnder } from '../markdown.js';
import { main } from '../wizard/cli/commands/quorate.js';
import { nodeAddress, startKubelet } from './node.js';
import { adminIn, programOf } from './quorate.js';
import { bootServers, onServers, onServersWith, type Server } from './servers.js';
import { clientOf, folderWithPlan } from './site.js';
import { installQuorate } from './workstation.js';

const execute = promisify(execFile);

const dir = '/root/quorate';
const guideFolder = `${dir}/members`;
const inbox = '/root/inbox';
const sshLog = '/root/ssh-was-run';

/** Under the strict umask of a hardened host. @returns stdout and stderr */
const runIn = (machine: Server, folder: string, script = 'false'): Promise<string> =>
  machine.run(`umask 077; cd ${folder} && sh -ec ${quoteShell(script)} 2>&1`);

/** Stands for the download, with the layout of an official archive. */
const saveEtcdArchive = (folder: string): Promise<unknown> =>
  execute('sh', ['-ec', 'mkdir v; cp "$(command -v etcd)" v/etcd; tar -c v | gzip -1 >etcd.tar.gz; rm -r v'], {
    cwd: folder,
  });

/** The files that the guide's table lists for a host. */
function filesFor(guide: string, address: string): string[] {
  const row = guide.split('\n').find((line) => line.startsWith(`| \`${address}\` `)) ?? '';
  return [...row.matchAll(/`(.+?)`/g)].slice(1).map(([, file = '']) => file);
}

async function copyFiles(guide: string, laptop: Server, host: Server): Promise<void> {
  await mkdir(join(host.disk, inbox), { recursive: true });
  for (const file of filesFor(guide, host.address))
    await copyFile(join(laptop.disk, guideFolder, file), join(host.disk, inbox, file));
}

/** Makes each active timer of Quorate elapse now, and waits for its service. @returns their number */
async function fireTimers(machine: Server): Promise<number> {
  const listed = await machine.run("systemctl list-units --plain --no-legend --state=active 'quorate*.timer'");
  const names = listed.match(/^\S+(?=\.timer)/gm) ?? [];
  for (const name of names) {
    const lastExit = (): Promise<string> => machine.run(`systemctl show -P InactiveEnterTimestampMonotonic ${name}`);
    const before = await lastExit();
    const folder = `/run/systemd/system/${name}.timer.d`;
    const soon = String.raw`[Timer]\nOnActiveSec=1\nAccuracySec=1ms\nRandomizedDelaySec=0\n`;
    await machine.run(`mkdir -p ${folder} && printf '${soon}' >${folder}/soon.conf`);
    await machine.run(`systemctl daemon-reload && systemctl restart ${name}.timer`);
    await until(`${name} has run`, async () => (await lastExit()) !== before);
    // Otherwise each reload would make it elapse again.
    await machine.run(`rm -r ${folder} && systemctl daemon-reload`);
  }
  return names.length;
}

for (const engine of engineNames) {
  onServers.test(`${engine}: the generated README alone installs, changes and renews a cluster`, async (t) => {
    t.timeout(900_000);
    const network = await bootServers(t, 4);
    const [h1, h2, h3, laptop] = network.servers;
    const hosts = [h1, h2, h3];
    await installQuorate(network, laptop);
    await writeFile(join(laptop.disk, 'usr/bin/ssh'), `#!/bin/sh\necho "$*" >>${sshLog}\nexit 255\n`);
    await laptop.run(`touch ${sshLog}`);
    const quorate = (words: string): Promise<string> => laptop.run(`quorate ${words} 2>&1; echo "exit $?"`);
    const untilHealthy = (): Promise<unknown> =>
      until('the cluster is healthy', async () => (await quorate('status')).endsWith('exit 0\n'));
    const inGuideFolder = (script: string | undefined): Promise<string> => runIn(laptop, guideFolder, script);

    await laptop.run(`quorate init ${hosts.map(({ address }) => address).join(' ')} --files-only --engine ${engine}`);
    t.regex(await quorate('apply --live --yes'), /README\.md.*exit 2/s);
    const guide = await readFile(join(laptop.disk, guideFolder, 'README.md'), 'utf8');
    if (guide.includes('as `etcd.tar.gz`')) await saveEtcdArchive(join(laptop.disk, guideFolder));
    await inGuideFolder(commandsUnder(guide, '1.')[0]);
    for (const host of hosts) {
      await copyFiles(guide, laptop, host);
      await runIn(host, inbox, commandsUnder(guide, '2.')[0]);
    }
    const firstStatus = await inGuideFolder(commandsUnder(guide, '3.')[0]);
    t.notRegex(firstStatus, /not renewed/);
    t.notRegex(firstStatus, /quorate deploy/);
    if (engine === 'etcd') t.regex(firstStatus, /backups: upkeep has saved none yet/);
    for (const script of commandsUnder(guide, '4.')) await inGuideFolder(script);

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
    t.deepEqual(timers, engine === 'etcd' ? [0, 0, 0, 1] : [1, 1, 1, 0]);
    await isSecuredAndIntact();
    const status = await quorate('status');
    t.regex(status, /last good backup: \d/);
    t.notRegex(status, /saved none/);
    t.regex(await quorate('doctor'), /^no problems found/m);

    // The test can't wait for a day, so the edit shortens the retention.
    const unit = serviceName({ engine });
    t.regex(await h1.run(`cat /proc/$(systemctl show -P MainPID ${unit})/environ`), /AUTO_COMPACTION_RETENTION=24h/);
    const { revision } = JSON.parse(await app('put', '/app/old', '1', '-w', 'json')).header;
    await app('put', '/app/old', '2');
    const readOld = (): Promise<string> =>
      runIn(laptop, `${dir}/users/app`, `. ./app.env; etcdctl get /app/old --rev ${revision} || true`);
    t.is(await readOld(), '/app/old\n1\n');
    await laptop.run(`sed -i '/^cluster:/a\\  settings: { auto-compaction-retention: 2s }' ${dir}/quorate.yaml`);
    const [apply, update = ''] = commandsUnder(guide, 'Change');
    const listed = await inGuideFolder(apply);
    for (const host of hosts) {
      t.regex(listed, new RegExp(`copy .* on ${host.address}; .*systemctl restart ${unit}`));
      t.regex(await quorate('plan --live'), /exit 2\n$/);
      await copyFiles(guide, laptop, host);
      await runIn(host, inbox, update);
      await untilHealthy();
    }
    t.regex(await quorate('plan --live'), /exit 0\n$/);
    await until('the history is compacted', async () => /has been compacted/.test(await readOld()));

    t.regex(await quorate('cert renew --all'), /exit 0\n$/);
    t.regex(await inGuideFolder(apply), /member m3: needs its new files\n/);
    for (const host of hosts) {
      await copyFiles(guide, laptop, host);
      await runIn(host, inbox, update.replace(/^systemctl.*/m, ''));
    }
    await until('members serve the new certificates', async () => (await quorate('plan --live')).endsWith('exit 0\n'));
    // An hourly run may have coincided with the restart of its member.
    for (const host of hosts) await fireTimers(host);
    await isSecuredAndIntact();

    t.regex(await quorate('invite ann --role app-writer --yes'), /portal must be running: for m1, follow/);
    const withPortal = await readFile(join(laptop.disk, guideFolder, 'README.md'), 'utf8');
    await inGuideFolder(commandsUnder(withPortal, '1.')[0]);
    await copyFiles(withPortal, laptop, h1);
    await runIn(h1, inbox, commandsUnder(withPortal, '2.').join(''));
    await until(
      'the portal responds',
      async () => JSON.parse(await laptop.run('quorate status --json')).portal.running,
    );

    t.regex(await quorate('logs m1'), /journalctl/);
    t.regex(await quorate('recover --yes'), /needs no recovery/);
    t.regex(await quorate('cert revoke app --yes'), /copy the new list.*of app still works at m1, m2, m3.*exit 1\n$/s);
    t.regex(await quorate('status'), /the revoked certificate of app still works at m1, m2, m3/);
    t.regex(await quorate('user remove app --yes'), /of app still connects, but has no user.*exit 0\n$/s);
    t.regex(await quorate('member remove m3 --yes'), /until they have the new revocation list/);
    t.regex(await quorate(`member add m4 ${h3.address} --yes`), /README\.md for m4/);
    t.is(await laptop.run(`cat ${sshLog}`), '');
  });

  onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5').test(
    `${engine}: the generated README installs a static pod`,
    async (t) => {
      t.timeout(600_000);
      const network = await bootServers(t, 0);
      await startKubelet(t, network);
      const admin = await adminIn(t, network);
      await admin.done('init', nodeAddress, '--files-only', '--static-pods', '--engine', engine);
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
      const install = `set -e; cd "$(mktemp -d)"; tar -x\n${commandsUnder(guide, '2.')[0]}`;
      await run(`tar -c ${filesFor(guide, nodeAddress).join(' ')} | ssh ${nodeAddress} ${quoteShell(install)}`);
      await run(commandsUnder(guide, '3.')[0]);
      await run('. ../users/app/app.env; etcdctl put /app/a 1');
      await t.throwsAsync(run('. ../users/app/app.env; etcdctl put /other 1'), { message: /permission denied/ });
    },
  );
}

onServers.test('with filesOnly, deploy logs in, and no other command does afterwards', async (t) => {
  t.timeout(400_000);
  const network = await bootServers(t, 1);
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd', run: 'systemd, filesOnly: true' });
  await admin.done('deploy', '--yes', ...programOf('etcd'));
  const eve = await clientOf(t, network, admin, 'eve');
  t.is(await eve('put', '/app/a', '1'), 'OK');

  const logins = join(host.disk, 'root/logins');
  await writeFile(logins, '');
  await appendFile(join(host.disk, 'etc/ssh/sshrc'), 'echo login >>/root/logins\n');
  await admin.done('cert', 'renew', '--all', '--yes');
  await admin.done('user', 'remove', 'eve', '--yes');
  t.is((await admin.quorate('apply', '--live', '--yes')).code, 2);
  for (const name of ['status', 'doctor', 'upkeep']) await admin.quorate(name);
  t.is(await readFile(logins, 'utf8'), '');

  await admin.done('deploy', '--yes');
  t.not(await readFile(logins, 'utf8'), '');
  await until('the cluster matches', async () => (await admin.quorate('plan', '--live')).code === 0);
});
