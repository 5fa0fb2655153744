import test from 'ava';
import type { ListedObservation } from '../../../../wizard/access/restarts/in-store.ts';
import { chooseRestart } from '../../../../wizard/access/unattended-restarts.ts';
import type { OwedRestart } from '../../../../wizard/dir/owed-restarts.ts';

interface Row {
  readonly owing: readonly string[];
  /** The members that owe a second restart, for a date 100 seconds later. */
  readonly later?: readonly string[];
  readonly own: readonly string[];
  readonly down?: string;
  /** In seconds after the first date, like `now`. */
  readonly dates?: readonly number[];
  readonly now?: number;
  readonly expected: string;
}

// m1 is the leader.
const rows: Readonly<Record<string, Row>> = {
  'a member without watches is left alone': { owing: ['m2'], own: ['m3'], expected: 'done' },
  'a follower goes first': { owing: ['m1', 'm3'], own: ['m1', 'm2', 'm3'], expected: 'm3' },
  'the leader waits for the other hosts': { owing: ['m1', 'm3'], own: ['m1'], expected: 'waiting' },
  'but not for one whose job does not run': { owing: ['m1', 'm3'], own: ['m1'], now: 120, expected: 'm1' },
  'a later date does not prolong that wait': {
    owing: ['m1', 'm3'],
    later: ['m3'],
    own: ['m1'],
    now: 120,
    expected: 'm1',
  },
  'the leader does not wait if it is the last': { owing: ['m1'], own: ['m1'], expected: 'm1' },
  'nothing restarts while a member is down': { owing: ['m2'], own: ['m2'], down: 'm3', expected: 'unhealthy' },
  'a close date shares the restart': { owing: ['m2'], own: ['m2'], dates: [0, 60], expected: 'waiting' },
  'a series of dates does not postpone it': { owing: ['m2'], own: ['m2'], dates: [50, 100], now: 51, expected: 'm2' },
};

const entryOf = (owing: readonly string[], seconds: number): OwedRestart => ({
  id: String(seconds),
  kind: 'watches',
  users: ['kim'],
  at: new Date(seconds * 1000).toISOString(),
  members: Object.fromEntries(owing.map((name) => [name, {}])),
});

for (const [title, { owing, later, own, down, dates = [], now = 1, expected }] of Object.entries(rows))
  test(`restarts at an end date: ${title}`, (t) => {
    const members = ['m1', 'm2', 'm3'].map(
      (member) => ({ member, isHealthy: member !== down, isLeader: member === 'm1' }) as ListedObservation,
    );
    const owed = [entryOf(owing, 0), ...(later ? [entryOf(later, 100)] : [])];
    const times = dates.map((seconds) => seconds * 1000);
    const next = chooseRestart({ owed, members }, own, times, now * 1000);
    t.is(typeof next === 'string' ? next : next.member, expected);
  });
