// A cluster of the last release upgrades by the steps of the changelog.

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
import { createAgeKey } from './pipeline.ts';
import { adminAt, adminOf } from './quorate.ts';
import { bootServers, onServers, type Server, type Servers } from './servers.ts';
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

/** Three hosts, and an administrator's machine with a plan for them. */
async function bootSite(t: ExecutionContext, engine: string) {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, machine] = booted.servers;
  const hosts = { ...booted, servers: [h1, h2, h3] } as Servers<3>;
  const dir = join(machine.disk, 'root/quorate');
  await cp((await adminOf(t, { ...hosts, sshConfig: '/dev/null' }, engine)).dir, dir, { recursive: true });
  await cp(join(dirname(booted.sshConfig), 'key'), join(machine.disk, 'root/.ssh/id_ed25519'));
  await cp(join(dirname(booted.sshConfig), 'known_hosts'), join(machine.disk, 'root/.ssh/known_hosts'));
  await writeFile(join(machine.disk, 'root/etcd'), await readFile(etcdPath), { mode: 0o755 });
  const quorate = (words: string): Promise<string> => machine.run(`quorate ${words} 2>&1`);
  await cp('/usr/bin/etcdctl', join(machine.disk, 'root/etcdctl'));
  const onboard = async (name: string): Promise<void> => {
    const printed = JSON.parse(await machine.run(`quorate invite ${name} --role writer --yes --json`));
    const [{ link, code }] = printed.invitations;
    await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out ${name}`);
  };
  const putAs = (name: string): Promise<string> =>
    machine
      .run(
        `./etcdctl --debug --endpoints ${h1.address}:2379 --cacert ${name}/ca.crt --cert ${name}/${name}.crt --key ${name}/${name}.key put /app/${name} 1`,
      )
      .catch(expectRefusal);
  const asRoot = `./etcdctl --endpoints ${h1.address}:2379 --cacert quorate/users/root/ca.crt --cert quorate/users/root/root.crt --key quorate/users/root/root.key`;
  const accessOf = (users: readonly string[]): Promise<string> =>
    machine.run([...users.map((name) => `${asRoot} user get ${name}`), `${asRoot} role get writer`].join(' && '));
  const roles = (): Promise<string> => machine.run(`${asRoot} role list`);
  return { booted, hosts, machine, dir, quorate, onboard, putAs, accessOf, roles };
}

/** The last release runs on it, and this one does not. */
const earlierNode = '26.0.0';

const programOf = (host: Server, unit: string): Promise<string> =>
  host.run(`exe=/proc/$(systemctl show --value -p MainPID ${unit})/exe; readlink $exe; tail -c 16 $exe | tr -d '\\0'`);

for (const engine of ['included', 'etcd'] as const)
  onServers.serial(`the last release with users upgrades under load: ${engine}`, async (t) => {
    const { booted, hosts, machine, dir, quorate, onboard, putAs, accessOf, roles } = await bootSite(t, engine);
    const [h1] = hosts.servers;
    const [planFile, colleague] = [join(dir, 'quorate.yaml'), await createAgeKey(t, 'bob')];
    await appendFile(
      planFile,
      `upkeep: { onHosts: true }\nportal: { host: ${h1.address}, member: m1 }\nadmins: [${colleague.entry}]\n`,
    );
    const archive = writeNodeMirror(temporaryFolder(t), earlierNode);
    await cp(dirname(archive), join(machine.disk, 'root/node'), { recursive: true });
    const node = `node/${basename(archive)}`;

    await install(t, booted, machine, await releasedMain());
    await quorate(`deploy --yes --node ${node}${engine === 'etcd' ? ' --etcd etcd' : ''}`);
    await onboard('invited');
    const ends = { added: '', removed: '', temporary: '--until 30d', ending: '--until 3m' };
    for (const [name, end] of Object.entries(ends)) {
      await quorate(`user add ${name} --role writer --yes ${end}`);
      await machine.run(`cp -r quorate/users/${name} .`);
    }
    t.is(await putAs('ending'), 'OK\n');
    await quorate('user remove removed --yes');
    await colleague.trust(JSON.parse(await machine.run('quorate status --json || true')).fingerprint);
    await cp(colleague.file, join(machine.disk, 'root/key.txt'));
    await quorate(`pull --dir colleague --identity key.txt --host admin@${h1.address}`);
    await writeFile(
      planFile,
      (await readFile(planFile, 'utf8')).replace('prefix: /app/ }] }', '$&, { name: pending }'),
    );
    const lasting = ['root', 'app', 'invited', 'added', 'temporary'];
    const access = await accessOf(lasting);
    t.regex(
      await programOf(h1, 'quorate-portal'),
      new RegExp(`/${lastRelease.version}-.*imitates ${earlierNode}$`, 's'),
    );

    await install(t, booted, machine, main);
    await underLoad(t, hosts, dir, async () => {
      await quorate('snapshot save');
      t.regex(await quorate('apply --yes'), /demo matches its plan/);
      await quorate('user renew invited');
      await onboard('newcomer');
      await quorate('pull --dir colleague --identity key.txt');
      await quorate('user add last --role writer --until 1d --yes --dir colleague');
    });

    const programs = [await programOf(h1, 'quorate-portal')];
    if (engine === 'included') for (const host of hosts.servers) programs.push(await programOf(host, 'quorate'));
    for (const program of programs)
      t.true(program.includes(`/${version()}-`) && !program.includes('imitates'), program);
    t.is(await accessOf(lasting), access);
    t.regex(await roles(), /^pending$/m);
    await machine.run('cp -r colleague/users/last .');
    for (const name of ['invited', 'added', 'temporary', 'newcomer', 'last']) t.is(await putAs(name), 'OK\n', name);
    t.is(await putAs('removed'), 'rejected\n');
    await until('the end date', async () => (await putAs('ending')) === 'rejected\n', 300_000);
  });
