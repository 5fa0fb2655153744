import test from 'ava';
import { type ClientProspect, findLockoutsToName } from '../../../wizard/operations/adopt/lockout.ts';
import { matchPorts, type ObservedPort } from '../../../wizard/operations/adopt/presented.ts';

const root = { name: 'root', roles: ['root'] };
const shared = { name: 'etcd', roles: [] };

interface LockoutCase {
  readonly clients: readonly ClientProspect[];
  readonly users?: Readonly<Record<string, readonly string[]>>;
  readonly hasKubernetes?: true;
  readonly named: readonly string[];
}

const lockoutCases: Readonly<Record<string, LockoutCase>> = {
  'the certificate of the adoption': { clients: [root, { ...shared, usedForAdoption: true }], named: ['etcd'] },
  'the only certificate': { clients: [shared], named: ['etcd'] },
  'one of several certificates': { clients: [root, shared], named: [] },
  'a client with a role': { clients: [{ ...shared, usedForAdoption: true, roles: ['app'] }], named: [] },
  'Kubernetes without a user': { clients: [root, shared], hasKubernetes: true, named: ['kubernetes'] },
  'Kubernetes and a colleague': { clients: [], users: { ann: ['reader'] }, hasKubernetes: true, named: ['kubernetes'] },
  'Kubernetes and a monitoring client': {
    clients: [{ name: 'monitor', roles: ['reader'] }],
    hasKubernetes: true,
    named: ['kubernetes'],
  },
  'Kubernetes with a known certificate': {
    clients: [{ name: 'api', roles: ['root'] }],
    hasKubernetes: true,
    named: [],
  },
  'Kubernetes with a user': { clients: [], users: { api: ['root'] }, hasKubernetes: true, named: [] },
};

for (const [title, { clients, users, hasKubernetes = false, named }] of Object.entries(lockoutCases))
  test(`the lockouts to name: ${title}`, (t) => {
    const lockouts = findLockoutsToName(clients, new Map(Object.entries({ root: ['root'], ...users })), hasKubernetes);
    t.deepEqual(
      lockouts.map(({ name }) => name),
      [...named],
    );
  });

const ports: readonly ObservedPort[] = [
  { member: 'm1', host: 'm1.example.org', fingerprint: 'served' },
  { member: 'm2', host: 'm2.example.org', fingerprint: undefined },
];

test("a certificate is a member's if it is presented, whatever its names", (t) => {
  t.like(matchPorts({ serial: '1', fingerprint: 'served', names: [] }, ports), { members: ['m1'], isObserved: true });
  t.is(matchPorts({ serial: '2', fingerprint: 'other', names: ['m1.example.org'] }, ports), undefined);
});

test('a member that does not respond may present any certificate that is valid for its address', (t) => {
  for (const name of ['m2.example.org', '*.example.org'])
    t.like(matchPorts({ serial: '2', fingerprint: 'other', names: [name] }, ports), {
      members: ['m2'],
      isObserved: false,
    });
});
