import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { sized } from '../support/size.ts';
import { Simulation, type SimulationOptions, type SimulationResult } from './simulation.ts';

// Whole members over a simulated disk, network and clock. SIMULATION_SEEDS runs others than the fixed seeds:
//
//   SIMULATION_SEEDS=1-500 npm test -- test/simulation/simulation.integration.test.ts --timeout=30m
//   SIMULATION_SEEDS=42 npm test -- test/simulation/simulation.integration.test.ts          one seed, with everything that happened

const fixed = { first: 1, last: sized(24, 240) };
/**
 * 52 detects a paused leader that serves reads without asking a quorum. 1080237 leaves 27 writes to one key unanswered.
 */
const regressions: readonly number[] = [52, 1_080_237];
/** Loses a disk of which others remember something. */
const forgetting = 2;

const [first = fixed.first, last = first] = (process.env.SIMULATION_SEEDS ?? `${fixed.first}-${fixed.last}`)
  .split('-')
  .map(Number);
const isReplay = first === last;

async function simulate(seed: number, options: SimulationOptions = {}): Promise<SimulationResult> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-simulation-'));
  try {
    return await new Simulation(seed, folder, options).run();
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);

test.serial(
  'no acknowledged write is lost, reads are linearizable, and all members reach the same state',
  async (t) => {
    const sums: Record<string, number> = {};
    for (const seed of process.env.SIMULATION_SEEDS === undefined ? [...seeds, ...regressions] : seeds) {
      const { faults, trace, figures } = await simulate(seed);
      for (const [name, figure] of Object.entries(figures)) sums[name] = (sums[name] ?? 0) + figure;
      if (isReplay) t.log(trace.join('\n'));
      t.deepEqual(
        faults,
        [],
        `seed ${seed}; to see what happened: SIMULATION_SEEDS=${seed} npm test -- test/simulation/simulation.integration.test.ts`,
      );
    }
    t.log(sums);
    // A run in which nothing goes wrong, or nobody asks for anything, proves nothing.
    if (!isReplay) for (const [name, sum] of Object.entries(sums)) t.true(sum > seeds.length / 4, `${name}: ${sum}`);
  },
);

/**
 * 6153 removes the leader of two members, and kills the other one at once. In 40660 the only member that is left was a
 * learner when a removed one last heard of it. In 1130084 the remaining member loses power before its new term is
 * durable.
 */
const removing: readonly number[] = [6153, 40_660, 1_130_084];
/** Lose a disk while the cluster begins: before anybody takes part, and while one member has yet to. */
const beginning: readonly number[] = [30_461, 30_798];
/** Remove a founder that another one is still waiting for, while the rest of the cluster runs. */
const waiting: readonly number[] = [1_050_479, 1_050_885];
/** Fewer seeds: each of them is about as much. */
const changingSeeds =
  process.env.SIMULATION_SEEDS === undefined ? [...seeds.slice(0, 8), ...removing, ...beginning, ...waiting] : seeds;

test.serial('the same while members are added, promoted and removed, including the leader', async (t) => {
  const sums: Record<string, number> = {};
  for (const seed of changingSeeds) {
    const { faults, trace, figures } = await simulate(seed, { changing: true });
    for (const [name, figure] of Object.entries(figures)) sums[name] = (sums[name] ?? 0) + figure;
    if (isReplay) t.log(trace.join('\n'));
    t.deepEqual(faults, [], `seed ${seed}`);
  }
  t.log(sums);
  if (!isReplay)
    for (const [name, sum] of Object.entries(sums))
      t.true(sum >= Math.floor(changingSeeds.length / 4), `${name}: ${sum}`);
});

test.serial('the same with full windows, and members that are behind in applying', async (t) => {
  for (const seed of process.env.SIMULATION_SEEDS === undefined ? seeds.slice(0, sized(6, 120)) : seeds) {
    const { faults, trace } = await simulate(seed, { changing: seed % 2 === 0, congested: true });
    if (isReplay) t.log(trace.join('\n'));
    t.deepEqual(faults, [], `seed ${seed}`);
  }
});

test.serial('the same with clients that give up, whose writes are then neither sent nor repeated', async (t) => {
  let abandoned = 0;
  for (const seed of process.env.SIMULATION_SEEDS === undefined ? seeds.slice(0, sized(6, 120)) : seeds) {
    const options = { changing: seed % 3 === 0, congested: seed % 4 === 0, impatient: true };
    const { faults, trace, figures } = await simulate(seed, options);
    abandoned += figures.abandoned ?? 0;
    if (isReplay) t.log(trace.join('\n'));
    t.deepEqual(faults, [], `seed ${seed}`);
  }
  t.log({ abandoned });
  if (!isReplay) t.true(abandoned > 0);
});

test.serial('no acknowledged write is lost when every founding member has lost its disk in turn', async (t) => {
  const { faults, met } = await simulate(41_295, { changing: true });
  t.true(met.allFoundersLost, 'the seed no longer produces this case: look for another one');
  t.deepEqual(faults, []);
});

test.serial('no acknowledged write is lost on the way out of the documented standstill', async (t) => {
  const { faults, met } = await simulate(930_791, { changing: true });
  t.true(met.standstill, 'the seed no longer produces this case: look for another one');
  t.deepEqual(faults, []);
});

test.serial('the checks detect a member that takes part after losing its data', async (t) => {
  const { faults } = await simulate(forgetting, { forgetful: true });
  t.regex(faults.join(), /has this member lost data it once acknowledged/);
});

test.serial('a seed always gives the same run', async (t) => {
  for (const changing of [false, true]) {
    const [one, again] = [await simulate(first, { changing }), await simulate(first, { changing })];
    t.deepEqual(again.trace, one.trace);
    t.is(again.digest, one.digest);
  }
});
