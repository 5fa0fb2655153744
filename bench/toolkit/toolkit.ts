// What the everyday features cost as the number of users grows, beside the last release and beside work by hand.

import { join } from 'node:path';
import { lastRelease, releasedMain } from '../../test/support/released.ts';
import { type EngineName, quorate } from '../clusters.ts';
import { shown, table } from '../figures.ts';
import type { Section } from '../section.ts';
import { measureBatches } from './batches.ts';
import { type Comparison, compareWithHand } from './by-hand.ts';
import { type Cost, type Costs, costOfRun, medianCost } from './cost.ts';
import { measureFeatures } from './features.ts';
import type { Population } from './population.ts';
import { compareStarts } from './starts.ts';

export interface ToolkitOptions extends Pick<Population, 'rolesEach'> {
  readonly folder: string;
  readonly engine: EngineName;
  /** The numbers of users, in ascending order. */
  readonly sizes: readonly number[];
  readonly rounds: number;
}

/** An installer gets the running Node.js, which must not need shared libraries of its own, as conda-forge's does. */
const portableNode = process.env.QUORATE_INTEROP_NODE ?? process.execPath;

async function measureInstaller(program: string, dir: string, rounds: number): Promise<Cost> {
  const command = (line: string): Promise<Cost> =>
    costOfRun(['env', 'NODEJS_ORG_MIRROR=offline:', portableNode, program, ...line.split(' '), '--dir', dir]);
  await command('init m1.invalid --yes --files-only');
  return medianCost(rounds, (round) => command(`deploy --script ${dir}-installers${round}`));
}

function growthTable(sizes: readonly number[], measured: readonly Costs[], released: Costs): string {
  const rows = Object.keys(measured[0] ?? {}).map((name) => {
    const figures = (figure: keyof Cost): number[] => measured.map((costs) => costs[name]?.[figure] ?? Number.NaN);
    const cpu = figures('cpuSeconds');
    const [fewest = Number.NaN, most = Number.NaN] = [cpu[0], cpu.at(-1)];
    const list = (figure: keyof Cost): string => figures(figure).map(shown).join(' / ');
    const gain = most / (released[name]?.cpuSeconds ?? Number.NaN);
    return [name, list('cpuSeconds'), most / fewest, gain, list('seconds'), list('megabytes')];
  });
  const head = [
    `${sizes.join(' / ')} users`,
    'CPU, s',
    'most ÷ fewest',
    `most ÷ ${lastRelease.version}`,
    'wall, s',
    'peak MB',
  ];
  return table(head, rows);
}

function comparisonTable(alternative: string, comparisons: readonly Comparison[]): string {
  const rows = comparisons.flatMap(([job, own, other]) => [
    [job, own.seconds, own.cpuSeconds, own.megabytes],
    [alternative, other.seconds, other.cpuSeconds, other.megabytes],
    ['**ratio**', own.seconds / other.seconds, own.cpuSeconds / other.cpuSeconds, own.megabytes / other.megabytes],
  ]);
  return table(['', 'wall, s', 'CPU, s', 'peak MB'], rows);
}

export async function measureToolkit({ folder, sizes, rounds, ...shape }: ToolkitOptions): Promise<Section> {
  const released = await releasedMain();
  const population = (name: string, program: string, users = 3, members = 1): Population => ({
    ...shape,
    program,
    dir: join(folder, name),
    users,
    members,
  });
  const populations = [
    population('released', released, sizes.at(-1)),
    ...sizes.map((users) => population(`users${users}`, quorate, users)),
  ].map((each, at) => ({ ...each, portOffset: 100 * at }));
  const [earlier = {}, ...measured] = await measureFeatures(populations, rounds);
  const byHand = await compareWithHand(population('three', quorate, 3, 3), rounds);
  const installer: Comparison = [
    'deploy --script',
    await measureInstaller(quorate, join(folder, 'server'), rounds),
    await measureInstaller(released, join(folder, 'released-server'), rounds),
  ];
  const batches = await measureBatches(population('batches', quorate, sizes.at(-1)), rounds);
  const starts = await compareStarts(population('starts', quorate, 3, 3), released, 5 * rounds);
  const tables = [
    growthTable(sizes, measured, earlier),
    comparisonTable('by hand', byHand),
    comparisonTable(lastRelease.version, [installer, ...starts]),
    comparisonTable('one name, or the first run', batches),
  ];
  return { table: tables.join('\n\n'), data: { measured, earlier, byHand, installer, starts, batches } };
}
