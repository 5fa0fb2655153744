// Commands for many users, beside the same command for one user or its own first run.

import { writeFileSync } from 'node:fs';
import type { Comparison } from './by-hand.ts';
import { medianCost } from './cost.ts';
import { addPast, initialize, type Population, runCommand } from './population.ts';

/** Removes a tenth of the users at once, and then adds a file with half as many rows as there were users. */
export async function measureBatches(population: Population, rounds: number): Promise<readonly Comparison[]> {
  const { users, dir } = population;
  const named = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, n) => `${prefix}${n}`);
  const leavers = named('user', Math.ceil(users / 10));
  const rows = named('listed', Math.ceil(users / 2)).map((name) => `${name},team0\n`);
  writeFileSync(`${dir}.csv`, `name,role\n${rows.join('')}`);
  try {
    await initialize(population);
    await addPast(population);
    const one = await medianCost(rounds, async (round) => {
      await runCommand(population, `user add single${round} --role team0`);
      return runCommand(population, `user remove single${round} --yes`);
    });
    const many = await runCommand(population, `user remove ${leavers.join(' ')} --yes`);
    const first = await runCommand(population, `user add --from ${dir}.csv`);
    const repeated = await medianCost(rounds, () => runCommand(population, `user add --from ${dir}.csv`));
    return [
      [`user remove, ${leavers.length} of ${users}`, many, one],
      [`user add --from, ${rows.length} rows, repeated`, repeated, first],
    ];
  } finally {
    await runCommand(population, 'down');
  }
}
