import test from 'ava';
import { Simulation } from './simulation.ts';

/** Without these, the simulation would pass without having tried them. */
const rareEvents = [
  'majority-lost',
  'all-lost',
  'moved',
  'returned',
  'interrupted',
  'cut-off',
  'ahead',
  'disk-full',
  'force-new-cluster',
  'clear-new-host',
];

/** Reports the first seed of each kind of failure. `new Simulation(seed, console.log).run()` shows what led to it. */
export const simulation = test.macro<[first: number, count: number]>({
  title: (_, first, count) =>
    `the recoveries of ${count} simulated clusters from seed ${first} lose only what they announce, and converge`,
  exec(t, first, count) {
    const seen = new Set<string>();
    const failures = new Map<string, number>();
    for (let seed = first; seed < first + count; seed += 1) {
      const history = new Simulation(seed);
      try {
        history.run();
      } catch (error) {
        const { message } = error as Error;
        if (!failures.has(message)) failures.set(message, seed);
      }
      for (const event of history.seen) seen.add(event);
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
