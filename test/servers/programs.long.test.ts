// The hosts' etcd, Node.js and release outlast the commands of an administrator who has none of them.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { ExecutionContext } from 'ava';
import { version } from '../../wizard/version.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { engineText } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import '../support/restore-environment.ts';
import { writeNodeMirror } from '../wizard/members/packaging/node-mirror.ts';
import { startKubelets } from './node.ts';
import { type Admin, type AdminMachine, adminAt, adminIn, programOf } from './quorate.ts';
import { bootServers, onServers, onServersWith } from './servers.ts';
import { stateOf } from './site.ts';
import { newerVersion, twoVersions } from './two-versions.ts';

const hostsNode = '26.100.0';

/** Runs commands with the Node.js that runs the tests, which in CI can't be copied to hosts. */
const withOtherNode = ({ admin }: AdminMachine): AdminMachine => ({
  admin: (_node, ...args) => admin(process.argv[0] ?? '', ...args),
});

/** Deploys the plan with a Node.js that this machine does not run, and returns a colleague who has pulled DIR. */
async function deployAndPull(t: ExecutionContext, machine: AdminMachine, plan: string, ...options: readonly string[]) {
  process.env.XDG_CACHE_HOME = temporaryFolder(t);
  const identity = await generateX25519Identity();
  const keyFile = join(temporaryFolder(t), 'key.txt');
  const first = await adminIn(t, machine);
  const colleague = adminAt(t, withOtherNode(machine), temporaryFolder(t));
  const admins = `admins: [{ name: ann, key: ${await identityToRecipient(identity)} }]`;
  for (const { dir } of [first, colleague]) await writeFile(join(dir, 'quorate.yaml'), `${plan}\n${admins}\n`);
  await first.runOk('deploy', '--yes', '--node', writeNodeMirror(temporaryFolder(t), hostsNode), ...options);
  const { fingerprint } = JSON.parse((await first.quorate('status', '--json')).stdout);
  await writeFile(keyFile, `${identity}\n# ${fingerprint}\n`, { mode: 0o600 });
  await colleague.runOk('pull', '--identity', keyFile);
  return colleague;
}

async function assertNothingToDo(t: ExecutionContext, { runOk }: Admin, state: () => Promise<unknown>): Promise<void> {
  const before = await state();
  for (const words of ['plan --live', 'apply --live --yes', 'deploy --yes', `deploy --yes --node ${hostsNode}`])
    t.notRegex(await runOk(...words.split(' ')), /Node\.js/, words);
  t.deepEqual(await state(), before);
}

async function saveAndRestore({ dir, runOk }: Admin): Promise<void> {
  const snapshot = join(dir, 'backup.db');
  await runOk('snapshot', 'save', snapshot);
  await runOk('snapshot', 'restore', snapshot, '--yes');
}

