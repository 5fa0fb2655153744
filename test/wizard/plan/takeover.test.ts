import test from 'ava';
import { memberSettings } from '../../../wizard/members/runtime/member-settings.ts';
import { shareDirectives } from '../../../wizard/operations/takeover/kept-directives.ts';
import { accountForSettings } from '../../../wizard/operations/takeover/kept-settings.ts';
import { fromArguments, fromEnvironment, fromUnit } from '../../../wizard/operations/takeover/old-settings.ts';
import { withClusterDirectives, withMemberSettings, withReplacedMember } from '../../../wizard/plan/edit-text.ts';
import type { FlagType } from '../../../wizard/plan/etcd-flags.ts';
import { etcdFlags } from '../../../wizard/plan/etcd-flags.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import type { Member } from '../../../wizard/plan/plan.ts';

const before =
  'version: 1\ncluster: { name: a, engine: etcd, run: systemd }\nmembers: [{ name: m1, host: 10.0.0.1 }]\n';

function read(text: string) {
  const { plan } = parsePlanText(text, 'quorate.yaml');
  const member = plan.members[0] as Member;
  const placement = { certificates: '/c', revocations: '/r', data: '/d', hasOwnHost: true };
  return { plan, member, variables: memberSettings(plan, member, placement) };
}

function takeOver(...args: readonly string[]) {
  const { plan, member } = read(before);
  const account = accountForSettings(plan, member, fromArguments(args), '3.5.30');
  const text = withMemberSettings(before, account.member);
  return { text, kinds: account.outcomes.map(({ kind }) => kind), variables: read(text).variables };
}

const samples: Readonly<Record<FlagType, string>> = {
  text: 'sample',
  list: 'sample',
  boolean: 'true',
  number: '150',
  duration: '7s',
  urls: 'https://10.0.0.9:4001',
};

test('every flag of etcd has one outcome, and the new member has its value if it is reported as kept', (t) => {
  for (const [flag, { type }] of [...etcdFlags, ['from-the-future', { type: 'text' }] as const]) {
    const { kinds, variables } = takeOver(`--${flag}=${samples[type]}`);
    const value = variables[`ETCD_${flag.toUpperCase().replaceAll('-', '_')}`] ?? '';
    t.is(kinds.length, 1, flag);
    if (kinds[0] !== 'replaced') t.is(value.includes(samples[type]), kinds[0] === 'kept', flag);
  }
  const { kinds } = takeOver('--max-wals', '9', '--name=x', '--from-the-future', '--force-new-cluster');
  t.deepEqual(kinds, ['kept', 'replaced', 'lost', 'lost']);
});

test('kept listeners never share a port, and the addresses of a host are not taken to another', (t) => {
  const { text, variables } = takeOver(
    '--listen-client-urls=https://10.0.0.1:2379,https://10.9.0.1:2379,https://localhost:2379,http://10.0.0.1:4001',
    '--listen-metrics-urls=http://0.0.0.0:2381',
  );
  t.like(variables, {
    ETCD_LISTEN_CLIENT_URLS: 'https://10.0.0.1:2379,https://127.0.0.1:2379,https://10.9.0.1:2379',
    ETCD_LISTEN_METRICS_URLS: 'http://0.0.0.0:2381',
  });
  t.like(read(withReplacedMember(text, { name: 'm1', host: '10.0.0.2', clientPort: 2379, peerPort: 2380 })).variables, {
    ETCD_LISTEN_CLIENT_URLS: 'https://10.0.0.2:2379,https://127.0.0.1:2379',
    ETCD_LISTEN_METRICS_URLS: 'http://0.0.0.0:2381',
  });
  for (const url of ['http://10.9.0.1', 'https://example.org'])
    t.throws(() => read(text.replace('https://10.9.0.1', url)), { code: 'plan-refused' });
});

const oldUnit = (cpu: number): string => `[Unit]
After=network.target
After=chronyd.service
[Service]
User=root
ExecStartPre=/usr/local/bin/prepare
Nice=5
MemoryMax=1G
IOWeight=900
CPUAffinity=${cpu}
[Service]
Nice=-10
MemoryMax=
`;

for (const [style, cluster] of Object.entries({
  flow: ' { name: a, engine: etcd, run: systemd, systemd: { Service: { IOWeight: 200 } } }',
  block: '\n  name: a\n  engine: etcd\n  run: systemd\n  systemd:\n    Service:\n      IOWeight: 200',
}))
  test(`a takeover keeps the units' tuning, in the cluster where all members agree: ${style} style`, (t) => {
    const text = `version: 1\ncluster:${cluster}\nmembers: [{ name: a, host: a }, { name: b, host: b }]\n`;
    const { plan } = read(text);
    const variables = fromEnvironment(['GOMAXPROCS=2', 'GOGC=50', 'TOKEN=secret'], '');
    const accounts = plan.members.map((member, at) =>
      accountForSettings(plan, member, [...variables, ...fromUnit(oldUnit(at))], '3.5.30'),
    );
    const { shared, members } = shareDirectives(
      plan,
      accounts.map(({ member }) => member),
    );
    const after = read(members.reduce(withMemberSettings, withClusterDirectives(text, shared))).plan;
    t.deepEqual(after.cluster.systemd, {
      Unit: { After: 'chronyd.service' },
      Service: { IOWeight: 200, Nice: '-10', Environment: ['GOMAXPROCS=2', 'GOGC=50'] },
    });
    t.deepEqual(
      after.members.map(({ systemd }) => systemd),
      [{ Service: { CPUAffinity: '0' } }, { Service: { CPUAffinity: '1' } }],
    );
    const lost = accounts[0]?.outcomes.filter(({ kind }) => kind === 'lost').map(({ label }) => label);
    t.deepEqual(lost, ['TOKEN', 'ExecStartPre= in the unit', 'IOWeight= in the unit']);
  });
