import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { alertRules } from '#templates';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, plannedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { execute as run } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';

requires('promtool').test('for members on hosts, Prometheus gets their addresses and a certificate', async (t) => {
  const cluster = await plannedCluster(t);
  cluster.writePlan(
    () => `version: 1
cluster: { name: store, engine: etcd, run: systemd }
members: [{ name: m1, host: 10.0.0.11 }, { name: m2, host: "2001:db8::12" }, { name: m3, host: m3.example.org }]
`,
  );
  t.is((await cluster.run(['apply'])).code, 0);
  const folder = join(temporaryFolder(t), 'prometheus');
  for (const _ of ['first', 'again']) {
    const { code, stderr } = await cluster.run(['monitoring', folder]);
    t.is(code, 0, stderr);
  }
  const file = join(folder, 'prometheus.yml');
  await run('promtool', ['check', 'config', file]);
  t.is(statSync(join(folder, 'metrics.key')).mode & 0o777, 0o600);
  await run('git', ['init', '--quiet', folder]);
  t.is((await run('git', ['-C', folder, 'check-ignore', 'metrics.key'])).stdout, 'metrics.key\n');
  const [members, nodes] = parse(readFileSync(file, 'utf8')).scrape_configs;
  t.deepEqual(
    members.static_configs.flatMap(({ targets }: { targets: string[] }) => targets),
    ['10.0.0.11:2379', '[2001:db8::12]:2379', 'm3.example.org:2379'],
  );
  t.deepEqual(nodes.static_configs[0].targets.slice(0, 3), [
    '10.0.0.11:9100',
    '[2001:db8::12]:9100',
    'm3.example.org:9100',
  ]);

  t.regex((await cluster.run(['monitoring', cluster.at('pki/new')])).stderr, /pki\/new\/\S+ belongs to quorate/);
});

for (const name of ['prometheus.yml', 'rules.yml', 'dashboard.json', 'ca.crt'])
  test(`monitoring keeps a ${name} that it did not write`, async (t) => {
    const cluster = await appliedCluster(t);
    const folder = temporaryFolder(t);
    writeFileSync(join(folder, name), 'of another program\n');
    const { code, stderr } = await cluster.run(['monitoring', folder]);
    t.is(code, 1);
    t.regex(stderr, new RegExp(`other files with the names ${name}\nhint: .*quorate monitoring ${folder}/demo`));
    t.deepEqual(readdirSync(folder), [name]);
    t.is(readFileSync(join(folder, name), 'utf8'), 'of another program\n');
  });

const gigabyte = 2 ** 30;
/** promtool's clock begins in 1970, so earlier times are negative. */
const daysAgo = (count: number): number => -count * 86_400;

const dir = '/srv/{{x}}';
const ofMember = (metric: string, name = 'm1', more = ''): string =>
  `${metric}{job="etcd-demo",member="${name}"${more}}`;
const ofUpkeep = (metric: string, more = ''): string => `quorate_${metric}{job="node-demo",dir="${dir}"${more}}`;
const ofHost = (metric: string, name = 'm1'): string =>
  `quorate_host_${metric}{job="node-demo",cluster="demo",member="${name}"}`;
const fsync = (le: string): string => ofMember('etcd_disk_wal_fsync_duration_seconds_bucket', 'm1', `,le="${le}"`);
const disk = (kind: string): string => `node_filesystem_${kind}_bytes{job="node-demo",fstype="ext4",mountpoint="/"}`;
const renewal = ofUpkeep('certificate_renewal_timestamp_seconds', ',name="app"');
const caExpiry = ofHost('certificate_not_after_timestamp_seconds').replace('}', ',name="ca"}');
const checked = ofUpkeep('certificate_check_timestamp_seconds');

type Series = Readonly<Record<string, number | string>>;

const healthy: Series = {
  ...Object.fromEntries(['m1', 'm2', 'm3'].map((name) => [ofMember('up', name), 1])),
  [ofMember('etcd_server_has_leader')]: 1,
  [ofMember('etcd_mvcc_db_total_size_in_bytes')]: gigabyte,
  [ofMember('etcd_server_quota_backend_bytes')]: 2 * gigabyte,
  [fsync('0.5')]: '0+100x120',
  [fsync('1')]: '0+100x120',
  [fsync('+Inf')]: '0+100x120',
  'up{job="node-demo"}': 1,
  'up{job="portal-demo"}': 1,
  [disk('avail')]: 50,
  [disk('size')]: 100,
  [checked]: 0,
  [renewal]: -daysAgo(60),
  [ofUpkeep('certificate_not_after_timestamp_seconds', ',name="app"')]: -daysAgo(90),
  [ofUpkeep('backup_timestamp_seconds')]: 0,
  [ofUpkeep('upkeep_late_tasks')]: 0,
  [ofHost('upkeep_errors')]: 0,
};

