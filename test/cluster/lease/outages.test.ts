import test from 'ava';
import { OutageDetector } from '../../../cluster/lease/outages.ts';
import { index } from '../../../cluster/numbers.ts';

type Check = readonly [ms: number, committed: number, applied: number, outage: number | 'ongoing'];

/** The member was last available at time 0, and checks every 200 ms. */
const rows: Record<string, readonly Check[]> = {
  'short delays do not add up': [
    [1199, 0, 0, 0],
    [2398, 0, 0, 0],
  ],
  'a delay of a second is reported once': [
    [1200, 0, 0, 1000],
    [1400, 0, 0, 0],
  ],
  'a member that applies what was committed at the last check is available': [
    [1000, 5, 0, 0],
    [2000, 9, 5, 0],
    [3000, 14, 9, 0],
  ],
  'an outage lasts while no committed entry is applied': [
    [200, 5, 4, 0],
    [400, 5, 4, 'ongoing'],
    [3000, 5, 5, 2600],
  ],
  'a backlog is an outage after a second, until it is applied': [
    [200, 9, 1, 0],
    [1399, 9, 2, 0],
    [1400, 9, 3, 'ongoing'],
    [2000, 12, 9, 1600],
  ],
};

for (const [title, checks] of Object.entries(rows))
  test(`outages: ${title}`, (t) => {
    const detector = new OutageDetector(200, 0);
    for (const [ms, committed, applied, outage] of checks)
      t.is(detector.check(ms, { commitIndex: index(committed), appliedIndex: index(applied) }), outage, `at ${ms} ms`);
  });
