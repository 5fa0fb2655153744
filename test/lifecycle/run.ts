import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { requireNoneExposed, requireSoundCluster } from '../support/final-checks/index.ts';
import { findExposedSecrets } from '../support/final-checks/secrets.ts';
import { checkFootprint, type Footprint, footprintOf } from './footprint.ts';
import { checkAfterFailure, checkContinuously, checkNotRejected, checkState } from './invariants.ts';
import { LocalSite } from './local-site.ts';
import { initialModel } from './model.ts';
import { OpenConnections } from './open-connections.ts';
import { formatStep, operations, type Sequence, type Step } from './sequence.ts';
import type { Site, SiteKind } from './site.ts';
import { allChecks, type Invariant, Violation } from './violation.ts';
import { type Builds, World } from './world.ts';

export interface Failure {
  /**
   * `released`: a command of the previous release failed while it prepared the cluster. `test`: anything unforeseen.
   */
  readonly kind: Invariant | 'released' | 'test';
  readonly message: string;
  readonly transcript: string;
}

export interface Result {
  /** Including the one that failed. */
  readonly stepsRun: number;
  readonly kills: number;
  /** Names of expected failures, once for each time. */
  readonly excused: readonly string[];
  readonly failure?: Failure;
}

/** Follows the steps of every sequence, so that damage that only a restart shows is found. */
const lastStep: Step = { name: 'restart', args: [] };

async function perform(world: World, { name, args, killAt }: Step, isJudged: boolean): Promise<void> {
  const operation = operations[name];
  const done = new AbortController();
  const watching = isJudged && operation.hasDowntime !== true ? checkContinuously(world, done.signal) : undefined;
  world.operator.killAt = killAt;
  const running = operation.run(world, args).finally(() => done.abort());
  await allChecks([watching, running]).finally(() => {
    world.operator.killAt = undefined;
  });
}

async function runStep(world: World, step: Step, before: Footprint | undefined, connections: OpenConnections) {
  const operation = operations[step.name];
  world.operator.transcript.push(`\n# ${formatStep(step)}`);
  world.beginStep(operation.next(world.model, step.args), operation.duringOutage === 'may-wait');
  const isJudged = world.model.version !== 'released';
  if (isJudged) await connections.open();
  await perform(world, step, isJudged).catch(async (error: unknown) => {
    if (!(error instanceof Violation) || isJudged || !(await world.leavePreviousRelease())) throw error;
    world.excused.push('previous-release-failed');
    return perform(world, step, false);
  });
  if (isJudged && world.hasInstructions()) await checkNotRejected(world, 'until the new kit arrives');
  world.model = world.target;
  await world.followInstructions();
  await world.noticeRecovery();
  if (world.model.version === 'released') return undefined;
  await checkState(world);
  await connections.check();
  const after = await footprintOf(world);
  const ofUpgrade = world.neededUpgrade ? (['version', 'settings'] as const) : [];
  checkFootprint(before ?? after, after, [...(operation.scope ?? []), ...ofUpgrade], world.repaired);
  return after;
}

async function failureOf(error: unknown, world: World): Promise<Failure> {
  const transcript = `${world.operator.transcript.join('\n')}\n\n# logs\n${await world.site.logs()}`;
  if (!(error instanceof Violation))
    return { kind: 'test', message: error instanceof Error ? (error.stack ?? '') : String(error), transcript };
  return {
    kind: world.model.version === 'released' ? 'released' : error.invariant,
    message: error.message,
    transcript,
  };
}

async function createSite(kind: SiteKind, folder: string, dir: string, { setup }: Sequence): Promise<Site> {
  const { hosts } = initialModel(setup);
  if (kind === 'local') return LocalSite.create(folder, dir, hosts);
  // Importing it boots a container, to see whether that is possible.
  return (await import('./server-site.ts')).ServerSite.create(setup.engine, hosts);
}

/** Sets up a cluster, takes the steps, and checks the invariants after each. */
export async function runSequence(sequence: Sequence, kind: SiteKind, builds: Builds): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-lifecycle-'));
  const dir = join(folder, 'quorate');
  const site = await createSite(kind, folder, dir, sequence);
  const world = new World(folder, dir, site, builds, sequence.setup);
  world.checkAfterFailure = () => checkAfterFailure(world);
  const { excused } = world;
  const connections = new OpenConnections(world);
  let stepsRun = 0;
  try {
    await world.setUp(sequence.setup);
    let footprint = sequence.setup.released ? undefined : await footprintOf(world);
    for (const step of [...sequence.steps, lastStep]) {
      stepsRun += 1;
      footprint = await runStep(world, step, footprint, connections).finally(() => connections.close());
    }
    requireNoneExposed(findExposedSecrets(folder));
    if (world.model.version !== 'released') await requireSoundCluster(dir, (args) => site.runCommand(args, dir));
    return { stepsRun, kills: world.operator.kills, excused };
  } catch (error) {
    return { stepsRun, kills: world.operator.kills, excused, failure: await failureOf(error, world) };
  } finally {
    await world.portal.close();
    await site.close();
    await rm(folder, { recursive: true, force: true });
  }
}
