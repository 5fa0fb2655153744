// Each preset with the real application, and the settings in its kit.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { onServersWith } from '../servers/servers.js';
import { temporaryFolder } from '../support/folders.js';
import { copyOut } from '../support/kit-copies.js';
import { plannedCluster, rootClient } from '../support/local-cluster.js';
import { freePort } from '../support/ports.js';
import { execute, startProgram } from '../support/programs.js';
import { judge } from '../support/required-tools.js';
import { inKit, shell } from '../support/shell.js';
import { eventually } from '../support/wait.js';
import { done, jsonOf } from '../wizard/portal/kits.js';
import { installKit } from './installed-kit.js';

/** @param user a preset, or an application */
async function withPreset(t: ExecutionContext, engine: 'included' | 'etcd', user: string, host = '127.0.0.1') {
  const cluster = await plannedCluster(t, { engine });
  cluster.writePlan((text) => text.replaceAll('127.0.0.1', host));
  await done(t, cluster, 'apply');
  await done(t, cluster, 'up', '--detach');
  const isPreset = user === 'read-only';
  if (isPreset) await done(t, cluster, 'role', 'add', user, '--preset', user);
  t.regex(await done(t, cluster, 'user', 'add', user, isPreset ? '--role' : '--for', user), /^verified/m);
  const [folder, kit] = [temporaryFolder(t), copyOut(cluster, `users/${user}`)];
  const nothingDenied = async (): Promise<void> => {
    if (engine === 'included') t.deepEqual((await jsonOf(t, cluster, 'access', 'denied', '--user', user)).requests, []);
  };
  return {
    cluster,
    folder,
    kit,
    root: rootClient(t, cluster),
    settings: (file: string) => readFileSync(join(kit, file), 'utf8').replaceAll(`/etc/${user}/etcd`, kit),
    nothingDenied,
  };
}

let links = 0;

/** A link to another network namespace, in which `wrapper` runs the command after it. */
async function createLink(t: ExecutionContext) {
  links += 1;
  const [near, far, device] = [`198.19.${links}.1`, `198.19.${links}.2`, `kit${links}`];
  const ip = (line: string) => execute('ip', line.split(' '));
  await ip(`link add ${device} up type veth peer name ${device}-far`);
  t.teardown(() => shell(`ip link delete ${device}`).then(() => {}));
  await ip(`address add ${near}/30 dev ${device}`);
  const script = `
    nsenter --net=/proc/${process.pid}/ns/net ip link set ${device}-far netns $$
    ip address add ${far}/30 dev ${device}-far
    ip link set ${device}-far up
    ip link set lo up
    exec "$@"`;
  return { near, far, wrapper: ['unshare', '--net', 'sh', '-ec', script, 'sh'] };
}

const prints = (line: string, expected: RegExp) =>
  eventually(`${line} prints ${expected}`, async () => expected.test((await shell(line)).stdout) || undefined);

