import test from 'ava';
import { memberId } from '../../../cluster/numbers.ts';
import { Quorum } from '../../../cluster/raft/quorum.ts';
import { fc } from '../../support/fast-check.ts';

const ids = (...numbers: number[]) => numbers.map((id) => memberId(BigInt(id)));
const quorum = (voters: number[], outgoing: number[] = []) =>
  new Quorum({ voters: ids(...voters), outgoing: ids(...outgoing), learners: [] });
const votes = (...granted: [number, boolean][]) => new Map(granted.map(([id, is]) => [memberId(BigInt(id)), is]));

test('a majority has reached the median value', (t) => {
  for (const [values, reached] of [
    [[7], 7],
    [[7, 3], 3],
    [[9, 4, 7], 7],
    [[9, 4, 7, 2], 4],
    [[5, 5, 1, 9, 2], 5],
  ] as const) {
    const of = quorum(values.map((_, at) => at + 1));
    t.is(
      of.reached((id) => values[Number(id) - 1] ?? 0),
      reached,
    );
  }
});

test("for any values, the quorum's value is the highest that a majority of both halves has reached", async (t) => {
  const half = fc.uniqueArray(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 5 });
  const values = fc.array(fc.nat(9), { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.property(half, fc.option(half), values, (voters, outgoing, of) => {
      const valueAt = (id: number | bigint) => of[Number(id)] ?? 0;
      const has = (group: number[], value: number) =>
        group.filter((id) => valueAt(id) >= value).length * 2 > group.length;
      const groups = outgoing === null ? [voters] : [voters, outgoing];
      const highest = of.concat(0).filter((value) => groups.every((group) => has(group, value)));
      t.is(quorum(voters, outgoing ?? []).reached(valueAt), Math.max(...highest));
    }),
  );
});

test('a joint quorum needs a majority of both halves', (t) => {
  const joint = quorum([1, 2, 3], [3, 4, 5]);
  const [inBoth, inOne] = [new Set([1n, 3n, 4n]), new Set([1n, 2n, 3n])];
  t.true(joint.holds((id) => inBoth.has(id)));
  t.false(joint.holds((id) => inOne.has(id)));
  t.is(joint.tally(votes([1, true], [2, true], [3, true])), 'pending');
  t.is(joint.tally(votes([1, true], [2, true], [3, true], [5, true])), 'won');
  t.is(joint.tally(votes([1, true], [2, true], [4, false], [5, false])), 'lost');
});

test('a vote is lost as soon as a majority is impossible', (t) => {
  const four = quorum([1, 2, 3, 4]);
  t.is(four.tally(votes([1, true], [2, true], [3, false])), 'pending');
  t.is(four.tally(votes([1, true], [2, true], [3, false], [4, false])), 'lost');
  t.is(four.tally(votes([1, true], [2, false], [3, false])), 'lost');
  t.is(four.tally(votes([1, true], [2, true], [9, true])), 'pending');
});

test('no candidate wins without voters', (t) => {
  t.is(quorum([]).tally(votes([1, true])), 'lost');
  t.is(
    quorum([]).reached(() => 9),
    0,
  );
});
