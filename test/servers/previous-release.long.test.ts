import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { version } from '../../wizard/version.js';
import { showsRefusal } from '../support/etcdctl.js';
import { main } from '../support/quorate.js';
import { lastRelease, releasedMain } from '../support/released.js';
import { etcdPath } from '../support/required-tools.js';
import { adminAt, adminOf } from './quorate.js';
import { bootServers, onServers, type Server, type Servers } from './servers.js';
import { underLoad } from './under-load.js';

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
    // 0.9.0 prints a single invitation without the list.
    const { link, code } = printed.invitations?.[0] ?? printed;
    await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out ${name}`);
  };
  const putAs = (name: string): Promise<string> =>
    machine
      .run(
        `./etcdctl --debug --endpoints ${h1.address}:2379 --cacert ${name}/ca.crt --cert ${name}/${name}.crt --key ${name}/${name}.key put /app/${name} 1`,
      )
      .catch(expectRefusal);
  return { booted, hosts, machine, dir, quorate, onboard, putAs };
}

for (const engine of ['included', 'etcd'] as const)
  onServers.serial(`the last release with users upgrades under load: ${engine}`, async (t) => {
    const { booted, hosts, machine, dir, quorate, onboard, putAs } = await bootSite(t, engine);
    const [h1] = hosts.servers;
    await appendFile(
      join(dir, 'quorate.yaml'),
      `upkeep: { onHosts: true }\nportal: { host: ${h1.address}, member: m1 }\n`,
    );
    const programOf = (host: Server, unit: string): Promise<string> =>
      host.run(`readlink /proc/$(systemctl show --value -p MainPID ${unit})/exe`);

    await install(t, booted, machine, await releasedMain());
    await quorate(engine === 'etcd' ? 'deploy --yes --etcd etcd' : 'deploy --yes');
    await onboard('invited');
    for (const name of ['added', 'removed']) {
      await quorate(`user add ${name} --role writer --yes`);
      await machine.run(`cp -r quorate/users/${name} .`);
    }
    await quorate('user remove removed --yes');
    t.true((await programOf(h1, 'quorate-portal')).includes(`/${lastRelease.version}-`));

    await install(t, booted, machine, main);
    await underLoad(t, hosts, dir, async () => {
      await quorate('status');
      t.regex(await quorate('apply --live --yes'), /demo matches its plan/);
      await quorate('user renew invited');
      await onboard('newcomer');
    });

    const programs = [await programOf(h1, 'quorate-portal')];
    if (engine === 'included') for (const host of hosts.servers) programs.push(await programOf(host, 'quorate'));
    for (const program of programs) t.true(program.includes(`/${version()}-`), program);
    for (const name of ['invited', 'added', 'newcomer']) t.is(await putAs(name), 'OK\n', name);
    t.is(await putAs('removed'), 'rejected\n');
  });
