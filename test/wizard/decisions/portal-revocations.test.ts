import test from 'ava';
import { stampEvents } from '../../../wizard/access/history/events.ts';
import {
  mergeRevocations,
  noRevocations,
  predatesRemoval,
  type RemovalRecord,
  removalTime,
  timeAfterRemoval,
  timeAfterRemovals,
} from '../../../wizard/access/records/revocations.ts';

const at = (ms: number): string => new Date(ms).toISOString();
const now = new Date(100);

test('merged revocations keep all that has not expired, in any order', (t) => {
  const certificate = (serial: string, ms: number) => ({ serial, ends: at(ms) });
  const a = { ...noRevocations, certificates: [certificate('c', 200), certificate('old', 99)], devices: ['y'] };
  const b = { ...noRevocations, certificates: [certificate('b', 100), certificate('c', 200)], devices: ['x', 'y'] };
  const expected = { certificates: [certificate('b', 100), certificate('c', 200)], users: [], devices: ['x', 'y'] };
  t.deepEqual(mergeRevocations([a, b], now), expected);
  t.deepEqual(mergeRevocations([b, a], now), expected);
});

test("a name's latest removal wins, in its most advanced state", (t) => {
  const ascending: readonly RemovalRecord[] = [
    { name: 'ann', at: at(1) },
    { name: 'ann', at: at(1), nameState: 'held' },
    { name: 'ann', at: at(1), nameState: 'released' },
    { name: 'ann', at: at(2) },
  ];
  const bob = { name: 'bob', at: at(0) };
  for (const [position, winner] of ascending.entries())
    for (const loser of ascending.slice(0, position))
      for (const users of [
        [winner, bob, loser],
        [bob, loser, winner],
      ])
        t.deepEqual(mergeRevocations([{ ...noRevocations, users }], now).users, [winner, bob]);
});

const removals = {
  users: [
    { name: 'ann', at: at(500) },
    { name: 'bob', at: at(900) },
    { name: 'cy', at: at(50) },
  ],
};

test('a removal ends the enrolments of its name up to its time, even if they were renewed', (t) => {
  t.true(predatesRemoval({ name: 'ann', at: at(500) }, removals));
  t.true(predatesRemoval({ name: 'ann', at: at(600), enrolledAt: at(400) }, removals));
  t.false(predatesRemoval({ name: 'ann', at: at(501) }, removals));
});

test('what follows a removal is recorded after it, even if the clock of the removal was ahead', (t) => {
  for (const [user, ms] of Object.entries({ ann: 501, cy: 100, dee: 100 })) {
    t.is(timeAfterRemoval(user, removals, now), at(ms));
    t.deepEqual(timeAfterRemovals([{ user }], removals, now), new Date(ms));
  }
});

test('a removal is recorded after all that its user had, even if those clocks were ahead', (t) => {
  const eventOf = (user: string, ms: number) => stampEvents([], [{ kind: 'signed-in', user, by: user }], new Date(ms));
  const history = [...eventOf('ann', 200), ...eventOf('ann', 300), ...eventOf('bob', 900)];
  const enrolments = [{ name: 'cy', at: at(400) }];
  for (const [user, ms] of Object.entries({ ann: 301, cy: 400, dee: 100 }))
    t.is(removalTime(user, history, enrolments, now), at(ms));
});
