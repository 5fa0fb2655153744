import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Arbitrary } from 'fast-check';
import { mapConcurrent } from '../../wizard/util/concurrent.ts';
import { checkProperty, fc } from '../support/fast-check.ts';
import { sized, testSeed } from '../support/size.ts';
import type { Result } from './run.ts';
import type { HasSteps, StepsRun } from './steps-arbitrary.ts';

export interface RandomOptions<Sequence> {
  readonly length: number;
  /** An operation that takes every third step, from the second on, where it is possible. */
  readonly focus?: string | undefined;
  /** Operations, or `kill`, to leave out: a search for the next bug gets past the known ones. */
  readonly without?: readonly string[];
  readonly stepsRun?: StepsRun<Sequence>;
}

/** A kind of cluster, with its sequences. */
export interface Subject<Sequence extends HasSteps> {
  /** Begins the names of its logs. */
  readonly name: string;
  readonly operationCount: number;
  /** The length of a random sequence, if its steps are quick enough for more than the usual. */
  readonly defaultSteps?: number;
  arbitrary(seed: number, options: RandomOptions<Sequence>): Arbitrary<Sequence>;
  parse(text: string): Sequence;
  format(sequence: Sequence): string;
  run(sequence: Sequence): Promise<Result>;
  replayCommand(text: string): string;
}

interface Trial<Sequence> {
  readonly sequence: Sequence;
  readonly result: Result;
  /** The shortest sequence found that violates the same invariant. */
  readonly shrunk?: Trial<Sequence>;
}

export const setting = (name: string): string | undefined => process.env[`LIFECYCLE_${name}`] || undefined;
const reports = 'dist/lifecycle';
const maxHoursPerSequence = 1;

const stepsThatRan = <Sequence extends HasSteps>({ sequence, result }: Trial<Sequence>): Sequence => ({
  ...sequence,
  steps: sequence.steps.slice(0, result.stepsRun),
});

/** Runs the sequence that follows from a seed. */
async function runSeed<Sequence extends HasSteps>(subject: Subject<Sequence>, seed: number): Promise<Trial<Sequence>> {
  const results = new Map<Sequence, Result>();
  const arbitrary = subject.arbitrary(seed, {
    length: Number(setting('STEPS') ?? subject.defaultSteps ?? sized(6, 12)),
    focus: setting('FOCUS'),
    without: setting('WITHOUT')?.split(',') ?? [],
    stepsRun: (sequence) => results.get(sequence)?.stepsRun,
  });
  let first: Trial<Sequence> | undefined;
  let shortest: Trial<Sequence> | undefined;
  const property = fc.property(arbitrary, async (sequence) => {
    const result = await subject.run(sequence);
    results.set(sequence, result);
    first ??= { sequence, result };
    if (result.failure === undefined || result.failure.kind !== first.result.failure?.kind) return true;
    shortest = { sequence: stepsThatRan({ sequence, result }), result };
    return false;
  });
  const { errorInstance } = await checkProperty(property, {
    seed,
    numRuns: 1,
    endOnFailure: setting('SHRINK') === 'no',
  });
  if (first === undefined) throw errorInstance;
  return shortest === undefined ? first : { ...first, shrunk: shortest };
}

/** Says what failed, and how to see it again. */
function describeFailure<Sequence extends HasSteps>(subject: Subject<Sequence>, trial: Trial<Sequence>): string {
  const { sequence, result } = trial.shrunk ?? trial;
  return `${result.failure?.message}\nto replay it: ${subject.replayCommand(subject.format(sequence))}`;
}

/** Prints the result at once, because a search can take hours. */
async function report<Sequence extends HasSteps>(
  subject: Subject<Sequence>,
  name: string,
  trial: Trial<Sequence>,
): Promise<void> {
  const { failure } = (trial.shrunk ?? trial).result;
  const lines = [`${name} ${failure === undefined ? 'passed' : 'FAILED'}: ${subject.format(trial.sequence)}`];
  if (failure !== undefined) {
    const file = join(reports, `${subject.name}-${name.replace(' ', '-')}.log`);
    await mkdir(reports, { recursive: true });
    await writeFile(file, `${failure.message}\n\n${failure.transcript}\n`);
    lines.push(describeFailure(subject, trial), `commands and logs: ${file}`);
  }
  process.stderr.write(`${lines.join('\n    ')}\n`);
}

/**
 * The ordered pairs of operations in the sequences: `adjacent` ones, and those with any number of steps between them.
 */
function pairsOf(sequences: readonly HasSteps[]): { adjacent: number; anyDistance: number } {
  const adjacent = new Set<string>();
  const anyDistance = new Set<string>();
  for (const { steps } of sequences)
    for (const [position, first] of steps.entries())
      for (const [distance, second] of steps.slice(position + 1).entries()) {
        anyDistance.add(`${first.name} ${second.name}`);
        if (distance === 0) adjacent.add(`${first.name} ${second.name}`);
      }
  return { adjacent: adjacent.size, anyDistance: anyDistance.size };
}

function summary(trials: readonly Trial<HasSteps>[], operationCount: number): string[] {
  const ran = trials.map(stepsThatRan);
  const { adjacent, anyDistance } = pairsOf(ran);
  const excused = trials.flatMap(({ result }) => result.excused);
  return [
    `${trials.length} sequences, ${ran.flatMap(({ steps }) => steps).length} steps`,
    `${trials.reduce((sum, { result }) => sum + result.kills, 0)} commands killed`,
    `ordered pairs of ${operationCount} operations: ${anyDistance} of ${operationCount ** 2}, ${adjacent} adjacent`,
    ...[...new Set(excused)].map(
      (name) => `expected failure, ${excused.filter((each) => each === name).length} times: ${name}`,
    ),
  ];
}

/** The random search, or the sequences of LIFECYCLE_REPLAY. */
export async function search<Sequence extends HasSteps>(
  t: ExecutionContext,
  subject: Subject<Sequence>,
): Promise<void> {
  const replays = setting('REPLAY')?.split('\n').map(subject.parse);
  const count = replays?.length ?? Number(setting('COUNT') ?? sized(2, 6));
  t.timeout(Math.min(2 ** 31 - 1, count * maxHoursPerSequence * 3_600_000));
  const trials: Trial<Sequence>[] = [];
  const runTrial = async (position: number): Promise<void> => {
    const sequence = replays?.[position];
    const trial =
      sequence === undefined
        ? await runSeed(subject, testSeed + position)
        : { sequence, result: await subject.run(sequence) };
    trials.push(trial);
    await report(subject, sequence === undefined ? `seed ${testSeed + position}` : `replay ${position + 1}`, trial);
  };
  await mapConcurrent([...Array(count).keys()], runTrial, Number(setting('JOBS') ?? 1));
  for (const line of summary(trials, subject.operationCount)) t.log(line);
  const failed = trials.filter(({ result }) => result.failure !== undefined);
  t.deepEqual(
    failed.map((trial) => describeFailure(subject, trial)),
    [],
  );
}

export async function expectToPass<Sequence extends HasSteps>(
  t: ExecutionContext,
  subject: Subject<Sequence>,
  sequence: Sequence,
): Promise<void> {
  const result = await subject.run(sequence);
  if (result.failure !== undefined) t.log(result.failure.transcript);
  t.is(result.failure?.kind, undefined, describeFailure(subject, { sequence, result }));
  t.deepEqual(result.excused, []);
}