for (const engine of ['included', 'etcd'] as const)
  onServers.serial(`the hosts keep their programs, and new ones get them from there: ${engine}`, async (t) => {
    const network = await bootServers(t, 2);
    const [h1, h2] = network.servers;
    const plan = `version: 1
cluster: { name: demo, ${engineText(engine)}, run: systemd, ssh: { config: ${network.sshConfig} } }
pki: { keyType: ecdsa-p256 }
members: [{ name: m1, host: ${h1.address} }]
upkeep: { onHosts: true }`;
    const colleague = await deployAndPull(t, network, plan, ...programOf(engine));
    const home = '"$(readlink -f /usr/local/bin/quorate | cut -d / -f 1-4)"';
    const onBoth = (command: string) => Promise.all([h1.run(command), h2.run(command)]);
    const listPrograms = `readlink -f /usr/local/bin/*; sha256sum /usr/local/bin/* ${home}/bin/node`;
    const programs = await h1.run(listPrograms);

    await assertNothingToDo(t, colleague, () => stateOf(h1));
    if (engine === 'included') {
      await colleague.runOk('cert', 'rotate-ca', '--yes');
      await colleague.runOk('cert', 'rotate-ca', '--finish', '--yes');
      await h1.run(`mv ${home}/LICENSE /root/`);
      const { stderr } = await colleague.quorate('member', 'add', `m2=${h2.address}`, '--yes');
      t.regex(stderr, /the release .* is damaged on the host of m1/);
      await h1.run(`mv /root/LICENSE ${home}/`);
    }
    await colleague.runOk('member', 'add', `m2=${h2.address}`, '--yes');
    t.deepEqual(await onBoth(listPrograms), [programs, programs]);
    await saveAndRestore(colleague);
    // The first host is set up afresh.
    await colleague.runOk('deploy', 'm1', '--remove', '--data', '--yes');
    await colleague.runOk('recover', '--backup', join(colleague.dir, 'backup.db'), '--yes');
    t.deepEqual(await onBoth(listPrograms), [programs, programs]);

    const [, newerHome, archive] = await twoVersions(t);
    const newer = adminAt(t, withOtherNode(network), colleague.dir, join(newerHome, 'dist/bundle/main.js'));
    const upgrade = await newer.runOk('deploy', '--yes');
    t.regex(upgrade, new RegExp(`upgraded Quorate .*from ${version()} to ${newerVersion} on m1, m2$`, 'm'));
    const upgraded = `${newerVersion}\nimitates ${hostsNode}`;
    t.deepEqual(await onBoth(`quorate --version; tail -c 17 ${home}/bin/node`), [upgraded, upgraded]);
    await newer.runOk('plan', '--live');
    if (engine === 'etcd') {
      await colleague.runOk('deploy', '--yes');
      t.is(await h1.run('quorate --version'), `${newerVersion}\n`);
    }

    t.regex(await newer.runOk('deploy', '--yes', '--program', archive, '--allow-downgrade'), /downgraded Quorate/);
    t.regex(await newer.runOk('apply', '--live', '--yes'), /was chosen with --program/);
    t.deepEqual(await onBoth('quorate --version'), [`${version()}\n`, `${version()}\n`]);
    await colleague.runOk('deploy', '--yes');
  });

onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5').serial(
  'static pods keep their image, and new ones get it from there',
  async (t) => {
    endsBroken(t, 'DIR has the files of a later Quorate than the one that runs the checks');
    const network = await bootServers(t, 0);
    const [first = '', second = ''] = await startKubelets(t, network, 2);
    const plan = `version: 1\ncluster: { name: demo, run: static-pod }\nmembers: [{ name: m1, host: ${first} }]`;
    const colleague = await deployAndPull(t, network, plan);
    const on = async (host: string, command: string) => (await execute(...network.admin('ssh', host, command))).stdout;
    const showImage = 'cat /etc/kubernetes/quorate/image';
    const image = await on(first, showImage);

    await assertNothingToDo(t, colleague, () => on(first, `${showImage}; ls /var/log/pods/*/quorate`));
    await colleague.runOk('member', 'add', `m2=${second}`, '--yes');
    await saveAndRestore(colleague);
    // A stopped pod has no process to inspect.
    await on(first, 'rm /etc/kubernetes/manifests/m1.yaml');
    await colleague.runOk('recover', '--backup', join(colleague.dir, 'backup.db'), '--yes');
    t.deepEqual([await on(first, showImage), await on(second, showImage)], [image, image]);

    const [, newerHome] = await twoVersions(t);
    const newer = adminAt(t, withOtherNode(network), colleague.dir, join(newerHome, 'dist/bundle/main.js'));
    t.regex(await newer.runOk('deploy', '--yes'), new RegExp(`upgraded Quorate from .* to ${newerVersion} on m1, m2`));
    const ends = await on(second, `tail -qc 17 /proc/[0-9]*/root/opt/quorate/${newerVersion}/bin/node`);
    t.regex(ends, new RegExp(`^(imitates ${hostsNode})+$`));
  },
);
