// Takes one step, and concludes from its exit code which models are possible afterwards.
import { lastLines } from '../operator.ts';
import type { Output } from '../processes.ts';
import { allChecks, Violation } from '../violation.ts';
import {
  checkAccess,
  checkNoLeak,
  checkUntil,
  closeEndedConnections,
  excuseOpenConnections,
  withdrawExcuses,
} from './checks.ts';
import { type Model, userNames } from './model.ts';
import type { Command, Event } from './operation.ts';
import { type AccessStep, isRepeat, modelAfter, operandsOf, operations } from './sequence.ts';
import { isChangedByHand } from './words.ts';
import type { World } from './world.ts';

/** Each member of etcd may have to restart after a date. Three of them have three minutes. */
const dateGraceMs = 60_000;
/** A member that was suspended has to catch up. */
const resumeGraceMs = 5_000;

/**
 * `saved`: it takes effect when the members start. `remaining`: the exit code 2, with connections left open.
 * `refused`: nothing was changed. `failed`: anything may have been.
 */
type Ending = 'done' | 'saved' | 'remaining' | 'refused' | 'failed';

export interface Taken {
  readonly wasKilled: boolean;
  /** How a command has ended that had a reason not to succeed. */
  readonly excused?: string;
}

function endingOf({ code, stderr }: Output, hasChanged: boolean, isStopped: boolean): Ending {
  if (code === 0) return 'done';
  if (code === 2 && stderr.includes('etcd keeps serving')) return 'remaining';
  if (!hasChanged) return 'refused';
  return isStopped && !stderr.includes('not revoked: ') ? 'saved' : 'failed';
}

/** Without this, a product that refuses everything would pass. */
function hasReasonToFail(world: World, command: Command, step: AccessStep): boolean {
  const isUnusual = (model: Model): boolean =>
    !(model.isRunning || command.startsMembers) ||
    (model.hasEdits && !command.endsAccess && !command.startsMembers && step.name !== 'down') ||
    command.mayRefuse?.(model, operandsOf(step)) === true ||
    userNames.some((user) => step.args.includes(user) && isChangedByHand(model, user) && !command.endsAccess);
  return world.models.some(isUnusual);
}

const modelsAfter = ({ models }: World, { effect, otherEffect }: Command, step: AccessStep): Model[] =>
  [effect, otherEffect ?? []].flat().flatMap((each) => models.map((model) => modelAfter(model, step, each)));

/** Runs the command once, or gives the same job to the library. */
async function runOnce(world: World, command: Command, step: AccessStep, killAt?: number): Promise<Output> {
  const { administrator } = world;
  const [args, has] = [operandsOf(step), (word: string): boolean => step.args.includes(word)];
  const { call } = command;
  if (has('library') && call !== undefined) return administrator.call((cluster) => call(cluster, world, args));
  const yes = has('unconfirmed') || command.choosesYes ? [] : ['--yes'];
  const options = [...yes, ...(has('no-restart') ? ['--no-restart'] : [])];
  const line = [...(await command.line(world, args)), ...options];
  return killAt === undefined ? administrator.run(line) : administrator.kill(line, killAt);
}

/** A command is run again if it was killed, or has not succeeded while a member was silent. */
async function runToEnd(world: World, command: Command, step: AccessStep, bounds: readonly Model[]) {
  const isSilent = step.args.includes('silent') && world.model.isRunning;
  if (isSilent) await world.site.partition(world.members.at(-1) ?? '');
  const first = await runOnce(world, command, step, step.killAt).finally(() => world.site.bootHosts());
  if (first.code === 0 || (first.code !== null && !isSilent)) return { output: first, wasInterrupted: false };
  await checkNoLeak(world, bounds, 'after the interruption');
  return { output: await runOnce(world, command, step), wasInterrupted: true };
}

async function runAmongClients(world: World, command: Command, step: AccessStep, bounds: readonly Model[]) {
  const done = new AbortController();
  const trying = command.startsMembers ? checkUntil(done.signal, world, bounds) : undefined;
  const running = runToEnd(world, command, step, bounds).finally(() => done.abort());
  await allChecks([trying, running]);
  return running;
}

async function takeCommand(world: World, command: Command, step: AccessStep, isAgain: boolean): Promise<Taken> {
  const { administrator, setup } = world;
  const before = world.models.map((model) => ({ ...model, step: model.step + 1 }));
  const after = modelsAfter(world, command, step);
  const mayFail = isAgain || hasReasonToFail(world, command, step);
  const records = await administrator.readRecords();
  const { output, wasInterrupted } = await runAmongClients(world, command, step, [...before, ...after]);
  // A command that refuses may still have copied the portal's events into the history.
  const hasRefused = !wasInterrupted && output.stderr.includes('; nothing was changed');
  const hasChanged = !hasRefused && records !== (await administrator.readRecords());
  const ending = endingOf(output, hasChanged, !world.model.isRunning && !command.startsMembers);
  const mayRemain = ending === 'remaining' && step.args.includes('unconfirmed');
  if (ending !== 'done' && !mayFail && !mayRemain)
    throw new Violation('hints', `${step.name} exits with ${output.code}: ${lastLines(output)}`);
  const possible = { done: after, saved: after, remaining: after, refused: before, failed: [...after, ...before] };
  world.models = possible[ending];
  command.handOver?.(world, operandsOf(step), `${output.stdout}${output.stderr}`);
  const leavesOpen = ending !== 'done' || step.args.includes('no-restart');
  if (leavesOpen && setup.engine === 'etcd') excuseOpenConnections(world);
  else if (command.endsAccess) withdrawExcuses(world);
  await world.handOutKits();
  if (world.model.isRunning) await checkAccess(world, step.args.includes('silent') ? resumeGraceMs : 0);
  const wasKilled = wasInterrupted && step.killAt !== undefined;
  return { wasKilled, ...(ending !== 'done' && ending !== 'saved' && { excused: `${step.name} ${ending}` }) };
}

async function takeEvent(world: World, event: Event, step: AccessStep): Promise<Taken> {
  await event.run(world, step.args);
  world.models = world.models.map((model) => modelAfter(model, step));
  if (event.isByHand && world.setup.engine === 'etcd') closeEndedConnections(world);
  if (world.model.isRunning) await checkAccess(world, event.takesTime ? dateGraceMs * world.setup.members : 0);
  return { wasKilled: false };
}

/** @throws Violation */
export function takeStep(world: World, step: AccessStep, previous: AccessStep | undefined): Promise<Taken> {
  const operation = operations[step.name];
  return 'line' in operation
    ? takeCommand(world, operation, step, isRepeat(step, previous))
    : takeEvent(world, operation, step);
}
