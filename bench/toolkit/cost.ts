import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { median } from '../figures.ts';

export interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly megabytes: number;
}

/** The cost of each feature, by its name. */
export type Costs = Readonly<Record<string, Cost>>;

/** Commands exit with this code if they succeed but steps remain. */
const stepsRemain = 2;

/** Runs a program, and measures it together with the children that it waits for. Needs GNU time. */
export async function costOfRun(words: readonly string[], cwd?: string): Promise<Cost & { readonly stdout: string }> {
  const options = { maxBuffer: 64 * 1024 ** 2, cwd };
  const { stdout, stderr } = await promisify(execFile)('time', ['-f', '%e %U %S %M', ...words], options).catch(
    (error: { code: unknown; stdout: string; stderr: string }) =>
      error.code === stepsRemain && !/^error:/m.test(error.stderr) ? error : Promise.reject(error),
  );
  const [seconds = 0, user = 0, system = 0, kilobytes = 0] = stderr.trim().split(/\s/).slice(-4).map(Number);
  return { seconds, cpuSeconds: user + system, megabytes: kilobytes / 1024, stdout };
}

export async function medianCost(rounds: number, measure: (round: number) => Promise<Cost>): Promise<Cost> {
  const costs: Cost[] = [];
  for (let round = 0; round < rounds; round += 1) costs.push(await measure(round));
  return medianOf(costs);
}

export function medianOf(costs: readonly Cost[]): Cost {
  const of = (figure: keyof Cost): number => median(costs.map((cost) => cost[figure]));
  return { seconds: of('seconds'), cpuSeconds: of('cpuSeconds'), megabytes: of('megabytes') };
}
