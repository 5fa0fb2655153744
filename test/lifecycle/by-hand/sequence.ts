import { type Random, Value } from 'fast-check';
import { formatStep, parseSteps, type Step } from '../sequence.ts';
import { chance, pick, StepsArbitrary } from '../steps-arbitrary.ts';
import type { RandomOptions } from '../trials.ts';
import type { Setup } from './hosts.ts';
import { type OperationName, operationNames, operations } from './operations.ts';

export interface Sequence {
  readonly setup: Setup;
  /** `repair` follows the hints until the cluster matches. Every sequence ends with it. */
  readonly steps: readonly Step<OperationName | 'repair'>[];
}

/** After these, a restart may fail, or take the quorum. */
const endangers = ({ name }: Sequence['steps'][number]): boolean =>
  name !== 'repair' && name !== 'experiment' && operations[name].damages === true;

function isPossible({ setup, steps }: Sequence, { name, args }: Sequence['steps'][number]): boolean {
  if (name === 'repair') return true;
  const { onHost, needsHealth, isPossible: fits } = operations[name];
  const recent = steps.slice(steps.findLastIndex((step) => step.name === 'repair') + 1);
  if (needsHealth === true && recent.some(endangers)) return false;
  const isLost = onHost && recent.some((step) => step.name === 'lose' && step.args[0] === args[0]);
  return !isLost && (fits?.(setup) ?? true);
}

export function withPossibleSteps({ setup, steps }: Sequence): Sequence {
  const possible: Sequence['steps'][number][] = [];
  for (const step of steps) if (isPossible({ setup, steps: possible }, step)) possible.push(step);
  return { setup, steps: possible };
}

/** `etcd 3 files: edit max-txn-ops; restart m2; disable m1` */
export const formatSequence = ({ setup: { engine, members, mode }, steps }: Sequence): string =>
  `${engine} ${members} ${mode}: ${steps.map(formatStep).join('; ')}`;

export function parseSequence(text: string): Sequence {
  const [, engine, members, mode, rest] = /^(included|etcd) ([13]) (ssh|files):(.*)$/s.exec(text.trim()) ?? [];
  if (rest === undefined) throw new Error(`"${text}" is not a sequence such as "etcd 3 ssh: disable m1"`);
  const setup = { engine, members: Number(members), mode } as Setup;
  const sequence = { setup, steps: parseSteps(rest, [...operationNames, 'repair' as const]) };
  if (withPossibleSteps(sequence).steps.length < sequence.steps.length)
    throw new Error(`"${text}" has a step that is not possible after those before it`);
  return sequence;
}

export class ByHandArbitrary extends StepsArbitrary<Sequence> {
  readonly #seed: number;
  readonly #options: RandomOptions<Sequence>;
  protected withPossibleSteps = withPossibleSteps;

  /** Even seeds use etcd, as in the other searches. */
  constructor(seed: number, options: RandomOptions<Sequence>) {
    super(options.stepsRun);
    this.#seed = seed;
    this.#options = options;
  }

  generate(random: Random): Value<Sequence> {
    const engine = this.#seed % 2 === 0 ? 'etcd' : 'included';
    const setup: Setup = { engine, members: 3, mode: chance(random, 0.5) ? 'ssh' : 'files' };
    const names = operationNames.filter((name) => !this.#options.without?.includes(name));
    const steps: Sequence['steps'][number][] = [];
    while (steps.length < this.#options.length) {
      const name = pick(random, names);
      const { onHost, variants } = operations[name];
      const member = onHost ? [`m${random.nextInt(1, setup.members)}`] : [];
      const step = { name, args: [...member, ...(variants === undefined ? [] : [pick(random, variants)])] };
      if (isPossible({ setup, steps }, step)) steps.push(step);
    }
    return new Value({ setup, steps }, undefined);
  }
}
