// Each preset of `quorate role add`, with the real application and the configuration of docs/how-to/applications.md.

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { patroniSettings } from '#templates';
import { temporaryFolder } from '../support/folders.js';
import { plannedCluster, rootClient } from '../support/local-cluster.js';
import { freePort } from '../support/ports.js';
import { startProgram } from '../support/programs.js';
import { judge } from '../support/required-tools.js';
import { inKit, shell } from '../support/shell.js';
import { eventually } from '../support/wait.js';
import { done, jsonOf } from '../wizard/portal/kits.js';

async function withPreset(
  t: ExecutionContext,
  engine: 'included' | 'etcd',
  preset: string,
  ...options: readonly string[]
) {
  const cluster = await plannedCluster(t, { engine });
  await done(t, cluster, 'apply');
  await done(t, cluster, 'up', '--detach');
  await done(t, cluster, 'role', 'add', 'own', '--preset', preset);
  await done(t, cluster, 'user', 'add', 'it', '--role', 'own', ...options);
  const [folder, kit] = [temporaryFolder(t), cluster.at('users/it')];
  const nothingDenied = async (): Promise<void> => {
    if (engine === 'included') t.deepEqual((await jsonOf(t, cluster, 'access', 'denied', '--user', 'it')).requests, []);
  };
  return {
    cluster,
    folder,
    kit,
    root: rootClient(t, cluster),
    address: `127.0.0.1:${cluster.members[0]?.clientPort}`,
    nothingDenied,
  };
}

const prints = (line: string, expected: RegExp) =>
  eventually(`${line} prints ${expected}`, async () => expected.test((await shell(line)).stdout) || undefined);

for (const engine of ['included', 'etcd'] as const) {
  const needs = (...programs: readonly string[]) => judge(...programs, ...(engine === 'etcd' ? ['etcd'] : []));

  needs('etcdctl').serial(`${engine}: read-only reads every key and writes none`, async (t) => {
    const { kit, root } = await withPreset(t, engine, 'read-only');
    await root.put('any', 'value');
    t.is((await inKit(kit, 'it', "etcdctl get --prefix ''")).stdout, 'any\nvalue\n');
    t.regex((await inKit(kit, 'it', 'etcdctl put any other')).stderr, /permission denied/);
  });

  needs('traefik', 'curl').serial(`${engine}: Traefik reads and watches its routes`, async (t) => {
    const { kit, root, address, nothingDenied } = await withPreset(t, engine, 'traefik');
    const port = await freePort();
    await root.put('traefik/http/routers/a/service', 'ping@internal');
    await root.put('traefik/http/routers/a/rule', 'Path(`/first`)');
    const provider = {
      endpoints: address,
      'tls.ca': `${kit}/ca.crt`,
      'tls.cert': `${kit}/it.crt`,
      'tls.key': `${kit}/it.key`,
    };
    startProgram(t, [
      'traefik',
      '--global.checkNewVersion=false',
      '--ping.manualRouting',
      `--entryPoints.web.address=127.0.0.1:${port}`,
      ...Object.entries(provider).map(([name, value]) => `--providers.etcd.${name}=${value}`),
    ]);
    await prints(`curl -s http://127.0.0.1:${port}/first`, /^OK$/);
    await root.put('traefik/http/routers/a/rule', 'Path(`/second`)');
    await prints(`curl -s http://127.0.0.1:${port}/second`, /^OK$/);
    t.regex((await shell(`curl -s http://127.0.0.1:${port}/first`)).stdout, /404/);
    await nothingDenied();
  });

  for (const [program, situation] of [
    ['patroni', 'with use_proxies'],
    ['patroni-4', 'while its first host is down'],
  ] as const)
    needs(program, 'pg_ctlcluster', 'setpriv', 'curl').serial(
      `${engine}: ${program} elects a leader and starts PostgreSQL ${situation}`,
      async (t) => {
        const { cluster, folder, kit, root, address, nothingDenied } = await withPreset(
          t,
          engine,
          'patroni',
          '--password',
        );
        await done(t, cluster, 'cert', 'issue', 'proxy-client', 'gateway');
        cpSync(cluster.at('issued/proxy-client'), folder, { recursive: true });
        cpSync(join(kit, 'ca.crt'), join(folder, 'ca.crt'));
        const [api, port] = [`127.0.0.1:${await freePort()}`, await freePort()];
        const password = readFileSync(join(kit, 'it.password'), 'utf8').trim();
        const usesProxies = program === 'patroni';
        const hosts = usesProxies ? [address] : [`127.0.0.1:${await freePort()}`, address];
        const files = { ca: `${folder}/ca.crt`, certificate: `${folder}/gateway.crt`, key: `${folder}/gateway.key` };
        const { etcd3 } = parse(patroniSettings({ ...files, endpoints: hosts.map((host) => `https://${host}`) }, 'it'));
        const settings = {
          scope: 'db',
          name: 'one',
          restapi: { listen: api, connect_address: api },
          etcd3: { ...etcd3, password, ...(usesProxies && { use_proxies: true }) },
          bootstrap: { dcs: { loop_wait: 2 } },
          postgresql: {
            listen: `127.0.0.1:${port}`,
            data_dir: `${folder}/data`,
            pgpass: `${folder}/pgpass`,
            bin_dir: `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}/bin`,
            parameters: { unix_socket_directories: folder },
            authentication: { superuser: { username: 'postgres' }, replication: { username: 'replica' } },
          },
        };
        writeFileSync(join(folder, 'patroni.yml'), JSON.stringify(settings));
        // PostgreSQL refuses to run as root.
        await shell(`chown -R nobody ${folder}`);
        const asNobody =
          process.geteuid?.() === 0 ? ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups'] : [];
        startProgram(t, [...asNobody, 'env', `--chdir=${folder}`, program, 'patroni.yml']);
        await prints(`curl -s -o /dev/null -w '%{http_code}' http://${api}/leader`, /^200$/);
        t.is(Buffer.from((await root.get('/service/db/leader'))?.value ?? '').toString(), 'one');
        await nothingDenied();
      },
    );
}

// CoreDNS 1.8.4 has etcd's client 3.5.0, which sends an invalid :authority.
for (const engine of ['included', 'etcd'] as const)
  judge('coredns', 'dig', 'etcd').serial(`${engine}: CoreDNS answers from the store`, async (t) => {
    const { folder, kit, root, address } = await withPreset(t, engine, 'coredns');
    const port = await freePort();
    await root.put('/skydns/test/x/www/1', '{"host":"192.0.2.7"}');
    await root.put('/skydns/test/x/one', '{"host":"192.0.2.8"}');
    writeFileSync(
      join(folder, 'Corefile'),
      `x.test:${port} {\nbind 127.0.0.1\nerrors\netcd {\nendpoint https://${address}\ntls ${kit}/it.crt ${kit}/it.key ${kit}/ca.crt\n}\n}\n`,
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
