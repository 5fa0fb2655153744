// Edits of the plan that a pipeline's job applies from git, as in docs/how-to/automation.md.

import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { execute } from '../../support/programs.ts';
import { expectUnchanged } from '../footprint.ts';
import { lastLines } from '../operator.ts';
import { concludeEdits, editsForJobs, modelAfterEdits, writeEdits } from '../plan-edits.ts';
import { Violation } from '../violation.ts';
import type { World } from '../world.ts';
import { keyFile, shareDir } from './lost-dir.ts';
import { type Args, combine, type Operation, when } from './operation.ts';

const checkoutOf = ({ folder }: World): string => join(folder, 'checkout');

const git = (world: World, ...args: Args) =>
  execute('git', ['-C', checkoutOf(world), '-c', 'user.name=Test', '-c', 'user.email=test@example.org', ...args]);

async function commitPlan(world: World): Promise<void> {
  await mkdir(checkoutOf(world), { recursive: true });
  await copyFile(join(world.operator.dir, 'quorate.yaml'), join(checkoutOf(world), 'quorate.yaml'));
  await git(world, 'init', '--initial-branch=main');
  await git(world, 'add', 'quorate.yaml');
  await git(world, 'commit', '--allow-empty', '--message=Edit');
}

const jobArgs = (world: World): Args => [
  ...['apply', '--plan', join(checkoutOf(world), 'quorate.yaml'), '--identity', keyFile(world, 'colleague')],
  ...['--yes', ...world.releaseArgs],
];

/** Sends SIGTERM instead of SIGKILL at the step's kill point. */
async function cancelJob(world: World): Promise<void> {
  const { operator } = world;
  operator.killAt ??= 30;
  const output = await operator.run(jobArgs(world), { killable: true, environment: { KILL_SIGNAL: 'SIGTERM' } });
  operator.killAt = undefined;
  if (output.code === 130) return world.checkAfterFailure();
  if (output.code !== 0 && world.outage === undefined)
    throw new Violation('honesty', `a cancelled job exits with ${output.code}: ${lastLines(output)}`);
}

async function retryEarlierJob(world: World): Promise<void> {
  await git(world, 'checkout', 'main~');
  await expectUnchanged(world, 'the job of an earlier commit', ['members', 'permissions', 'files'], () =>
    world.operator.expectRefusal(jobArgs(world)),
  );
  await git(world, 'checkout', 'main');
}

export const jobOperations = {
  /** A `cancelled` job is followed by another. After a `retried` one, the job of the previous commit runs again. */
  job: {
    weight: 6,
    duringOutage: 'may-wait',
    site: 'servers',
    scope: ['membership', 'version', 'settings'],
    sideEffects: 80,
    choices: (model) =>
      when(
        model.version === 'current',
        // The checks after a cancelled job do not expect a role that neither model has.
        combine(['once', 'cancelled', 'retried'], editsForJobs(model)).filter(
          ([course, edit]) => course === 'once' || !edit?.startsWith('until='),
        ),
      ),
    next: (model, [, ...edits]) => ({ ...modelAfterEdits(model, edits), copy: 'old' }),
    async run(world, [course, ...edits]) {
      const { operator } = world;
      const { killAt } = operator;
      operator.killAt = undefined;
      await shareDir(world);
      await commitPlan(world);
      await writeEdits(world, edits);
      await commitPlan(world);
      operator.killAt = killAt;
      if (course === 'cancelled') await cancelJob(world);
      await operator.complete(jobArgs(world));
      operator.killAt = undefined;
      await operator.complete(['pull', '--identity', keyFile(world, 'ops')]);
      world.model = world.target;
      await concludeEdits(world, edits);
      if (course === 'retried') await retryEarlierJob(world);
      await world.portal.restart();
    },
  },
} satisfies Record<string, Operation>;
