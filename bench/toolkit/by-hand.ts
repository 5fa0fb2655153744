// Onboarding on three members, beside the same job with openssl and etcdctl.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { project } from '../clusters.ts';
import { type Cost, costOfRun, medianCost } from './cost.ts';
import { etcdctlOptions, initialize, type Population, runCommand } from './population.ts';

/** The cost of a job with Quorate, and that of its alternative. */
export type Comparison = readonly [job: string, own: Cost, other: Cost];

const rows = 200;

function addByHand(population: Population, names: readonly string[]): Promise<Cost> {
  const variables = etcdctlOptions(population).map((option) =>
    option.replace(/^--(\w+)/, (_, name: string) => `ETCDCTL_${name.toUpperCase()}`),
  );
  const script = join(project, 'bench', 'toolkit', 'user-by-hand.sh');
  const folder = `${population.dir}-by-hand`;
  mkdirSync(folder, { recursive: true });
  return costOfRun(['env', ...variables, 'bash', script, join(population.dir, 'pki'), 'team0', ...names], folder);
}

export async function compareWithHand(population: Population, rounds: number): Promise<readonly Comparison[]> {
  const namesOf = (stem: string): string[] => Array.from({ length: rows }, (_, n) => `${stem}${n}`);
  const file = `${population.dir}.csv`;
  writeFileSync(file, ['name,role', ...namesOf('row').map((name) => `${name},team0`), ''].join('\n'));
  try {
    await initialize(population);
    return [
      [
        'user add',
        await medianCost(rounds, (round) => runCommand(population, `user add new${round} --role team0`)),
        await medianCost(rounds, (round) => addByHand(population, [`single${round}`])),
      ],
      [
        `user add --from, ${rows} rows`,
        await runCommand(population, `user add --from ${file}`),
        await addByHand(population, namesOf('listed')),
      ],
    ];
  } finally {
    await runCommand(population, 'down');
  }
}
