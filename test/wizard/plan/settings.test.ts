import test from 'ava';
import { hostLayoutFor, runtimeFor } from '../../../wizard/members/runtime/runtimes.ts';
import { openPlanText, parsePlanText, refuseNewMistakes } from '../../../wizard/plan/parse.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { formatPlanPath } from '../../../wizard/util/errors/finding.ts';

const planText = (cluster: string, member = ''): string => `version: 1
cluster: { name: demo, ${cluster} }
members:
  - { name: m1, host: 10.0.0.1, ${member} }
`;

const parse = (cluster: string, member = '') => parsePlanText(planText(cluster, member), 'quorate.yaml').plan;

function settingsOf(cluster: string, member = ''): Readonly<Record<string, string>> {
  const plan = parse(cluster, member);
  return Object.assign({}, ...plan.members.map((each) => runtimeFor(plan).layout.settings(each, '/dir')));
}

for (const engine of ['included', 'etcd'])
  for (const run of ['local', 'systemd', 'static-pod'])
    test(`a member's own settings override the cluster's: ${engine}, ${run}`, (t) => {
      const settings = settingsOf(
        `engine: ${engine}, run: ${run}, settings: { quota-backend-bytes: 4294967296, max-txn-ops: 200 }`,
        'settings: { max-txn-ops: 300 }, dataDir: /srv/store, listen: 172.16.0.5',
      );
      t.like(settings, {
        ETCD_QUOTA_BACKEND_BYTES: '4294967296',
        ETCD_MAX_TXN_OPS: '300',
        ETCD_DATA_DIR: '/srv/store',
        ETCD_LISTEN_PEER_URLS: 'https://172.16.0.5:2380',
        ETCD_INITIAL_ADVERTISE_PEER_URLS: 'https://10.0.0.1:2380',
      });
    });

test('an instance has its own unit and paths, and a plan without one keeps the usual ones', (t) => {
  const names = (cluster: string): readonly string[] => {
    const plan = parse(`engine: etcd, run: systemd, ${cluster}`);
    const layout = hostLayoutFor(plan);
    return [layout.service, layout.etc, ...plan.members.map(layout.dataFolder)];
  };
  t.deepEqual(names(''), ['etcd', '/etc/quorate', '/var/lib/etcd']);
  t.deepEqual(names('instance: events'), ['etcd-events', '/etc/quorate-events', '/var/lib/etcd-events']);
});

const refused = test.macro<[cluster: string, expected: RegExp, member?: string]>({
  title: (_, cluster, __, member = '') => `a plan is refused with ${cluster} ${member}`,
  exec(t, cluster, expected, member) {
    const { findings } = t.throws(() => parse(`run: systemd, ${cluster}`, member), { instanceOf: WizardError });
    t.regex(findings.map(({ what }) => what).join('\n'), expected);
  },
});

