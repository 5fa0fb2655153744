import test from 'ava';
import { systemClock } from '../../../cluster/clock.ts';
import type { ConsensusStatus } from '../../../cluster/consensus.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { ConfirmedLeadership } from '../../../cluster/lease/requests.ts';
import { clusterId, index, memberId, term } from '../../../cluster/numbers.ts';

/** With a clock, a read index and a log that a test moves. */
function leader() {
  const world = { now: 0, roundMs: 0, isCutOff: false, committed: 7, applied: 7 };
  const status = (): ConsensusStatus => ({
    clusterId: clusterId(1n),
    memberId: memberId(1n),
    leader: memberId(1n),
    term: term(3),
    commitIndex: index(world.committed),
    appliedIndex: index(world.applied),
  });
  const linearize = async (): Promise<void> => {
    world.now += world.roundMs;
    if (world.isCutOff) throw new ClusterError('timeout', 'nobody has answered');
  };
  const clock = { ...systemClock, now: () => world.now };
  return { world, leadership: new ConfirmedLeadership({ consensus: { status, linearize }, clock, certainMs: 100 }) };
}

test('a read index stays valid for some time after it was requested, in its term', async (t) => {
  const { world, leadership } = leader();
  t.false(leadership.isValid(term(3)));
  world.roundMs = 40;
  await leadership.renew(term(3));
  t.true(leadership.isValid(term(3)));
  t.false(leadership.isValid(term(4)));
  world.now = 99;
  t.true(leadership.isValid(term(3)));
  world.now = 100;
  t.false(leadership.isValid(term(3)));
});

test('a read index that took too long, or failed, is not reused', async (t) => {
  const { world, leadership } = leader();
  world.roundMs = 100;
  await leadership.renew(term(3));
  t.false(leadership.isValid(term(3)));
  world.isCutOff = true;
  world.roundMs = 0;
  await t.throwsAsync(leadership.renew(term(3)), { code: 'timeout' });
  t.false(leadership.isValid(term(3)));
});

test('while committed entries are not applied yet, a lease cannot be confirmed, since one of them may revoke it', async (t) => {
  const { world, leadership } = leader();
  await leadership.renew(term(3));
  world.committed = 8;
  t.false(leadership.isValid(term(3)));
  world.applied = 8;
  t.true(leadership.isValid(term(3)));
});
