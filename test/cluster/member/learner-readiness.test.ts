import test from 'ava';
import { learnerReadiness } from '../../../cluster/member/peer-pages.ts';
import { index, memberId } from '../../../cluster/numbers.ts';
import type { FollowerProgress } from '../../../cluster/raft/types.ts';

const [self, learner, stranger] = [memberId(1n), memberId(2n), memberId(3n)];

const seenWith = (match: number, role: 'leader' | 'follower' = 'leader') => {
  const progress = new Map([[learner, { match: index(match) } as FollowerProgress]]);
  return (id = learner) => learnerReadiness({ role, progress, lastIndex: index(1000) }, id, self);
};

test("a learner can be promoted once it has nine tenths of the leader's entries", (t) => {
  t.is(seenWith(899)(), 'behind');
  t.is(seenWith(900)(), 'ready');
  t.is(seenWith(1000)(), 'ready');
});

test('only a leader can check this, and only for members that it replicates to', (t) => {
  t.is(seenWith(1000, 'follower')(), 'not-leader');
  t.is(seenWith(1000)(stranger), 'unknown');
  t.is(seenWith(1000)(self), 'ready');
});
