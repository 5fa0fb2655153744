import test from 'ava';
import { KnownMembers } from '../../../cluster/member/known-members.ts';
import { RemovalDetector } from '../../../cluster/member/removal.ts';
import { initialMembers, Members } from '../../../cluster/members/members.ts';
import { type Index, index, type MemberId } from '../../../cluster/numbers.ts';
import type { Member } from '../../../cluster/operations/action.ts';
import type { PeerNetwork } from '../../../cluster/peers/network.ts';
import { SimulatedClock } from '../../simulation/clock.ts';
import { Schedule } from '../../simulation/schedule.ts';
import { memoryTables } from '../auth/memory-tables.ts';

/** A network that only notes who is a peer, and who is told that it was removed. */
function notingNetwork() {
  const told = { peers: [] as MemberId[], removed: [] as MemberId[] };
  const setPeers: PeerNetwork['setPeers'] = (peers, removed = new Set()) => {
    told.peers = peers.map(({ id }) => id);
    told.removed = [...removed];
  };
  return { told, network: { setPeers } as PeerNetwork };
}

test('a removed member is notified once its removal is durable, and stays a peer until then', async (t) => {
  const schedule = new Schedule();
  const members = new Members(memoryTables());
  members.initialise(
    initialMembers(
      [
        { name: 'm1', peerUrls: ['http://m1:1'] },
        { name: 'm2', peerUrls: ['http://m2:1'] },
      ],
      't',
    ),
  );
  const [self, removed] = members.list().map(({ id }) => id) as [MemberId, MemberId];
  const state: { members: Members; appliedIndex: Index; durableIndex: Index } = {
    members,
    appliedIndex: index(7),
    durableIndex: index(7),
  };
  const { told, network } = notingNetwork();
  const knownMembers = new KnownMembers(self, state, network, new SimulatedClock(schedule, 1), async () => []);
  knownMembers.update();

  members.change({ kind: 'member-remove', id: removed, strict: false }, index(8));
  state.appliedIndex = index(8);
  knownMembers.update();
  await schedule.run(1000);
  t.deepEqual(told, { peers: [removed], removed: [] });

  state.durableIndex = index(8);
  await schedule.run(2000);
  t.deepEqual(told, { peers: [], removed: [removed] });
});

const servers = ['m1', 'm2', 'm3'].map((name) => ({ name, peerUrls: [`http://${name}:1`] }));
const [first, second, third] = initialMembers(servers, 't') as [Member, Member, Member];

/**
 * A removed member that knows two voters and a learner.
 * @param remaining - the members that are left, if one answers
 */
function removedMember(remaining: readonly Member[]) {
  const schedule = new Schedule();
  let hasEnded = false;
  const removal = new RemovalDetector({
    clock: new SimulatedClock(schedule, 1),
    electionMs: 200,
    isLeader: () => false,
    others: () => [first, second, { ...third, isLearner: true }],
    findRemaining: async () => remaining,
    onEnd: () => {
      hasEnded = true;
    },
  });
  removal.begin();
  return { schedule, removal, hasEnded: () => hasEnded };
}

test('a removed member keeps running until most remaining voters have confirmed its removal', async (t) => {
  const { schedule, removal, hasEnded } = removedMember([]);
  removal.confirm(third.id);
  await schedule.run(600_000);
  t.false(hasEnded(), 'a learner elects nobody');
  removal.confirm(first.id);
  removal.confirm(second.id);
  await schedule.run(600_100);
  t.true(hasEnded());
});

test('a removed member goes by the members that are left, not by those that it knew', async (t) => {
  const { schedule, removal, hasEnded } = removedMember([third]);
  await schedule.run(2000);
  t.false(hasEnded());
  removal.confirm(third.id);
  await schedule.run(2100);
  t.true(hasEnded());
});
