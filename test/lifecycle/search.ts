import fc from 'fast-check';
import { releasedMain } from '../interop/released.js';
import { main } from '../wizard/cli/commands/quorate.js';
import { SequenceArbitrary } from './generator.js';
import type { Engine } from './model.js';
import { type Result, runSequence } from './run.js';
import { formatSequence, type Sequence } from './sequence.js';
import type { SiteKind } from './site.js';
import type { Builds } from './world.js';

export const previousRelease = '0.1.0';

export interface SearchOptions {
  readonly site: SiteKind;
  readonly builds: Builds;
  readonly length: number;
  readonly shrink: boolean;
  readonly focus?: string | undefined;
  readonly without?: readonly string[];
}

export interface Trial {
  readonly sequence: Sequence;
  readonly result: Result;
}

export interface SeedResult extends Trial {
  /** The shortest sequence found that violates the same invariant. */
  readonly shrunk?: Trial;
}

export const currentBuilds = async (): Promise<Builds> => ({
  underTest: main,
  released: await releasedMain(previousRelease),
});

export const engineOf = (seed: number): Engine => (seed % 2 === 0 ? 'etcd' : 'included');

/** Runs the sequence that follows from a seed. */
export async function runSeed(seed: number, options: SearchOptions): Promise<SeedResult> {
  const { site, builds, length, shrink, focus, without = [] } = options;
  const results = new Map<Sequence, Result>();
  const arbitrary = new SequenceArbitrary({
    engine: engineOf(seed),
    site,
    length,
    focus,
    without,
    upgrades: builds.underTest !== builds.released,
    stepsRun: (sequence) => results.get(sequence)?.stepsRun,
  });
  let first: Trial | undefined;
  let shortest: Trial | undefined;
  const property = fc.asyncProperty(arbitrary, async (sequence) => {
    const result = await runSequence(sequence, site, builds);
    results.set(sequence, result);
    first ??= { sequence, result };
    if (result.failure === undefined || result.failure.kind !== first.result.failure?.kind) return true;
    shortest = { sequence: { ...sequence, steps: sequence.steps.slice(0, result.stepsRun) }, result };
    return false;
  });
  const { errorInstance } = await fc.check(property, { seed, numRuns: 1, endOnFailure: !shrink });
  if (first === undefined) throw errorInstance;
  return shortest === undefined ? first : { ...first, shrunk: shortest };
}

/** Says what failed, and how to see it again. */
export const describeFailure = ({ sequence, result }: Trial, site: SiteKind): string =>
  [
    result.failure?.message,
    `to replay it: LIFECYCLE_SITE=${site} LIFECYCLE_REPLAY='${formatSequence(sequence)}' npm run test:lifecycle`,
  ].join('\n');
