import test from 'ava';
import { index, term } from '../../../cluster/numbers.ts';
import { DurableIndexTracker } from '../../../cluster/raft/raft-log.ts';
import { fc } from '../../support/fast-check.ts';

const reached = (durability: DurableIndexTracker) => Number(durability.index);

test('entries become durable as their writes finish, also if only the last of several is reported', (t) => {
  const durability = new DurableIndexTracker(index(2));
  durability.taken(index(3), index(4), term(1));
  durability.taken(index(5), index(5), term(1));
  durability.taken(index(6), index(9), term(1));
  durability.finished(index(5), term(1));
  t.is(reached(durability), 5);
  durability.finished(index(4), term(1));
  t.is(reached(durability), 5);
  durability.finished(index(9), term(1));
  t.is(reached(durability), 9);
});

test('overwritten entries are not durable, even if an identical entry follows', (t) => {
  const durability = new DurableIndexTracker(index(2));
  durability.taken(index(3), index(5), term(2));
  durability.taken(index(5), index(5), term(3));
  durability.taken(index(5), index(5), term(2));
  durability.finished(index(5), term(2));
  t.is(reached(durability), 4, 'on the disk entry 5 will be of term 3 for a while');
  durability.finished(index(5), term(3));
  t.is(reached(durability), 4);
  durability.finished(index(5), term(2));
  t.is(reached(durability), 5);
});

test('reports of unknown writes, or of writes from before a snapshot, are ignored', (t) => {
  const durability = new DurableIndexTracker(index(2));
  durability.finished(index(7), term(1));
  t.is(reached(durability), 2);
  durability.taken(index(3), index(4), term(1));
  durability.restart(index(0));
  durability.finished(index(4), term(1));
  t.is(reached(durability), 0);
});

test('after any writes, the durable index is what the disk has and no pending write will change', async (t) => {
  const writes = fc.array(fc.tuple(fc.nat(6), fc.integer({ min: 1, max: 4 })), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(writes, (lengths) => {
      const durability = new DurableIndexTracker(index(0));
      const taken: { first: number; last: number; at: number }[] = [];
      let end = 0;
      for (const [back, length] of lengths) {
        const first = Math.max(1, end + 1 - back);
        end = first + length - 1;
        taken.push({ first, last: end, at: taken.length + 1 });
        durability.taken(index(first), index(end), term(taken.length));
      }
      let disk = 0;
      for (const [done, { last, at }] of taken.entries()) {
        durability.finished(index(last), term(at));
        disk = last;
        const untouched = Math.min(disk, ...taken.slice(done + 1).map(({ first }) => first - 1));
        t.is(reached(durability), untouched);
      }
    }),
  );
});
