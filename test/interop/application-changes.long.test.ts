// Applications in their usual configuration, which get a new copy of their kit after each change of the cluster.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { onServersWith } from '../servers/servers.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import { freePort } from '../support/ports.ts';
import { startProgram, startStoppable } from '../support/programs.ts';
import { shell } from '../support/shell.ts';
import { until } from '../support/wait.ts';
import { handMade } from '../wizard/operations/adopt/adopted.ts';
import { startApiServer } from './api-server.ts';
import { type ApplicationStore, startStore } from './application-stores.ts';
import { type InstalledKit, installKit } from './installed-kit.ts';
import { createPatroniNode } from './patroni-node.ts';

const engine = testEngine();

interface Journey {
  /** Options of `user add svc`. */
  readonly options: string;
  /** Options of `user grant` and of `user revoke`. */
  readonly narrowing: readonly [granted: string, revoked: string];
  /** Runs a command in place of the store's `run`. */
  change?(line: string): Promise<unknown>;
  /** Starts or restarts the application. */
  restart(kit: InstalledKit): Promise<void>;
  /** @param round - differs in each call */
  check(round: number): Promise<void>;
}

async function runJourney(t: ExecutionContext, { dir, run }: ApplicationStore, journey: Journey): Promise<void> {
  const [granted, revoked] = journey.narrowing;
  const changes = [
    [`user add svc ${journey.options}`],
    [`user grant svc ${granted}`, `user revoke svc ${revoked}`],
    ['user passwd svc'],
    ['cert renew svc'],
    [`member add m2 127.0.0.1:${await freePort()},${await freePort()} --yes`],
  ];
  for (const [at, lines] of changes.entries()) {
    t.log(lines.join('; '));
    for (const line of lines) await (journey.change ?? run)(line);
    if (at > 0) await journey.check(2 * at);
    await journey.restart(installKit(t, dir, 'svc'));
    await journey.check(2 * at + 1);
  }
}

const prints = (line: string, expected: string) =>
  until(`${line} prints ${expected}`, async () => (await shell(line)).stdout.trim() === expected);

type Stop = () => Promise<unknown>;

onServersWith('patroni-4', 'patronictl', 'psql', 'setpriv', 'etcd').serial(
  `Patroni keeps one primary: ${engine}`,
  async (t) => {
    const store = await startStore(t, engine);
    const nodes = [await createPatroniNode(t, 'one'), await createPatroniNode(t, 'two')] as const;
    const [primary, replica] = nodes;
    const expectRoles = async (): Promise<void> => {
      const [first, second] = await Promise.all(nodes.map((node) => node.query('select pg_is_in_recovery()')));
      t.is(first, 'f', 'the primary accepts writes');
      t.not(second, 'f', 'the replica accepts no writes');
    };
    const waitWithRoles = (what: string, condition: () => boolean | Promise<boolean>) =>
      until(what, () => expectRoles().then(condition), 120_000);
    let isPaused = false;
    const setPaused = async (wanted: boolean): Promise<void> => {
      if (isPaused !== wanted) await primary.control(wanted ? 'pause' : 'resume', '--wait');
      isPaused = wanted;
    };
    await runJourney(t, store, {
      options: '--for patroni --readwrite /db/',
      narrowing: ['--readwrite /db/shop/', '--readwrite /db/'],
      async change(line) {
        if (!line.startsWith('user passwd')) return store.run(line);
        await setPaused(true);
        t.regex(await store.run(line), /warning: .*patronictl pause/);
        return waitWithRoles('the old password is rejected', () => primary.hasLogged(/authentication failed/));
      },
      async restart(kit) {
        if (primary.isStarted()) await setPaused(true);
        else {
          await primary.restart(kit);
          await until('there is a primary', () => primary.hasLogged(/the leader with the lock/), 120_000);
        }
        // With another namespace, the replica sees neither the pause nor the leader, and promotes itself.
        await replica.restart(kit);
        await waitWithRoles('the replica is running', () => replica.hasLogged(/no action\. I am/));
        if (!isPaused) return;
        await primary.restart(kit);
        await waitWithRoles('the primary has its lock', () => primary.hasLogged(/the leader with the lock/));
        await setPaused(false);
      },
      async check(round) {
        await primary.query(`create table round${round} ()`);
        await waitWithRoles(
          'the replica has the new table',
          async () => (await replica.query(`select count(*) from round${round}`)) === '0',
        );
        if (isPaused) return;
        const cycles = primary.countCycles();
        await waitWithRoles('the primary has renewed its lock twice', () => primary.countCycles() >= cycles + 2);
      },
    });
    // PostgreSQL was never restarted, demoted or promoted, also between the checks.
    t.is(await primary.query('select timeline_id from pg_control_checkpoint()'), '1');
    t.is(primary.countDatabaseStarts(), 1);
    t.regex(await store.run('kv get --as root /db/shop/leader'), /^one$/m);
  },
);

