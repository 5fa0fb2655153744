// The leader ends grants. Time is simulated here; test/wizard/access/end-dates.long.test.ts has real members.

import test, { type ExecutionContext } from 'ava';
import type { AccessDeclaration, Action } from '../../cluster/operations/action.ts';
import { endDateRole, parseEndDateRole } from '../../cluster/operations/end-dates.ts';
import { codeOf } from '../cluster/driver/rig.ts';
import type { SimulatedHost } from './host.ts';
import { LoadedCluster, replicaOf } from './loaded-cluster.ts';

const endsAt = 5_000;
const yearMs = 365 * 86_400_000;
const dateOf = (user: string, at = endsAt): string => endDateRole({ user, role: 'ops', endsAt: at });

const accessOf = (users: readonly string[], at = endsAt): AccessDeclaration => ({
  roles: ['ops', ...users.map((user) => dateOf(user, at))].map((name) => ({ name, permissions: [] })),
  users: [
    { name: 'root', roles: ['root'], passwordHash: '' },
    { name: 'permanent', roles: ['ops'], passwordHash: '' },
    ...users.map((name) => ({ name, roles: ['ops'], passwordHash: '' })),
  ],
  enable: true,
});

/** @param skewsMs - How far each member's clock is ahead, starting with the leader. */
const start = (t: ExecutionContext, users = ['kim'], skewsMs: readonly number[] = []) =>
  LoadedCluster.start(t, { access: accessOf(users), skewsMs });

const holdersAt = (host: SimulatedHost): string[] =>
  replicaOf(host)
    .state.auth.users()
    .flatMap(({ name, roles }) => (roles.includes('ops') ? name : []));

const passUntil = (cluster: LoadedCluster, time: number) => cluster.pass(time - cluster.schedule.now);

const asRoot = (host: SimulatedHost, action: Action): Promise<string> =>
  codeOf(
    replicaOf(host).consensus.propose(action, { user: 'root', authRevision: replicaOf(host).state.auth.revision }),
  );

test('the name of a date keeps any user and role, and other names are no dates', (t) => {
  const date = { user: 'a/b%2F', role: 'c/d%25', endsAt };
  t.deepEqual(parseEndDateRole(endDateRole(date)), date);
  for (const name of ['ops', 'quorate-until/', 'quorate-until/1970/kim/ops', 'quorate-until/1970-01-01T00:00:05.000Z'])
    t.is(parseEndDateRole(name), undefined, name);
});

const clocks: Readonly<Record<string, readonly number[]>> = {
  'right clocks': [],
  'a leader whose clock is behind': [-yearMs],
  'a leader whose clock is ahead': [yearMs],
  'a follower whose clock is behind': [0, -yearMs],
  'a follower whose clock is ahead': [0, yearMs],
};

for (const [title, skewsMs] of Object.entries(clocks))
  test(`a grant ends at its date with ${title}`, async (t) => {
    const cluster = await start(t, ['kim'], skewsMs);
    await passUntil(cluster, endsAt - 10);
    t.deepEqual(holdersAt(cluster.leader), ['kim', 'permanent']);
    await cluster.pass(500);
    for (const host of cluster.hosts) {
      t.deepEqual(holdersAt(host), ['permanent']);
      t.is(replicaOf(host).state.auth.role(dateOf('kim')), undefined);
    }
  });

const expectEnd = async (t: ExecutionContext, cluster: LoadedCluster, at: number): Promise<void> => {
  await passUntil(cluster, at - 10);
  t.deepEqual(holdersAt(cluster.follower), ['kim', 'permanent']);
  await cluster.pass(2_500);
  t.deepEqual(holdersAt(cluster.follower), ['permanent']);
};

for (const [title, skewsMs] of Object.entries(clocks)) {
  for (const down of ['leader', 'otherFollower'] as const)
    test(`a grant ends at its date with ${title}, while the ${down} is down`, async (t) => {
      const cluster = await start(t, ['kim'], skewsMs);
      cluster[down].crash('kill');
      await expectEnd(t, cluster, endsAt);
    });

  test(`a grant ends at its date with ${title}, if one member is down and the others restart in turn`, async (t) => {
    const cluster = await LoadedCluster.start(t, { access: accessOf(['kim'], 20_000), skewsMs });
    cluster.otherFollower.crash('kill');
    for (const host of [cluster.leader, cluster.follower]) {
      host.crash('kill');
      await cluster.pass(100);
      host.start();
      await cluster.pass(5_000);
    }
    await expectEnd(t, cluster, 20_000);
  });
}

