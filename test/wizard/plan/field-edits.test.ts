import test from 'ava';
import { applyFieldEdits, parseAssignment, splitAssignments } from '../../../wizard/plan/field-edits.ts';
import { defaultPlan } from '../../../wizard/plan/plan.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { valueAt } from '../../../wizard/util/input.ts';

const edit = (text: string): unknown => applyFieldEdits(defaultPlan, splitAssignments(text).map(parseAssignment));

const results: readonly (readonly [typed: string, path: string, value: unknown])[] = [
  ['cluster.name=2024', 'cluster.name', '2024'],
  ['pki.certDays=9,pki.certDays=90', 'pki.certDays', 90],
  ['pki.nameConstraints=true', 'pki.nameConstraints', true],
  ['pki.nameConstraints=a.test', 'pki.nameConstraints', ['a.test']],
  ['members[1].addresses={a,b}', 'members.1.addresses', ['a', 'b']],
  ['members[*].addresses=[a, b]', 'members.2.addresses', ['a', 'b']],
  ['members.m2.addresses[0]=a', 'members.1.addresses', ['a']],
  ['members[0]=null', 'members.0.name', 'm2'],
  ['members[m1]=null', 'members.0.name', 'm2'],
  ['portal.url=null', 'portal', undefined],
  ['access.users[1]={ name: ann, roles: [root] }', 'access.users.1', { name: 'ann', roles: ['root'] }],
  ['cluster.pod.labels.example.com/a\\.b=true', 'cluster.pod.labels', { 'example.com/a.b': 'true' }],
  ['cluster.pod.env[0].name=A,cluster.pod.env[0].value=4', 'cluster.pod.env', [{ name: 'A', value: '4' }]],
  ['auth-token=jwt,ttl=5m', 'cluster.settings.auth-token', 'jwt,ttl=5m'],
  ['log-rotation-config-json={"maxsize":1}', 'cluster.settings.log-rotation-config-json', '{"maxsize":1}'],
  ['settings.log-level=warn', 'cluster.settings.log-level', 'warn'],
  ['cluster.log-level=warn', 'cluster.settings.log-level', 'warn'],
  ['resources.limits.memory=1Gi', 'cluster.pod.resources.limits.memory', '1Gi'],
  ['systemd.Nice=-10', 'cluster.systemd.Service.Nice', -10],
  ['users[app].password=true', 'access.users.0.password', true],
  ['users[zoe]={ roles: [root] }', 'access.users.1', { name: 'zoe', roles: ['root'] }],
  ['ETCD_MAX_REQUEST_BYTES=1', 'cluster.settings.max-request-bytes', 1],
  ['members[m2].ETCD_LOG_LEVEL=debug', 'members.1.settings.log-level', 'debug'],
  ['labels.ETCD_LOG_LEVEL=a', 'cluster.pod.labels', { ETCD_LOG_LEVEL: 'a' }],
  ['UMask=0077', 'cluster.systemd.Service.UMask', '0077'],
  ['After={a.target,b.target}', 'cluster.systemd.Unit.After', ['a.target', 'b.target']],
];

for (const [typed, path, value] of results)
  test(`the assignment ${typed} edits a copy of the plan`, (t) => {
    const before = structuredClone(defaultPlan);
    t.deepEqual(valueAt(edit(typed), ...path.split('.')), value);
    t.deepEqual(defaultPlan, before);
  });

const refusals: Readonly<Record<string, string>> = {
  'clustr.setings.log-level=warn': 'did you mean cluster.settings.log-level?',
  'cluster.data_dir=/a': 'did you mean cluster.dataDir?',
  'cluster.certDays=9': 'did you mean pki.certDays?',
  'members.clientPort=1': 'did you mean members[*].clientPort?',
  'host=a': 'did you mean members[*].host or portal.host?',
  'password=true': 'needs an entry of a list',
  'quota=8G': 'did you mean cluster.settings.quota-backend-bytes or ',
  'san=db.test': '--san NAME',
  'MemoryMx=1G': 'did you mean cluster.systemd.Service.MemoryMax?',
  'cluster.walDir=/a': 'is not supported',
  'pki.xyzzy=1': 'pki has the fields keyType, ',
  'members[999999999999].host=a': 'it has m1, m2, m3',
  'members.m4.host=a': 'members has no entry "m4"',
  'access.users=[],access.users[*].longLived=true': 'access.users has no entry',
  'pki.certDays': 'is not PATH=VALUE',
  'pki..certDays=1': 'is not a valid path',
  'members=[': 'is not valid YAML',
  '__proto__.polluted=1': 'is not a valid path',
  'cluster.settings[__proto__]=1': 'is not a valid path',
  'members.constructor.prototype.polluted=1': 'is not a valid path',
  'cluster.toString.polluted=1': 'has no field',
};

for (const [typed, expected] of Object.entries(refusals))
  test(`the assignment ${typed} is refused`, (t) => {
    const { message, hint } = t.throws(() => edit(typed), { instanceOf: WizardError, code: 'usage' });
    t.true(`${message}; ${hint}`.includes(expected), `${message}; ${hint}`);
  });

test('the value of an assignment does not become a prototype', (t) => {
  const edited = edit('pki={ __proto__: { polluted: 1 } },pki.certDays=9');
  t.is(valueAt(edited, 'pki', 'polluted'), undefined);
});