onServersWith('patroni-4', 'patronictl', 'psql', 'setpriv', 'etcd').serial(
  'Patroni keeps its primary while auth is enabled on an adopted etcd',
  async (t) => {
    const { cluster, dir, run, adopt } = await handMade(t, { auth: 'off' });
    // Before the adoption, Patroni has a certificate of the administrator's CA, and no user.
    const files = temporaryFolder(t);
    await shell(`cp ${cluster.serverCa} ${files}/ca.crt; cp ${cluster.app.certificate} ${files}/app.crt`);
    await shell(`cp ${cluster.app.key} ${files}/app.key; chown -R postgres ${files}`);
    const hosts = cluster.endpoints.map((url) => new URL(url).host);
    const etcd3 = {
      protocol: 'https',
      hosts,
      cacert: `${files}/ca.crt`,
      cert: `${files}/app.crt`,
      key: `${files}/app.key`,
    };
    const before = { read: () => stringify({ etcd3 }), wrapper: [] };
    const nodes = [await createPatroniNode(t, 'one'), await createPatroniNode(t, 'two')] as const;
    const [primary, replica] = nodes;
    const hasLock = () =>
      until('the primary has its lock', () => primary.hasLogged(/the leader with the lock/), 120_000);
    const follows = () => until('the replica follows', () => replica.hasLogged(/no action\. I am/), 120_000);
    await primary.restart(before);
    await hasLock();
    await replica.restart(before);
    await follows();

    // The manual's steps.
    await adopt();
    await run(0, 'user', 'add', 'patroni', '--for', 'patroni');
    await primary.control('pause', '--wait');
    await run(0, 'bootstrap', '--yes', '--no-restart', '--lock-out', 'app');
    const kit = installKit(t, dir, 'patroni');
    await replica.restart(kit);
    await primary.restart(kit);
    await hasLock();
    await primary.control('resume', '--wait');

    const cycles = primary.countCycles();
    await until('the primary has renewed its lock twice', () => primary.countCycles() >= cycles + 2);
    await primary.query('create table later ()');
    await until(
      'the replica has the new table',
      async () => (await replica.query('select count(*) from later')) === '0',
    );
    t.is(await replica.query('select pg_is_in_recovery()'), 't');
    t.is(await primary.query('select timeline_id from pg_control_checkpoint()'), '1');
    t.is(primary.countDatabaseStarts(), 1);
    t.regex(await run(0, 'kv', 'get', '--as', 'root', '/service/shop/leader'), /^one$/m);
  },
);