/** Two members start without a memory of the time, and the third stays down. */
async function restartTwo(t: ExecutionContext, skewsMs: readonly number[], at: number): Promise<LoadedCluster> {
  const cluster = await LoadedCluster.start(t, { access: accessOf(['kim'], at), skewsMs });
  for (const host of cluster.hosts) host.crash('kill');
  await cluster.pass(100);
  for (const host of [cluster.leader, cluster.follower]) host.start();
  return cluster;
}

test('two members whose clocks differ wait for the third', async (t) => {
  const cluster = await restartTwo(t, [yearMs], 20_000);
  await cluster.pass(10_000);
  cluster.otherFollower.start();
  await expectEnd(t, cluster, 20_000);
});

test('the later of two clocks counts once the third member has stayed away for ten minutes', async (t) => {
  await expectEnd(t, await restartTwo(t, [yearMs], yearMs / 2), 600_500);
});

test('a date ends no grant with a later one, and is deleted even if its user is gone', async (t) => {
  const cluster = await start(t, ['gone']);
  const changes: readonly Action[] = [
    { kind: 'role-add', role: dateOf('permanent', yearMs) },
    { kind: 'user-delete', user: 'gone' },
  ];
  for (const action of changes) {
    void asRoot(cluster.leader, action);
    await cluster.pass(100);
  }
  await passUntil(cluster, endsAt + 500);
  t.deepEqual(holdersAt(cluster.follower), ['permanent']);
  const { endDates } = replicaOf(cluster.follower).state.auth;
  t.deepEqual([endDates.size, endDates.earliest], [1, yearMs]);
});

test('the next leader ends a grant', async (t) => {
  const cluster = await start(t);
  await passUntil(cluster, endsAt - 10);
  cluster.leader.crash('kill');
  await cluster.pass(3_000);
  t.deepEqual(holdersAt(cluster.follower), ['permanent']);
});

test('a grant is not ended by a date that was deleted in an entry before the revocation', async (t) => {
  const cluster = await start(t);
  await passUntil(cluster, endsAt - 200);
  // The renewal is in the leader's log at the date, but takes longer than a check to be committed.
  for (const host of [cluster.follower, cluster.otherFollower]) host.extraSyncMs = 600;
  const renewal = [
    asRoot(cluster.leader, { kind: 'role-add', role: dateOf('kim', 2 * endsAt) }),
    asRoot(cluster.leader, { kind: 'role-delete', role: dateOf('kim') }),
  ];
  await passUntil(cluster, endsAt + 260);
  t.truthy(replicaOf(cluster.leader).state.auth.role(dateOf('kim')), 'the renewal is still under way');
  await passUntil(cluster, 2 * endsAt - 10);
  t.deepEqual(await Promise.all(renewal), ['resolved', 'resolved']);
  t.deepEqual(holdersAt(cluster.leader), ['kim', 'permanent']);
  await cluster.pass(2_000);
  t.deepEqual(holdersAt(cluster.leader), ['permanent']);
});

test('a role is not left without its date by a grant in an entry before the revocation', async (t) => {
  const cluster = await start(t);
  const grant = { user: 'kim', role: 'ops' };
  void asRoot(cluster.leader, { kind: 'user-revoke-role', ...grant });
  await passUntil(cluster, endsAt - 200);
  t.deepEqual(holdersAt(cluster.leader), ['permanent']);
  for (const host of [cluster.follower, cluster.otherFollower]) host.extraSyncMs = 600;
  const granted = asRoot(cluster.leader, { kind: 'user-grant-role', ...grant });
  await passUntil(cluster, endsAt + 260);
  t.deepEqual(holdersAt(cluster.leader), ['permanent'], 'the grant is still under way');
  await cluster.pass(3_000);
  t.is(await granted, 'resolved');
  t.deepEqual(holdersAt(cluster.leader), ['permanent']);
});

test('10,000 dates add no entry until they pass, and then end within five seconds', async (t) => {
  const cluster = await start(
    t,
    Array.from({ length: 10_000 }, (_, at) => `u${at}`),
  );
  const { state } = replicaOf(cluster.leader);
  const before = state.appliedIndex;
  await passUntil(cluster, endsAt - 10);
  t.is(state.appliedIndex, before);
  await cluster.pass(5_000);
  t.deepEqual(holdersAt(cluster.follower), ['permanent']);
  t.is(state.appliedIndex - before, 20_000, 'no command is repeated');
});