for (const engine of ['included', 'etcd'] as const) {
  const needs = (...programs: readonly string[]) => judge(...programs, ...(engine === 'etcd' ? ['etcd'] : []));

  needs('etcdctl').serial(`${engine}: read-only reads every key and writes none`, async (t) => {
    const { kit, root } = await withPreset(t, engine, 'read-only');
    await root.put('any', 'value');
    t.is((await inKit(kit, 'read-only', "etcdctl get --prefix ''")).stdout, 'any\nvalue\n');
    t.regex((await inKit(kit, 'read-only', 'etcdctl put any other')).stderr, /permission denied/);
  });

  needs('traefik', 'curl').serial(`${engine}: Traefik reads and watches its routes`, async (t) => {
    const { folder, root, settings, nothingDenied } = await withPreset(t, engine, 'traefik');
    const port = await freePort();
    await root.put('traefik/http/routers/a/service', 'ping@internal');
    await root.put('traefik/http/routers/a/rule', 'Path(`/first`)');
    const own = {
      global: { checkNewVersion: false },
      ping: { manualRouting: true },
      entryPoints: { web: { address: `127.0.0.1:${port}` } },
    };
    writeFileSync(join(folder, 'traefik.yml'), stringify(own) + settings('traefik-etcd.yml'));
    startProgram(t, ['traefik', `--configFile=${folder}/traefik.yml`]);
    await prints(`curl -s http://127.0.0.1:${port}/first`, /^OK$/);
    await root.put('traefik/http/routers/a/rule', 'Path(`/second`)');
    await prints(`curl -s http://127.0.0.1:${port}/second`, /^OK$/);
    t.regex((await shell(`curl -s http://127.0.0.1:${port}/first`)).stdout, /404/);
    await nothingDenied();
  });

  for (const [program, situation, changes] of [
    ['patroni', 'with use_proxies', () => ({ use_proxies: true })],
    ['patroni-4', 'with the unchanged settings', () => ({})],
    ['patroni-4', 'while its first host is down', (hosts: string[]) => ({ hosts: ['127.0.0.1:2379', ...hosts] })],
  ] as const)
    onServersWith(program, 'pg_ctlcluster', 'setpriv', 'curl').serial(
      `${engine}: ${program} elects a leader and starts PostgreSQL ${situation}`,
      async (t) => {
        const link = await createLink(t);
        const { cluster, folder, nothingDenied } = await withPreset(t, engine, 'patroni', link.near);
        const kit = installKit(t, cluster.dir, 'patroni');
        const api = `${link.far}:8008`;
        const { etcd3 } = parse(kit.read('patroni-etcd.yml'));
        const settings = {
          scope: 'db',
          name: 'one',
          restapi: { listen: api, connect_address: api },
          etcd3: { ...etcd3, ...changes(etcd3.hosts) },
          bootstrap: { dcs: { loop_wait: 2 } },
          postgresql: {
            listen: '127.0.0.1:5432',
            data_dir: `${folder}/data`,
            pgpass: `${folder}/pgpass`,
            bin_dir: `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}/bin`,
            parameters: { unix_socket_directories: folder },
            authentication: { superuser: { username: 'postgres' }, replication: { username: 'replica' } },
          },
        };
        writeFileSync(join(folder, 'patroni.yml'), JSON.stringify(settings));
        // PostgreSQL refuses to run as root.
        await shell(`chown -R postgres ${folder}`);
        const asPostgres = [
          'setpriv',
          '--reuid=postgres',
          '--regid=postgres',
          '--clear-groups',
          'env',
          `--chdir=${folder}`,
        ];
        const output = startProgram(t, [...link.wrapper, ...kit.wrapper, ...asPostgres, program, 'patroni.yml']);
        await prints(`curl -s --noproxy '*' -o /dev/null -w '%{http_code}' http://${api}/leader`, /^200$/).catch(() =>
          t.fail(output()),
        );
        const leader = await inKit(
          cluster.at('users/root'),
          'root',
          'etcdctl get --print-value-only /service/db/leader',
        );
        t.is(leader.stdout, 'one\n');
        await nothingDenied();
      },
    );
}

// CoreDNS 1.8.4 has etcd's client 3.5.0, which sends an invalid :authority.
for (const engine of ['included', 'etcd'] as const)
  judge('coredns', 'dig', 'etcd').serial(`${engine}: CoreDNS answers from the store`, async (t) => {
    const { folder, root, settings } = await withPreset(t, engine, 'coredns');
    const port = await freePort();
    await root.put('/skydns/test/x/www/1', '{"host":"192.0.2.7"}');
    await root.put('/skydns/test/x/one', '{"host":"192.0.2.8"}');
    writeFileSync(
      join(folder, 'Corefile'),
      `x.test:${port} {\nbind 127.0.0.1\nerrors\n${settings('coredns-etcd.conf')}}\n`,
    );
    startProgram(t, ['coredns', '-conf', join(folder, 'Corefile')]);
    const dig = `dig @127.0.0.1 -p ${port} +time=2`;
    await prints(`${dig} +short www.x.test`, /^192\.0\.2\.7$/m);
    await prints(`${dig} +short one.x.test`, /^192\.0\.2\.8$/m);
    t.regex((await shell(`${dig} none.x.test`)).stdout, /NXDOMAIN/);
    // More requests than the client's header table has room for.
    const { stdout } = await shell(`for n in $(seq 300); do ${dig} +short one.x.test; done`);
    t.is(stdout, '192.0.2.8\n'.repeat(300));
  });
