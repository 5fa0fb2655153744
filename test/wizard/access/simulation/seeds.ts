import test from 'ava';
import { runHistory } from './history.ts';
import { operations } from './operations.ts';

/** Without these, the simulation would pass without having tried them. */
const rareEvents = [
  ...Object.keys(operations),
  'killed',
  'name-refused',
  'overdue',
  'suspended',
  'unsettled',
  'unverified',
];

/** Reports the first seed of each kind of failure. */
export const simulation = test.macro<[first: number, count: number]>({
  title: (_, first, count) =>
    `in ${count} simulated histories from seed ${first}, users have exactly the access that was granted`,
  exec(t, first, count) {
    const [seen, failures] = [new Set<string>(), new Map<string, number>()];
    for (let seed = first; seed < first + count; seed += 1) {
      try {
        runHistory(seed, undefined, seen);
      } catch (error) {
        const { message } = error as Error;
        if (!failures.has(message)) failures.set(message, seed);
      }
    }
    t.deepEqual(
      [...failures].map(([message, seed]) => `seed ${seed}: ${message}`),
      [],
    );
    t.deepEqual(
      rareEvents.filter((event) => !seen.has(event)),
      [],
    );
  },
});
