import test from 'ava';
import { runtimeFor } from '../../../wizard/members/runtime/runtimes.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';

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
    const layout = runtimeFor(plan).layout.hostLayout();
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