test(refused, 'settings: { quota-backend-byte: 1 }', /unknown setting/);
test(refused, 'settings: { heartbeat-interval: often }', /heartbeat-interval/);
test(refused, 'settings: { heartbeat-interval: 900 }', /election-timeout/);
test(refused, 'settings: { data-dir: /srv/a }', /Quorate manages this setting/);
test(refused, 'settings: { client-cert-auth: false }', /Quorate manages this setting/);
test(refused, 'settings: { log-level: [debug] }', /must be text, a number, true or false/);
test(refused, 'settings: { log-level: "info\\nETCD_NAME=x" }', /control character/);
test(refused, 'engine: etcd, settings: { audit-log: stderr }', /etcd does not have this setting/);
test(refused, 'settings: { audit-log: /srv/audit.log }', /can't write \/srv\/audit\.log on its host/);
test(refused, 'dataDir: data', /must be an absolute path/);
test(refused, 'dataDir: /var/lib', /top-level or system folder/);
test(refused, 'dataDir: /home/ann/data', /a service can't keep data/);
test(refused, 'instance: portal', /reserved/);
test(refused, 'instance: a-b', /not a valid instance name/);
test(refused, '', /not an IP address to listen on/, 'listen: store.example.org');
test(refused, '', /can't be reached at 10\.0\.0\.1/, 'listen: 127.0.0.1');

const suites = 'cipherSuites: [TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]';
const metricsAt = (address: string): string => `settings: { listen-metrics-urls: 'http://${address}' }`;
const oldLogger = 'engine: etcd, settings: { logger: capnslog }';

/** Fields of the cluster and of its member, and the mistake with its field and hint. */
const memberMistakes: readonly (readonly [cluster: string, member: string, expected: RegExp])[] = [
  [
    `run: local, ${suites}`,
    'settings: { tls-min-version: TLS1.3 }',
    /^members\[0\]\.settings\.tls-min-version: cipher suites cannot .*; remove cluster\.cipherSuites;/,
  ],
  [
    `run: systemd, ${metricsAt('0.0.0.0:2380')}`,
    '',
    /^cluster\.settings\.listen-metrics-urls: https:\/\/10\.0\.0\.1:2380 and \S+ need the same port; .*another port/,
  ],
  [`run: systemd, ${metricsAt('LOCALHOST:9379')}`, '', /^cluster\.settings\.listen-metrics-urls: .* not an IP address/],
  ['run: systemd', 'peerHost: peer.example.org, peerPort: 2379, listen: 0.0.0.0', /^members\[0\]\.peerPort: /],
  [
    'engine: etcd, settings: { max-wals: -1 }',
    '',
    /^cluster\.settings\.max-wals: .*; use a whole number without a sign$/,
  ],
  ['engine: etcd, settings: { experimental-memory-mlock: maybe }', '', /: invalid value .*; use true or false$/],
  ['run: local', 'dataDir: /srv/YOUR_DIR', /^members\[0\]\.dataDir: YOUR_DIR is a placeholder; replace it/],
  [
    `run: static-pod, ${oldLogger}`,
    '',
    /^cluster\.settings\.logger: etcd 3\.5\.33 does not start .*; set logger to zap$/,
  ],
  [`run: static-pod, image: example.org/etcd:3.6, ${oldLogger}`, '', /: etcd 3\.6 does not start/],
  [`run: systemd, etcdVersion: 3.6.18, ${oldLogger}`, '', /: etcd 3\.6\.18 does not start/],
];

for (const [cluster, member, expected] of memberMistakes)
  test(`a mistake in a member's flags is refused, unless it is applied already: ${cluster} ${member}`, (t) => {
    const { findings } = t.throws(() => parse(cluster, member), { instanceOf: WizardError });
    t.regex(findings.map(({ path, what, hint }) => `${formatPlanPath(path)}: ${what}; ${hint}`).join('\n'), expected);
    const opened = openPlanText(planText(cluster, member), 'quorate.yaml');
    const { warnings } = refuseNewMistakes(opened, opened.plan);
    t.deepEqual(
      warnings,
      findings.map((each) => ({ ...each, severity: 'warning' })),
    );
  });

for (const cluster of ['run: systemd', 'run: systemd, etcdVersion: 3.4.23', 'run: local, etcdVersion: 3.6.18'])
  test(`a value that only some releases reject is accepted with ${cluster}`, (t) => {
    t.notThrows(() => parse(`${cluster}, ${oldLogger}`));
  });

test('an applied mistake is listed once, and no new member may have it', (t) => {
  const text = planText(`run: systemd, ${suites}, settings: { tls-min-version: TLS1.3 }`);
  const grown = openPlanText(`${text}  - { name: m2, host: m2 }\n  - { name: m3, host: m3 }\n`, 'quorate.yaml');
  const { plan } = openPlanText(text, 'quorate.yaml');
  t.is(t.throws(() => refuseNewMistakes(grown, plan), { instanceOf: WizardError }).findings.length, 1);
  t.is(refuseNewMistakes(openPlanText(text, 'quorate.yaml'), grown.plan).warnings.length, 1);
});

test("a placeholder in an applied cluster's name keeps no member from joining", (t) => {
  const text = planText('run: systemd').replace('demo', 'YOUR_CLUSTER');
  const grown = openPlanText(`${text}  - { name: m2, host: m2 }\n`, 'quorate.yaml');
  t.throws(() => refuseNewMistakes(grown), { code: 'plan-refused' });
  t.notThrows(() => refuseNewMistakes(grown, openPlanText(text, 'quorate.yaml').plan));
});
