import test from 'ava';
import { engineFor } from '../../../../wizard/members/engine/engines.ts';
import { fileChanges } from '../../../../wizard/members/runtime/hosts/changes.ts';
import { sha256 } from '../../../../wizard/members/runtime/hosts/tree.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { defaultPlan, type Member, type Plan } from '../../../../wizard/plan/plan.ts';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

const upkeepSettings = (recipients: readonly string[], keep = 14) => ({
  '/etc/quorate/upkeep.json': JSON.stringify({ backups: { keep, recipients } }, undefined, 2),
});

const portalSettings = (signIn: object, endpoints = ['https://10.0.0.1:2379']) => ({
  '/etc/quorate/portal/portal.json': JSON.stringify(
    { endpoints, signIn: { clientId: 'quorate', roles: { dev: ['writer'] }, ...signIn } },
    undefined,
    2,
  ),
});

const onHost: Readonly<Record<string, string>> = {
  ...portalSettings({}),
  '/etc/systemd/system/quorate-portal.service': 'unit',
  ...upkeepSettings(['age1ann', 'age1bob']),
  '/etc/quorate/ca.crt': 'ca',
  '/etc/quorate/server.crt': 'server',
  '/etc/quorate/member.env': 'ETCD_NAME=m1\nETCD_INITIAL_CLUSTER=m1=a\n',
};

/** @returns `SCOPE EFFECT` for each file that differs */
function changes(
  inDir: Record<string, string>,
  engine: 'included' | 'etcd' = 'included',
  isMoved = false,
  defects = new Map<string, string>(),
): string[] {
  const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine, run: 'systemd' }, members: [member] };
  return fileChanges({
    layout: hostLayoutFor(plan),
    engine: engineFor(plan),
    member,
    wanted: new Map(Object.entries({ ...onHost, ...inDir }).map(([path, text]) => [path, Buffer.from(text)])),
    digests: new Map(Object.entries(onHost).map(([path, text]) => [path, sha256(Buffer.from(text))])),
    texts: new Map(Object.entries(onHost)),
    defects,
    isMoved,
  }).map(({ scope, effect }) => `${scope} ${effect}`);
}

test('equal files are no change', (t) => t.deepEqual(changes({}), []));

test('a renewed certificate needs no restart, unless it is for a new address', (t) => {
  const renewed = { '/etc/quorate/server.crt': 'new' };
  t.deepEqual(changes(renewed), ['certificates live']);
  t.deepEqual(changes(renewed, 'included', true), ['settings turn']);
});

test('changed recipients of backups are uploaded with certificates, and other upkeep settings are not', (t) => {
  t.deepEqual(changes(upkeepSettings(['age1ann'])), ['certificates live']);
  t.deepEqual(changes(upkeepSettings(['age1ann', 'age1eve'], 3)), ['certificates live']);
  t.deepEqual(changes(upkeepSettings(['age1bob', 'age1ann'], 3)), ['settings live']);
  t.deepEqual(changes(upkeepSettings([])), ['settings live']);
});

test('a new CA bundle restarts etcd, and not the included store', (t) => {
  t.deepEqual(changes({ '/etc/quorate/ca.crt': 'new' }), ['certificates live']);
  t.deepEqual(changes({ '/etc/quorate/ca.crt': 'new' }, 'etcd'), ['certificates restart']);
});

test('a longer member list needs no restart, and other settings do', (t) => {
  const settings = (text: string) => changes({ '/etc/quorate/member.env': text });
  t.deepEqual(settings('ETCD_NAME=m1\nETCD_INITIAL_CLUSTER=m1=a,m2=b\n'), ['membership optional']);
  t.deepEqual(settings('ETCD_NAME=m2\nETCD_INITIAL_CLUSTER=m1=a\n'), ['settings turn']);
});

test("the roles of groups are uploaded separately, unless the portal's other settings have changed too", (t) => {
  const moved = ['https://10.0.0.2:2379'];
  t.deepEqual(changes(portalSettings({ roles: {} })), ['group-roles live']);
  t.deepEqual(changes(portalSettings({ blocked: ['eve'] }, moved)), ['group-roles live']);
  t.deepEqual(changes(portalSettings({}, moved)), ['membership live']);
  t.deepEqual(changes(portalSettings({ roles: {}, clientId: 'other' })), ['settings live']);
});

test('new comments are installed without a restart', (t) => {
  const path = '/etc/quorate/member.env';
  t.deepEqual(changes({ [path]: `# What this is\n\n${onHost[path]}` }), ['settings live']);
});

test('a file with a defect is installed again, without a restart', (t) => {
  for (const path of ['/etc/quorate/member.env', '/etc/quorate/ca.crt'])
    t.deepEqual(changes({}, 'etcd', false, new Map([[path, 'does not belong to root']])), ['settings live']);
});

test('missing initial users are pending, because the member would not start at boot', (t) => {
  t.deepEqual(changes({ '/etc/quorate/initial-access.json': '{}' }), ['certificates live']);
});
