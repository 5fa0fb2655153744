import test from 'ava';
import {
  containsInterval,
  containsKey,
  type IntervalSet,
  intervalOf,
  subtractIntervals,
  union,
} from '../../../cluster/operations/intervals.ts';
import { fc } from '../../support/fast-check.ts';
import { keys } from '../auth/operations.ts';

type Words = readonly [key: string, end?: string];

const containment = test.macro({
  title: (name) => `permissions ${name}`,
  exec(t, permissions: readonly Words[], wanted: Words, expected: boolean) {
    const merged = union(permissions.map((words) => intervalOf(keys(...words))));
    t.is(containsInterval(merged, intervalOf(keys(...wanted))), expected);
  },
});

test('on a key cover that key', containment, [['b']], ['b'], true);
test('on a key do not cover a longer one', containment, [['b']], ['b\0'], false);
test('on a key do not cover every key from it on', containment, [['b']], ['b', '\0'], false);
test('on a key do not cover the prefix', containment, [['b']], ['b', 'c'], false);
test('on a range include its start', containment, [['b', 'd']], ['b'], true);
test('on a range exclude its end', containment, [['b', 'd']], ['d'], false);
test('on a range cover it whole', containment, [['b', 'd']], ['b', 'd'], true);
test('on a range cover a request with the same end', containment, [['b', 'd']], ['b', 'd\0'], false);
test('on a range do not cover every key from its start on', containment, [['b', 'd']], ['b', '\0'], false);
test(
  'on neighbours cover the range over both',
  containment,
  [
    ['d', 'f'],
    ['b', 'd'],
  ],
  ['c', 'e'],
  true,
);
test(
  'on two ranges do not cover the gap between them',
  containment,
  [
    ['b', 'd'],
    ['d\0', 'f'],
  ],
  ['c', 'e'],
  false,
);
test('on a key in the gap cover it', containment, [['b', 'd'], ['d\0', 'f'], ['d']], ['b', 'f'], true);
test(
  'on a small range inside a large one do not shorten it',
  containment,
  [
    ['a', 'z'],
    ['b', 'c'],
  ],
  ['b', 'y'],
  true,
);
test('from a key on cover all above', containment, [['b', '\0']], ['zz', '\0'], true);
test('from a key on do not cover below', containment, [['b', '\0']], ['a', '\0'], false);
test('from zero on cover everything', containment, [['\0', '\0']], ['\0', '\0'], true);
test(
  'on a range and from its end on cover everything above',
  containment,
  [
    ['b', 'd'],
    ['d', '\0'],
  ],
  ['b', '\0'],
  true,
);
// As etcd 3.4.23 answers a request whose end lies below its key: by where the key lies.
test('cover an empty request inside a range', containment, [['a', 'z']], ['m', 'b'], true);
test('do not cover an empty request outside a range', containment, [['a', 'z']], ['zz', 'zb'], false);
test('on no keys cover nothing', containment, [['d', 'b']], ['c'], false);
test('without any range cover nothing', containment, [], ['c'], false);

test('the union contains a key exactly when one of its parts does', async (t) => {
  const key = fc.stringMatching(/^[abc]{1,3}$/);
  const words = fc.tuple(key, fc.option(fc.oneof(key, fc.constant('\0')), { nil: undefined }));
  const holds = ([from, end]: readonly [string, string | undefined], one: string) =>
    end === undefined ? one === from : one >= from && (end === '\0' || one < end);
  await fc.assert(
    fc.property(fc.array(words, { maxLength: 8 }), key, (parts, one) => {
      const merged = union(parts.map(([from, end]) => intervalOf(keys(from, end))));
      t.is(
        containsInterval(merged, intervalOf(keys(one))),
        parts.some((part) => holds(part, one)),
      );
    }),
  );
});

const anyKey = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\u00ff'), maxLength: 3 });
const interval = fc
  .tuple(anyKey, fc.option(anyKey, { nil: undefined }))
  .filter(([from, to]) => to === undefined || from < to)
  .map(([from, to]) => ({ from, to }));
const set = fc.array(interval, { maxLength: 6 }).map(union);

test('a set holds what any of its intervals holds, and is written in one way only', async (t) => {
  await fc.assert(
    fc.property(fc.array(interval, { maxLength: 6 }), anyKey, (intervals, probe) => {
      const whole = union(intervals);
      const held = intervals.some(({ from, to }) => from <= probe && (to === undefined || probe < to));
      const gaps = whole.every(
        ({ to }, at) => at === whole.length - 1 || (to !== undefined && to < (whole[at + 1]?.from ?? '')),
      );
      return containsKey(whole, probe) === held && gaps;
    }),
    { numRuns: 5000 },
  );
  t.pass();
});

test('a difference holds what the one has and the other has not', async (t) => {
  await fc.assert(
    fc.property(set, set, anyKey, (a: IntervalSet, b: IntervalSet, probe) => {
      const difference = subtractIntervals(a, b);
      const normal = JSON.stringify(union(difference)) === JSON.stringify(difference);
      return normal && containsKey(difference, probe) === (containsKey(a, probe) && !containsKey(b, probe));
    }),
    { numRuns: 5000 },
  );
  t.pass();
});
