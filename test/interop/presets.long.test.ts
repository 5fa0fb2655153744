// Each preset with the real application, and the settings in its kit.
// application-changes.long.test.ts gives each application a prefix of its own on the included store.

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { onServersWith } from '../servers/servers.ts';
import { temporaryFolder } from '../support/folders.ts';
import { copyOut } from '../support/kit-copies.ts';
import { createLink } from '../support/network-link.ts';
import { freePort } from '../support/ports.ts';
import { execute, startProgram, startStoppable } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';
import { inKit, shell } from '../support/shell.ts';
import { eventually } from '../support/wait.ts';
import { startApiServer } from './api-server.ts';
import { passedProbe, type StoreKind, startStore } from './application-stores.ts';
import { installKit } from './installed-kit.ts';

/** @param grant - options of `user add`; none for the preset */
async function withKit(t: ExecutionContext, kind: StoreKind, user: string, grant: string, host?: string) {
  const { dir, run } = await startStore(t, kind, host);
  const added = await run(`user add ${user} --for ${user} ${grant}`.trim());
  t.regex(added, passedProbe(kind));
  const nothingDenied = async (): Promise<void> => {
    if (kind === 'included') t.regex(await run(`access denied --user ${user} --json`), /"requests": ?\[\]/);
  };
  return { added, run, folder: temporaryFolder(t), kit: installKit(t, dir, user), nothingDenied };
}

const prints = (line: string, expected: RegExp) =>
  eventually(`${line} prints ${expected}`, async () => expected.test((await shell(line)).stdout) || undefined);

for (const kind of ['included', 'etcd'] as const)
  requires('etcd', 'etcdctl').serial(`${kind}: read-only reads every key and writes none`, async (t) => {
    const { dir, run } = await startStore(t, kind);
    await run('role add read-only --preset read-only');
    await run('user add ann --role read-only');
    await run('kv put --as root any value');
    const kit = copyOut({ at: (path) => join(dir, path) }, 'users/ann');
    t.is((await inKit(kit, 'ann', "etcdctl get --prefix ''")).stdout, 'any\nvalue\n');
    t.regex((await inKit(kit, 'ann', 'etcdctl put any other')).stderr, /permission denied/);
  });

for (const [kind, grant, root] of [
  ['included', '', 'traefik'],
  ['etcd', '', 'traefik'],
  ['adopted', '--read teams/edge', 'teams/edge'],
] as const)
  onServersWith('traefik', 'curl').serial(`${kind}: Traefik reads and watches its routes in ${root}`, async (t) => {
    const { folder, run, kit, nothingDenied } = await withKit(t, kind, 'traefik', grant);
    const port = await freePort();
    await run(`kv put --as root ${root}/http/routers/a/service ping@internal`);
    await run(`kv put --as root ${root}/http/routers/a/rule Path("/first")`);
    const own = {
      global: { checkNewVersion: false },
      ping: { manualRouting: true },
      entryPoints: { web: { address: `127.0.0.1:${port}` } },
    };
    writeFileSync(join(folder, 'traefik.yml'), stringify(own) + kit.read('traefik-etcd.yml'));
    startProgram(t, [...kit.wrapper, 'traefik', `--configFile=${folder}/traefik.yml`]);
    await prints(`curl -s http://127.0.0.1:${port}/first`, /^OK$/);
    await run(`kv put --as root ${root}/http/routers/a/rule Path("/second")`);
    await prints(`curl -s http://127.0.0.1:${port}/second`, /^OK$/);
    t.regex((await shell(`curl -s http://127.0.0.1:${port}/first`)).stdout, /404/);
    await nothingDenied();
  });

interface PatroniCase {
  readonly kind: StoreKind;
  readonly program: string;
  readonly grant: string;
  readonly edit?: (settings: string) => string;
}

/** Waits until it leads. */
async function startPatroni(t: ExecutionContext, { kind, program, grant, edit = String }: PatroniCase) {
  // The adopted etcd listens only on loopback.
  const link = kind === 'adopted' ? { near: '127.0.0.1', far: '127.0.0.1', wrapper: [] } : await createLink(t);
  const store = await withKit(t, kind, 'patroni', grant, link.near);
  const { folder, kit } = store;
  const api = `${link.far}:${await freePort()}`;
  const own = {
    scope: 'db',
    name: 'one',
    restapi: { listen: api, connect_address: api },
    bootstrap: { dcs: { loop_wait: 2 } },
    postgresql: {
      listen: `127.0.0.1:${await freePort()}`,
      data_dir: `${folder}/data`,
      pgpass: `${folder}/pgpass`,
      bin_dir: `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql')[0]}/bin`,
      parameters: { unix_socket_directories: folder },
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replica' } },
    },
  };
  const settings = kit.read('patroni-etcd.yml');
  // As the command says. Debian 12's Patroni then needs its first host.
  const needsProxies = program === 'patroni' && store.added.includes('use_proxies: true');
  writeFileSync(
    join(folder, 'patroni.yml'),
    stringify(own) + (needsProxies ? `${settings}  use_proxies: true\n` : edit(settings)),
  );
  // PostgreSQL refuses to run as root.
  await shell(`chown -R postgres ${folder}`);
  const asPostgres = `setpriv --reuid=postgres --regid=postgres --clear-groups env --chdir=${folder}`.split(' ');
  const line = [...link.wrapper, ...kit.wrapper, ...asPostgres, program, 'patroni.yml'];
  const { stop } = startStoppable(t, line);
  const restart = (): Promise<unknown> => stop().then(() => startProgram(t, line));
  const curl = `curl -s --noproxy '*' --max-time 10 -o /dev/null -w '%{http_code}' http://${api}`;
  await prints(`${curl}/primary`, /^200$/);
  return { ...store, curl, restart };
}

