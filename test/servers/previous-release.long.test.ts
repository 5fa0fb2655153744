// A cluster of the last release upgrades by the steps of the changelog.

import { randomUUID } from 'node:crypto';
import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { version } from '../../wizard/version.ts';
import { showsRefusal } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { main } from '../support/quorate.ts';
import { lastRelease, releasedMain } from '../support/released.ts';
import { etcdPath } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { writeNodeMirror } from '../wizard/members/packaging/node-mirror.ts';
import { applyJob, createAgeKey, releasedJob } from './pipeline.ts';
import { adminAt, adminOf } from './quorate.ts';
import { bootServers, onServersWith, type Server, type Servers } from './servers.ts';
import { underLoad } from './under-load.ts';

function expectRefusal(error: Error): string {
  if (!showsRefusal(error.message)) throw error;
  return 'rejected\n';
}

/** Installs or updates Quorate on the administrator's own machine, which needs systemd for the timer. */
async function install(t: ExecutionContext, booted: Servers<4>, machine: Server, bin: string): Promise<void> {
  await adminAt(t, booted, machine.disk, bin).runOk('program', join(machine.disk, 'root/quorate.tar.gz'));
  await machine.run(
    'rm -rf /opt/quorate && tar -xzf quorate.tar.gz -C / && ln -sfn /opt/quorate/*/bin/quorate /usr/local/bin/quorate',
  );
}

/** In the administrator's home. Its parent is a git checkout. */
const siteDir = 'site/quorate';

const kitFlags = (folder: string, name: string): string =>
  `--cacert ${folder}/ca.crt --cert ${folder}/${name}.crt --key ${folder}/${name}.key`;