onServersWith('coredns', 'dig', 'etcd').serial(`CoreDNS resolves stored and forwarded names: ${engine}`, async (t) => {
  const store = await startStore(t, engine);
  const folder = temporaryFolder(t);
  const [port, upstream] = [await freePort(), await freePort()];
  writeFileSync(
    join(folder, 'upstream'),
    `.:${upstream} {\nbind 127.0.0.1\ntemplate IN A example {\nanswer "{{ .Name }} 60 IN A 192.0.2.99"\n}\n}\n`,
  );
  startProgram(t, ['coredns', '-conf', join(folder, 'upstream')]);
  const dig = `dig @127.0.0.1 -p ${port} +time=2 +short`;
  let stop: Stop | undefined;
  await runJourney(t, store, {
    options: '--for coredns --read /dns/ --read /other/',
    narrowing: ['--read /dns/test/', '--read /other/'],
    async restart(kit) {
      await stop?.();
      const usual = `bind 127.0.0.1\nerrors\ncache 30\nloadbalance\nforward . 127.0.0.1:${upstream}`;
      writeFileSync(join(folder, 'Corefile'), `.:${port} {\n${usual}\n${kit.read('coredns-etcd.conf')}}\n`);
      ({ stop } = startStoppable(t, [...kit.wrapper, 'coredns', '-conf', join(folder, 'Corefile')]));
    },
    async check(round) {
      await store.run(`kv put --as root /dns/test/web${round}/a {"host":"192.0.2.7","port":80}`);
      await prints(`${dig} web${round}.test`, '192.0.2.7');
      await prints(`${dig} web${round}.test SRV`, `10 100 80 a.web${round}.test.`);
      await prints(`${dig} www${round}.example`, '192.0.2.99');
    },
  });
  // CoreDNS searches the store for every name, and does not forward one that it may not read.
  t.regex(await store.run('user revoke svc --read /dns/'), /warning: .*etcd ZONE/);
  t.is((await shell(`${dig} denied.example`)).stdout, '');
  await stop?.();
  const corefile = join(folder, 'Corefile');
  writeFileSync(corefile, readFileSync(corefile, 'utf8').replace('etcd {', 'etcd test {'));
  startProgram(t, [...installKit(t, store.dir, 'svc').wrapper, 'coredns', '-conf', corefile]);
  await prints(`${dig} web1.test`, '192.0.2.7');
  await prints(`${dig} denied.example`, '192.0.2.99');
});

onServersWith('traefik', 'curl', 'etcd').serial(
  `Traefik serves routes from the store and a file: ${engine}`,
  async (t) => {
    const store = await startStore(t, engine);
    const folder = temporaryFolder(t);
    const address = `127.0.0.1:${await freePort()}`;
    const filename = join(folder, 'routes.yml');
    writeFileSync(
      filename,
      stringify({ http: { routers: { b: { rule: 'Path("/file")', service: 'ping@internal' } } } }),
    );
    await store.run('kv put --as root edge/http/routers/a/service ping@internal');
    let stop: Stop | undefined;
    await runJourney(t, store, {
      options: '--for traefik --read edge --read other',
      narrowing: ['--read other/part', '--read other'],
      async restart(kit) {
        await stop?.();
        const configuration = {
          global: { checkNewVersion: false },
          ping: { manualRouting: true },
          entryPoints: { web: { address } },
          providers: { file: { filename }, ...parse(kit.read('traefik-etcd.yml')).providers },
        };
        writeFileSync(join(folder, 'traefik.yml'), stringify(configuration));
        ({ stop } = startStoppable(t, [...kit.wrapper, 'traefik', `--configFile=${folder}/traefik.yml`]));
      },
      async check(round) {
        await store.run(`kv put --as root edge/http/routers/a/rule Path("/${round}")`);
        for (const path of [round, 'file']) await prints(`curl -s --max-time 10 http://${address}/${path}`, 'OK');
      },
    });
  },
);

onServersWith('kube-apiserver', 'curl', 'etcd').serial(`kube-apiserver keeps its objects: ${engine}`, async (t) => {
  const store = await startStore(t, engine);
  let stop: Stop | undefined;
  let curl = '';
  t.teardown(async () => void (await stop?.()));
  await runJourney(t, store, {
    options: '--for kubernetes --readwrite /k8s/ --readwrite /other/',
    narrowing: ['--read /other/part/', '--readwrite /other/'],
    async restart(kit) {
      await stop?.();
      const { etcd, apiServer } = parse(kit.read('kubeadm-etcd.yaml'));
      const { endpoints, caFile: ca, certFile: cert, keyFile: key } = etcd.external;
      const connection = { endpoints: endpoints.map((url: string) => new URL(url).host), ca, cert, key };
      const flags = apiServer.extraArgs.map(({ name, value }: Record<string, string>) => `--${name}=${value}`);
      const server = await startApiServer(temporaryFolder(t), connection, flags, kit.wrapper);
      stop = server.stop;
      curl = `curl -s --max-time 10 -o /dev/null -w '%{http_code}' --cacert ${server.caFile} -H 'Authorization: Bearer ${server.token}' ${server.url}`;
      await prints(`${curl}/readyz`, '200');
    },
    async check(round) {
      await prints(`${curl}/api/v1/namespaces --json '{"metadata": {"name": "round${round}"}}'`, '201');
      await prints(`${curl}/api/v1/namespaces/round1`, '200');
    },
  });
});