for (const program of ['patroni', 'patroni-4']) {
  const { serial } = onServersWith(program, 'pg_ctlcluster', 'setpriv', 'curl');

  serial(`adopted: ${program} starts PostgreSQL from the settings for its own prefix`, async (t) => {
    const { run } = await startPatroni(t, { kind: 'adopted', program, grant: '--readwrite /pg/' });
    t.regex(await run('kv get --as root /pg/db/leader'), /^one$/m);
  });

  for (const kind of ['included', 'etcd'] as const)
    serial(`${kind}: ${program} starts while its first host is down, and survives a restore`, async (t) => {
      const edit = (settings: string): string => settings.replace('hosts: [', '$&"127.0.0.1:2379", ');
      const { run, folder, curl, restart, nothingDenied } = await startPatroni(t, { kind, program, grant: '', edit });
      await nothingDenied();
      await run(`snapshot save ${folder}/backup.db`);
      await run('down');
      // After a failed request, Patroni asks for the member list again.
      await shell(`${curl}/config -X PATCH -d '{"ttl": 32}'`);
      const restored = await run(`snapshot restore ${folder}/backup.db --yes`);
      // Recent releases of etcd reject the old token that Debian 12's Patroni keeps sending.
      if (kind === 'etcd' && program === 'patroni') {
        t.regex(restored, /restart Patroni/);
        await restart();
      }
      await prints(`${curl}/config -X PATCH -d '{"ttl": 31}'`, /^200$/);
      t.regex(await run('kv get --as root /service/db/config'), /"ttl":31/);
      await prints(`${curl}/primary`, /^200$/);
    });
}

// CoreDNS 1.8.4 has etcd's client 3.5.0, which sends an invalid :authority.
for (const [kind, grant, path] of [
  ['included', '', '/skydns'],
  ['etcd', '', '/skydns'],
  ['adopted', '--read /dns/', '/dns'],
] as const)
  onServersWith('coredns', 'dig').serial(`${kind}: CoreDNS answers from ${path}`, async (t) => {
    const { folder, run, kit } = await withKit(t, kind, 'coredns', grant);
    const port = await freePort();
    await run(`kv put --as root ${path}/test/x/www/1 {"host":"192.0.2.7"}`);
    await run(`kv put --as root ${path}/test/x/one {"host":"192.0.2.8"}`);
    // As that line says, for a block without another plugin.
    const settings = kit.read('coredns-etcd.conf').replace(/.*fallthrough.*\n/, '');
    writeFileSync(join(folder, 'Corefile'), `x.test:${port} {\nbind 127.0.0.1\nerrors\n${settings}}\n`);
    startProgram(t, [...kit.wrapper, 'coredns', '-conf', join(folder, 'Corefile')]);
    const dig = `dig @127.0.0.1 -p ${port} +time=2`;
    await prints(`${dig} +short www.x.test`, /^192\.0\.2\.7$/m);
    await prints(`${dig} +short one.x.test`, /^192\.0\.2\.8$/m);
    t.regex((await shell(`${dig} none.x.test`)).stdout, /NXDOMAIN/);
    // More requests than the client's header table has room for.
    const { stdout } = await shell(`for n in $(seq 300); do ${dig} +short one.x.test; done`);
    t.is(stdout, '192.0.2.8\n'.repeat(300));
  });

onServersWith('kubeadm', 'kube-apiserver', 'curl').serial(
  'included: kube-apiserver starts from the settings for its own prefix',
  async (t) => {
    const { folder, run, kit, nothingDenied } = await withKit(t, 'included', 'kubernetes', '--readwrite /k8s/');
    const { etcd, apiServer } = parse(kit.read('kubeadm-etcd.yaml'));
    const { endpoints, caFile: ca, certFile: cert, keyFile: key } = etcd.external;
    const store = { endpoints: endpoints.map((url: string) => new URL(url).host), ca, cert, key };
    const flags = apiServer.extraArgs.map(({ name, value }: Record<string, string>) => `--${name}=${value}`);
    const { url, token, caFile, stop } = await startApiServer(folder, store, flags, kit.wrapper);
    t.teardown(stop);
    await prints(`curl -s --cacert ${caFile} -H 'Authorization: Bearer ${token}' ${url}/readyz`, /^ok$/);
    t.regex(await run('kv get --as root /k8s/namespaces/kube-system'), /Namespace/);
    await nothingDenied();
    const init =
      'apiVersion: kubeadm.k8s.io/v1beta4\nkind: InitConfiguration\nlocalAPIEndpoint: {advertiseAddress: 192.0.2.1}';
    writeFileSync(
      join(folder, 'kubeadm.yaml'),
      `${init}\n---\n${kit.read('kubeadm-etcd.yaml')}kubernetesVersion: v1.34.0\n`,
    );
    await execute('kubeadm', ['config', 'validate', '--config', join(folder, 'kubeadm.yaml')]);
  },
);
