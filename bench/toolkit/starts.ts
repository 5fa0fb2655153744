// Short commands, which spend most of their time loading, beside another build.

import type { Comparison } from './by-hand.ts';
import { type Cost, medianOf } from './cost.ts';
import { initialize, type Population, runCommand } from './population.ts';

const commands: Readonly<Record<string, string>> = {
  status: 'status',
  'user add': 'user add NAME --read /new/',
  env: 'env',
};

/** The builds take turns. The first round fills their caches of compiled code, and does not count. */
async function alternate(own: Population, other: Population, line: string, rounds: number): Promise<[Cost, Cost]> {
  const [ofOwn, ofOther]: [Cost[], Cost[]] = [[], []];
  for (let round = 0; round <= rounds; round += 1) {
    ofOwn.push(await runCommand(own, line.replace('NAME', `own${round}`)));
    ofOther.push(await runCommand(other, line.replace('NAME', `other${round}`)));
  }
  return [medianOf(ofOwn.slice(1)), medianOf(ofOther.slice(1))];
}

/** @param program - the bin of the other build, which gets a cluster of its own */
export async function compareStarts(own: Population, program: string, rounds: number): Promise<readonly Comparison[]> {
  const other = { ...own, program, dir: `${own.dir}-other`, portOffset: 50 };
  const comparisons: Comparison[] = [];
  try {
    for (const population of [own, other]) {
      await initialize(population);
      await runCommand(population, 'up --detach');
    }
    for (const [name, line] of Object.entries(commands))
      comparisons.push([name, ...(await alternate(own, other, line, rounds))]);
    return comparisons;
  } finally {
    for (const population of [own, other]) await runCommand(population, 'down');
  }
}
