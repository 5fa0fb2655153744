import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { testEngine } from '../../support/engines.ts';
import type { TestProvider } from '../../wizard/portal/provider.ts';
import { LocalSite } from '../local-site.ts';
import type { Failure, Result } from '../run.ts';
import { engineOf } from '../search.ts';
import { formatStep } from '../sequence.ts';
import type { Subject } from '../trials.ts';
import { Violation } from '../violation.ts';
import { Administrator, type Build } from './administrator.ts';
import { checkAccess } from './checks.ts';
import { Clock } from './clock.ts';
import { hoursPerWait } from './events.ts';
import { AccessArbitrary } from './generator.ts';
import {
  type AccessStep,
  formatSequence,
  isPossible,
  operationNames,
  parseSequence,
  type Sequence,
} from './sequence.ts';
import { takeStep } from './steps.ts';
import { World } from './world.ts';

/** The clock is right from the last command on, so a sequence without earlier waits runs at the real time. */
function hoursBehind({ steps }: Sequence): number {
  const untilLastCommand = steps.slice(0, steps.findLastIndex(({ name }) => name !== 'wait') + 1);
  return hoursPerWait * untilLastCommand.filter(({ name }) => name === 'wait').length;
}

function failureOf(error: unknown, transcript: string): Failure {
  if (error instanceof Violation) return { kind: error.invariant, message: error.message, transcript };
  return { kind: 'test', message: error instanceof Error ? (error.stack ?? '') : String(error), transcript };
}

async function providerIn(cleanUp: AsyncDisposableStack): Promise<TestProvider> {
  const { runningProvider } = await import('../../wizard/portal/provider.ts');
  const owner = { teardown: (teardown: () => Promise<void>) => cleanUp.defer(teardown) };
  return runningProvider(owner as unknown as ExecutionContext, false);
}

/** Sets up a cluster, takes the steps, and tries the clients' access after each. */
async function runSequence(build: Build, sequence: Sequence): Promise<Result> {
  const { setup, steps } = sequence;
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'quorate-access-'));
  const [folder, dir] = [temporary.path, join(temporary.path, 'quorate')];
  using clock = await Clock.start(folder, hoursBehind(sequence) * 3_600_000);
  await using cleanUp = new AsyncDisposableStack();
  const site = cleanUp.adopt(await LocalSite.create(folder, dir, setup.members), (each) => each.close());
  const administrator = new Administrator(build, dir);
  const result = { stepsRun: 0, kills: 0, excused: [] as string[] };
  try {
    const provider = setup.portal ? await providerIn(cleanUp) : undefined;
    const world = await World.create({ folder, dir, setup, site, clock, administrator, provider });
    cleanUp.use(world.clients);
    await checkAccess(world, 0);
    let previous: AccessStep | undefined;
    for (const step of steps) {
      result.stepsRun += 1;
      // The generator takes every command for a success.
      if (!world.models.every((model) => isPossible(model, step, previous))) {
        result.excused.push('a step is left out after a refusal');
        continue;
      }
      administrator.transcript.push(`\n# ${world.model.step + 1}: ${formatStep(step)}`);
      const { wasKilled, excused } = await takeStep(world, step, previous);
      result.kills += Number(wasKilled);
      if (excused !== undefined) result.excused.push(excused);
      previous = step;
    }
    return result;
  } catch (error) {
    const transcript = `${administrator.transcript.join('\n')}\n\n# logs\n${await site.logs()}`;
    return { ...result, failure: failureOf(error, transcript) };
  }
}

/** Sequences of changes to access. They move the clock of this process, so only one can run at a time. */
export const accessChanges = (build: Build): Subject<Sequence> => ({
  name: 'access',
  operationCount: operationNames.length,
  defaultSteps: 25,
  arbitrary: (seed, options) => new AccessArbitrary({ ...options, engine: testEngine(engineOf(seed)) }),
  parse: parseSequence,
  format: formatSequence,
  run: (sequence) => runSequence(build, sequence),
  replayCommand: (text) => `LIFECYCLE_REPLAY='${text}' npm test -- test/lifecycle/access/search.long.test.ts`,
});