/** Three hosts, and an administrator's machine with a plan for them. */
async function bootSite(t: ExecutionContext, engine: string) {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, machine] = booted.servers;
  const hosts = { ...booted, servers: [h1, h2, h3] } as Servers<3>;
  const dir = join(machine.disk, 'root', siteDir);
  await cp((await adminOf(t, { ...hosts, sshConfig: '/dev/null' }, engine)).dir, dir, { recursive: true });
  await cp(join(dirname(booted.sshConfig), 'key'), join(machine.disk, 'root/.ssh/id_ed25519'));
  await cp(join(dirname(booted.sshConfig), 'known_hosts'), join(machine.disk, 'root/.ssh/known_hosts'));
  await writeFile(join(machine.disk, 'root/etcd'), await readFile(etcdPath), { mode: 0o755 });
  await cp('/usr/bin/etcdctl', join(machine.disk, 'root/etcdctl'));
  await machine.run('git config --global user.name Test; git config --global user.email test@example.org');
  const shell = (script: string): Promise<string> =>
    machine.run(`export QUORATE_DIR=~/${siteDir}; ${script}`).catch((error) => {
      throw new Error(`${error.message}${error.stdout}`);
    });
  const quorate = (words: string): Promise<string> => shell(`quorate ${words} 2>&1`);
  const onboard = async (name: string): Promise<void> => {
    const printed = JSON.parse(await shell(`quorate invite ${name} --role writer --yes --json`));
    const [{ link, code }] = printed.invitations;
    await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out ${name}`);
  };
  const etcdctl = `./etcdctl --endpoints ${h1.address}:2379`;
  const putAs = (name: string): Promise<string> =>
    machine.run(`${etcdctl} --debug ${kitFlags(name, name)} put /app/${name} 1`).catch(expectRefusal);
  const asRoot = `${etcdctl} ${kitFlags(`${siteDir}/users/root`, 'root')}`;
  const accessOf = (users: readonly string[]): Promise<string> =>
    machine.run([...users.map((name) => `${asRoot} user get ${name}`), `${asRoot} role get writer`].join(' && '));
  const roles = (): Promise<string> => machine.run(`${asRoot} role list`);
  /** Opens a watch, and returns a function that tells whether it still gets new values. */
  const watchAs = async (name: string): Promise<() => Promise<boolean>> => {
    await machine.run(`setsid --fork ${etcdctl} ${kitFlags(name, name)} watch /app/watched >watched.txt 2>&1`);
    const getsValues = async (): Promise<boolean> => {
      const value = randomUUID();
      return (await machine.run(`${asRoot} put /app/watched ${value} && sleep 2 && cat watched.txt`)).includes(value);
    };
    await until('the watch', getsValues);
    return getsValues;
  };
  /** Commits the plan, and runs a job in a fresh checkout. */
  const runJob = (script: string): Promise<string> =>
    shell(`set -e; unset QUORATE_DIR; exec 2>&1
      git -C site add .; git -C site commit --quiet --allow-empty -m Edit
      rm -rf job; git clone --quiet site job; cd job; AGE_KEY=~/ci.txt
      ${script}`);
  return { booted, hosts, machine, dir, shell, quorate, onboard, putAs, accessOf, roles, watchAs, runJob };
}

/** The last release runs on it, and this one does not. */
const earlierNode = '26.0.0';

const programOf = (host: Server, unit: string): Promise<string> =>
  host.run(`exe=/proc/$(systemctl show --value -p MainPID ${unit})/exe; readlink $exe; tail -c 16 $exe | tr -d '\\0'`);

for (const engine of ['included', 'etcd'] as const)
  onServersWith('git').serial(`the last release with users upgrades under load: ${engine}`, async (t) => {
    const { booted, hosts, machine, dir, ...site } = await bootSite(t, engine);
    const { shell, quorate, onboard, putAs, accessOf, roles, watchAs, runJob } = site;
    const [h1] = hosts.servers;
    const planFile = join(dir, 'quorate.yaml');
    const addRole = async (name: string): Promise<void> =>
      writeFile(planFile, (await readFile(planFile, 'utf8')).replace('prefix: /app/ }] }', `$&, { name: ${name} }`));
    const keys = { colleague: await createAgeKey(t, 'bob'), ci: await createAgeKey(t, 'ci') };
    await appendFile(
      planFile,
      `upkeep: { onHosts: true }
portal: { host: ${h1.address}, member: m1 }
admins: [${keys.colleague.entry}, ${keys.ci.entry}]
`,
    );
    const archive = writeNodeMirror(temporaryFolder(t), earlierNode);
    await cp(dirname(archive), join(machine.disk, 'root/node'), { recursive: true });
    const node = `node/${basename(archive)}`;

    await install(t, booted, machine, await releasedMain());
    await machine.run('git init --quiet site');
    await quorate(`deploy --yes --node ${node}${engine === 'etcd' ? ' --etcd etcd' : ''}`);
    const { fingerprint } = JSON.parse(await shell('quorate status --json || true'));
    for (const [name, key] of Object.entries(keys)) {
      await key.trust(fingerprint);
      await cp(key.file, join(machine.disk, `root/${name}.txt`));
    }
    await addRole('merged');
    await runJob(releasedJob);
    await quorate('pull --identity colleague.txt');
    await onboard('invited');
    const ends = { added: '', removed: '', temporary: '--until 30d', ending: '--until 3m' };
    for (const [name, end] of Object.entries(ends)) {
      await quorate(`user add ${name} --role writer --yes ${end}`);
      await machine.run(`cp -r ${siteDir}/users/${name} .`);
    }
    t.is(await putAs('ending'), 'OK\n');
    // On etcd, this leaves a restart due.
    const isWatching = await watchAs('removed');
    await quorate('user remove removed --yes --no-restart');
    t.is(await isWatching(), engine === 'etcd');
    await quorate(`pull --dir colleague --identity colleague.txt --host admin@${h1.address}`);
    await addRole('pending');
    const lasting = ['root', 'app', 'invited', 'added', 'temporary'];
    const access = await accessOf(lasting);
    t.regex(
      await programOf(h1, 'quorate-portal'),
      new RegExp(`/${lastRelease.version}-.*imitates ${earlierNode}$`, 's'),
    );

    await install(t, booted, machine, main);
    t.regex(await shell('quorate status 2>&1 || true'), /not upgraded yet: (m1, m2, m3|the hosts' programs)/);
    const upgrade = async (): Promise<void> => {
      await quorate('snapshot save');
      t.regex(await quorate('apply --yes'), /demo matches its plan/);
      t.false(await isWatching());
      t.notRegex(await shell('quorate status 2>&1 || true'), /not upgraded|restart/);
      await quorate('user renew invited');
      await onboard('newcomer');
      await addRole('unchanged-job');
      await runJob(releasedJob);
      await addRole('new-job');
      await runJob(applyJob);
      await quorate('pull --dir colleague --identity colleague.txt');
      await quorate('user add last --role writer --until 1d --yes --dir colleague');
    };
    await underLoad(t, hosts, dir, upgrade, { pauseMs: 200 });

    const programs = [await programOf(h1, 'quorate-portal')];
    if (engine === 'included') for (const host of hosts.servers) programs.push(await programOf(host, 'quorate'));
    for (const program of programs)
      t.true(program.includes(`/${version()}-`) && !program.includes('imitates'), program);
    t.is(await accessOf(lasting), access);
    const listed = (await roles()).split('\n');
    for (const role of ['merged', 'pending', 'unchanged-job', 'new-job']) t.true(listed.includes(role), role);
    await machine.run('cp -r colleague/users/last .');
    for (const name of ['invited', 'added', 'temporary', 'newcomer', 'last']) t.is(await putAs(name), 'OK\n', name);
    t.is(await putAs('removed'), 'rejected\n');
    await until('the end date', async () => (await putAs('ending')) === 'rejected\n', 300_000);
  });
