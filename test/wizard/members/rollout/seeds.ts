import test from 'ava';
import { simulate } from './simulation.ts';

/** Without these, the simulation would pass without having tried them. */
const rareSteps = [
  'restart',
  'switch-release',
  'replace-data',
  'archive-data',
  'update-peer-url',
  'take-over',
  'promote',
];

/** Simulates the clusters of consecutive seeds, and reports the first seed of each kind of failure. */
export const simulation = test.macro<[first: number, count: number]>({
  title: (_, first, count) =>
    `the rollouts of ${count} simulated clusters from seed ${first} keep the quorum and their scopes, and converge`,
  exec(t, first, count) {
    const kinds = new Set<string>();
    const failures = new Map<string, number>();
    for (let seed = first; seed < first + count; seed++) {
      try {
        for (const { kind } of simulate(seed)) kinds.add(kind);
      } catch (error) {
        const { message } = error as Error;
        if (!failures.has(message)) failures.set(message, seed);
      }
    }
    t.deepEqual(
      [...failures].map(([message, seed]) => `seed ${seed}: ${message}`),
      [],
    );
    for (const kind of rareSteps) t.true(kinds.has(kind), kind);
  },
});