/** What differs from a healthy cluster, and the alerts that fire after two hours of it. */
const cases: readonly (readonly [changes: Series, alerts: readonly string[]])[] = [
  [{}, []],
  [{ [ofMember('etcd_server_has_leader')]: 0 }, ['NoLeader']],
  [{ [ofMember('up')]: 0 }, ['MemberDown', 'QuorumAtRisk']],
  [{ [ofMember('up')]: 0, [ofMember('up', 'm2')]: 0 }, ['MemberDown', 'QuorumLost']],
  [{ [disk('avail')]: 9 }, ['DiskNearlyFull']],
  [{ [ofMember('etcd_mvcc_db_total_size_in_bytes')]: 1.7 * gigabyte }, ['StoreNearlyFull']],
  // 0 is a member without a quota.
  [{ [ofMember('etcd_server_quota_backend_bytes')]: 0 }, []],
  [{ [fsync('0.5')]: '0+98x120' }, ['SlowDisk']],
  [{ 'up{job="node-demo"}': 0 }, ['DiskNotWatched']],
  [{ 'up{job="portal-demo"}': 0 }, ['PortalDown']],
  [{ 'quorate_portal_waiting_requests{job="portal-demo"}': 2 }, ['AccessRequestsWaiting']],
  [{ 'quorate_portal_late_access_users{job="portal-demo"}': 1 }, ['AccessOutlastsItsEnd']],
  [{ [ofUpkeep('late_access_users')]: 1 }, ['AccessOutlastsItsEnd']],
  [{ [renewal]: daysAgo(1) }, []],
  [{ [renewal]: daysAgo(3) }, ['CertificateEndsSoon']],
  [{ [ofUpkeep('backup_timestamp_seconds')]: daysAgo(1) }, []],
  [{ [ofUpkeep('backup_timestamp_seconds')]: daysAgo(2) }, ['BackupTooOld']],
  [{ [ofUpkeep('upkeep_late_tasks')]: 1 }, ['UpkeepFails']],
  [{ [ofHost('backup_timestamp_seconds')]: daysAgo(2) }, ['HostBackupTooOld']],
  [{ [ofHost('backup_timestamp_seconds')]: daysAgo(2), [ofHost('backup_timestamp_seconds', 'm2')]: 0 }, []],
  [{ [ofHost('upkeep_errors')]: 1 }, ['HostUpkeepFails']],
  [{ [caExpiry]: -daysAgo(366) }, []],
  [{ [caExpiry]: -daysAgo(364) }, ['CaEndsWithinAYear']],
  [{ [checked]: daysAgo(1) }, ['UpkeepNotWatched']],
  [{ [checked]: '_x120' }, []],
  [{ [ofHost('upkeep_errors')]: '_x120' }, ['HostUpkeepNotWatched']],
];

const constant = (value: number | string): string => (typeof value === 'string' ? value : `${value}+0x120`);

const promtoolCase = ([changes, alerts]: (typeof cases)[number]): object => ({
  interval: '1m',
  input_series: Object.entries({ ...healthy, ...changes }).map(([series, value]) => ({
    series,
    values: constant(value),
  })),
  promql_expr_test: [
    {
      expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: '2h',
      exp_samples: alerts.map((alertname) => ({ labels: `{alertname="${alertname}"}`, value: 1 })),
    },
  ],
});

requires('promtool').test('each alert fires when it should, and none for a healthy cluster', async (t) => {
  const folder = temporaryFolder(t);
  const judged = async (accessEnds: number, tests: readonly object[], onHosts = true): Promise<void> => {
    const rules = alertRules({
      cluster: 'demo',
      dir,
      start: 'quorate up',
      backupEveryHours: 24,
      nodes: ['m1:9100'],
      portal: { url: 'https://m1:8443', usesClusterCa: true, start: 'quorate deploy' },
      ...(onHosts && { hostUpkeepUnit: 'quorate-upkeep' }),
      members: ['m1', 'm2', 'm3'].map((name) => ({ name, target: `${name}:2379` })),
      accessEnds: new Date(accessEnds * 1000),
    });
    writeFileSync(join(folder, 'rules.yml'), rules);
    writeFileSync(join(folder, 'tests.yml'), JSON.stringify({ rule_files: ['rules.yml'], tests }));
    for (const [what, file] of [
      ['check', 'rules.yml'],
      ['test', 'tests.yml'],
    ] as const)
      t.regex((await run('promtool', [what, 'rules', join(folder, file)])).stdout, /SUCCESS/);
  };
  const late = promtoolCase([{ [ofUpkeep('upkeep_late_tasks')]: 2 }, ['UpkeepFails']]);
  const shown = {
    alertname: 'UpkeepFails',
    eval_time: '2h',
    exp_alerts: [
      {
        exp_labels: { job: 'node-demo', dir, severity: 'warning', cluster: 'demo' },
        exp_annotations: {
          summary: 'demo: 2 tasks of quorate upkeep fail or are late',
          runbook: `quorate upkeep --status --dir '${dir}'`,
        },
      },
    ],
  };
  await judged(-daysAgo(31), [...cases.map(promtoolCase), { ...late, alert_rule_test: [shown] }]);
  await judged(-daysAgo(31), [promtoolCase([{ [checked]: '_x120' }, ['UpkeepNotWatched']])], false);
  await judged(-daysAgo(29), [promtoolCase([{}, ['PrometheusCertificateEndsSoon']])]);
});

