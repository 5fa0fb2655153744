import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { requireNoneExposed } from '../../support/final-checks/index.ts';
import { findExposedSecrets } from '../../support/final-checks/secrets.ts';
import type { Failure, Result } from '../run.ts';
import { formatStep, type Step } from '../sequence.ts';
import type { Subject } from '../trials.ts';
import { Violation } from '../violation.ts';
import { checkClaims, checkLockout } from './claims.ts';
import { AdoptedArbitrary } from './generator.ts';
import { HandMadeCluster } from './hand-made.ts';
import { checkState } from './invariants.ts';
import { describeObservation, type Observation, observe } from './observation.ts';
import {
  formatSequence,
  type OperationName,
  operationNames,
  operations,
  parseSequence,
  type Sequence,
} from './sequence.ts';
import { World } from './world.ts';

async function runStep(
  world: World,
  step: Step<OperationName>,
  earlier: readonly Observation[],
): Promise<Observation[]> {
  const { operator } = world;
  const operation = operations[step.name];
  operator.transcript.push(`\n# ${formatStep(step)}`);
  operator.killAt = step.killAt;
  const effect = await operation.run(world, step.args);
  const observations = await observe(world);
  operator.transcript.push(...observations.map((each) => `> ${describeObservation(each)}`));
  if (effect !== undefined && step.name === 'bootstrap') checkLockout(effect.report, observations, earlier);
  await checkState(world, observations, earlier, operation.isByHand === true);
  if (effect !== undefined) checkClaims(world, effect, observations);
  return observations;
}

function failureOf(error: unknown, { operator, cluster }: World): Failure {
  const transcript = `${operator.transcript.join('\n')}\n\n# logs\n${cluster.logs()}`;
  if (error instanceof Violation) return { kind: error.invariant, message: error.message, transcript };
  return { kind: 'test', message: error instanceof Error ? (error.stack ?? '') : String(error), transcript };
}

async function runSteps(world: World, { steps }: Sequence): Promise<Result> {
  let stepsRun = 0;
  try {
    let observations = await observe(world);
    await checkState(world, observations, [], true);
    for (const step of steps) {
      stepsRun += 1;
      observations = await runStep(world, step, observations);
    }
    return { stepsRun, kills: world.operator.kills, excused: [] };
  } catch (error) {
    return { stepsRun, kills: world.operator.kills, excused: [], failure: failureOf(error, world) };
  }
}

/** Starts a hand-made cluster, takes the steps, and checks the invariants after each. */
async function runSequence(sequence: Sequence): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-adopted-'));
  let cluster: HandMadeCluster | undefined;
  try {
    cluster = await HandMadeCluster.start(folder, sequence.setup);
    const result = await runSteps(await World.create(folder, cluster), sequence);
    requireNoneExposed(findExposedSecrets(folder));
    return result;
  } finally {
    await cluster?.close();
    await rm(folder, { recursive: true, force: true });
  }
}

export const adoptedClusters: Subject<Sequence> = {
  name: 'adopted',
  operationCount: operationNames.length,
  arbitrary: (_seed, options) => new AdoptedArbitrary(options),
  parse: parseSequence,
  format: formatSequence,
  run: runSequence,
  replayCommand: (text) => `LIFECYCLE_REPLAY='${text}' npm test -- test/lifecycle/adopted/search.long.test.ts`,
};
