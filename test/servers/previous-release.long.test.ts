import { cp, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { engineNames } from '../../wizard/plan/values.js';
import { releasedMain } from '../interop/released.js';
import { main } from '../wizard/cli/commands/quorate.js';
import { adminAt, adminOf } from './quorate.js';
import { bootServers, onServers, type Server, type Servers } from './servers.js';
import { underLoad } from './under-load.js';

/** Installs or updates Quorate on the administrator's own machine, which needs systemd for the timer. */
async function install(t: ExecutionContext, booted: Servers<4>, machine: Server, bin: string): Promise<void> {
  await adminAt(t, booted, machine.disk, bin).done('program', join(machine.disk, 'root/quorate.tar.gz'));
  await machine.run(
    'rm -rf /opt/quorate && tar -xzf quorate.tar.gz -C / && ln -sfn /opt/quorate/*/bin/quorate /usr/local/bin/quorate',
  );
}

for (const engine of engineNames)
  onServers.serial(`a cluster that c15eedb deployed is taken over under load: ${engine}`, async (t) => {
    t.timeout(900_000);
    const booted = await bootServers(t, 4);
    const [h1, h2, h3, machine] = booted.servers;
    const hosts = { ...booted, servers: [h1, h2, h3] } as Servers<3>;
    const dir = join(machine.disk, 'root/quorate');
    await cp((await adminOf(t, { ...hosts, sshConfig: '/dev/null' }, engine)).dir, dir, { recursive: true });
    await cp(join(dirname(booted.sshConfig), 'key'), join(machine.disk, 'root/.ssh/id_ed25519'));
    await cp(join(dirname(booted.sshConfig), 'known_hosts'), join(machine.disk, 'root/.ssh/known_hosts'));
    await writeFile(join(machine.disk, 'root/etcd'), await readFile('/usr/bin/etcd'), { mode: 0o755 });
    const quorate = (words: string): Promise<string> => machine.run(`quorate ${words} 2>&1`);
    const runTimer = () => machine.run('systemctl start quorate-upkeep-demo.service');
    const hasPortal = engine === 'included';

    await install(t, booted, machine, await releasedMain('c15eedb'));
    await quorate(hasPortal ? 'deploy --yes' : 'deploy --yes --etcd etcd');
    if (hasPortal) {
      const { link, code } = JSON.parse(await machine.run('quorate invite bob --role writer --yes --json'));
      await quorate('deploy --yes');
      await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out bob`);
    }
    await quorate('upkeep --install');
    await runTimer();
    const release = () => h1.run(`readlink /usr/local/bin/${hasPortal ? 'quorate' : 'etcd'}`);
    const certificate = () => h1.run('cat /etc/quorate/server.crt');
    const [releaseBefore, certificateBefore] = [await release(), await certificate()];
    await quorate('cert renew --all');

    await install(t, booted, machine, main);
    await underLoad(t, hosts, dir, async () => {
      // The night after Quorate was updated.
      await runTimer();
      t.not(await certificate(), certificateBefore);
      t.is(await release(), releaseBefore);
      await quorate('deploy --yes');
    });
    t.is((await release()) !== releaseBefore, hasPortal);
    await machine.run('rm -r quorate/run');
    t.regex(await quorate('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);
    const { tasks, next } = JSON.parse(await machine.run('quorate upkeep --status --json'));
    t.deepEqual([tasks.backups.errors, tasks.hosts.errors], [[], []]);
    t.true(Date.parse(next) > Date.now());
    t.is(await h1.run('systemctl show --value -p NRestarts quorate etcd | grep -vx -e 0 -e "" || true'), '');
    if (hasPortal) await quorate('user renew bob');
  });