/** Ends with the test. */
function started(t: ExecutionContext, program: string, ...flags: readonly string[]): void {
  const child = spawn(program, flags, { stdio: 'ignore' });
  const ended = once(child, 'exit');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await ended;
  });
}

/**
 * Prometheus with the files of `quorate monitoring`, and a node exporter with the metrics of certificates and backups.
 */
async function prometheusOf(t: ExecutionContext, cluster: TestCluster, folder: string) {
  const [nodePort, port] = await freePorts(2);
  const metrics = join(folder, 'metrics');
  mkdirSync(metrics);
  for (const words of [['upkeep'], ['cert', 'renew', '--check', '--metrics-file', join(metrics, 'quorate.prom')]]) {
    const { code, stderr } = await cluster.run(words);
    t.is(code, 0, stderr);
  }
  const file = join(folder, 'prometheus.yml');
  const written = readFileSync(file, 'utf8');
  t.true(written.includes('localhost:9100'));
  writeFileSync(file, written.replace('localhost:9100', `127.0.0.1:${nodePort}`).replaceAll('15s', '1s'));
  const collectors = ['--collector.disable-defaults', '--collector.filesystem', '--collector.textfile'];
  started(
    t,
    'prometheus-node-exporter',
    ...collectors,
    `--collector.textfile.directory=${metrics}`,
    `--web.listen-address=127.0.0.1:${nodePort}`,
  );
  const storage = `--storage.tsdb.path=${join(folder, 'data')}`;
  started(t, 'prometheus', `--config.file=${file}`, storage, `--web.listen-address=127.0.0.1:${port}`);
  return async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/${path}`).catch(() => undefined);
    return response?.ok ? JSON.parse(await response.text()).data : undefined;
  };
}

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
}

for (const engine of ['included', 'etcd'] as const) {
  const programs = ['prometheus', 'prometheus-node-exporter', ...(engine === 'etcd' ? ['etcd'] : [])];
  requires(...programs).serial(
    `Prometheus answers each query of the dashboard, and sees a member stop: ${engine}`,
    async (t) => {
      endsBroken(t, 'm2 stays down');
      const cluster = await appliedCluster(t, { count: 2, engine });
      t.is((await cluster.run(['up', '--detach'])).code, 0);
      const folder = join(temporaryFolder(t), 'prometheus');
      t.is((await cluster.run(['monitoring', folder])).code, 0);
      const prometheus = await prometheusOf(t, cluster, folder);

      const client = rootClient(t, cluster);
      const { panels }: Dashboard = JSON.parse(readFileSync(join(folder, 'dashboard.json'), 'utf8'));
      const queries = panels.flatMap(({ title, targets }) => targets.map(({ expr }) => ({ title, expr })));
      t.true(queries.length > 12);
      for (const { title, expr } of queries)
        await eventually(`${title}: ${expr}`, async () => {
          await client.put('/app/hello', 'world');
          await t.throwsAsync(client.auth.userGet('nobody'));
          const { result = [] } = (await prometheus(`query?query=${encodeURIComponent(expr)}`)) ?? {};
          // Requests are being made, so the series without labels that stands for none does not count.
          const isFallback = expr.endsWith('vector(0)') && Object.keys(result[0]?.metric ?? {}).length === 0;
          return result.length > 0 && !isFallback ? true : delay(300);
        });

      const alerts = async (): Promise<string[]> =>
        ((await prometheus('alerts')) ?? { alerts: [] }).alerts.map(
          ({ labels }: { labels: Record<string, string> }) => `${labels.alertname} ${labels.member ?? ''}`,
        );
      // This machine's disk may be full or slow.
      await eventually('no other alert', async () =>
        (await alerts()).every((alert) => /Disk/.test(alert)) ? true : delay(300),
      );
      await cluster.kill('m2');
      await eventually('Prometheus sees that m2 is down', async () =>
        (await alerts()).includes('MemberDown m2') ? true : delay(300),
      );
    },
  );
}
