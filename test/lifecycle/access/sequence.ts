import type { Engine } from '../model.ts';
import type { Args } from '../operations/operation.ts';
import { formatStep, parseSteps, type Step } from '../sequence.ts';
import { otherCommands } from './commands.ts';
import { edits } from './edits.ts';
import { events } from './events.ts';
import { initialModel, keepWithdrawn, type Model, noteLostDates } from './model.ts';
import { type Operation, variants } from './operation.ts';
import { userCommands } from './user-commands.ts';
import type { Setup } from './world.ts';

const table = { ...userCommands, ...otherCommands, ...edits, ...events };

export type OperationName = keyof typeof table;
export const operations: Readonly<Record<OperationName, Operation>> = table;
export const operationNames = Object.keys(operations) as OperationName[];
export type AccessStep = Step<OperationName>;

export interface Sequence {
  readonly setup: Setup;
  readonly steps: readonly AccessStep[];
}

/** `etcd 1 watches: grant ann root 1h; revoke ann red+trail no-restart kill@3; wait` */
export const formatSequence = ({ setup, steps }: Sequence): string =>
  `${setup.engine} ${setup.members}${setup.watches ? ' watches' : ''}${setup.portal ? ' portal' : ''}: ${steps.map(formatStep).join('; ')}`;

export function parseSequence(text: string): Sequence {
  const [, engine, members, watches, portal, rest] =
    /^(included|etcd) ([13])( watches)?( portal)?:(.*)$/s.exec(text.trim()) ?? [];
  if (rest === undefined) throw new Error(`"${text}" is not a sequence such as "etcd 1 watches: remove ann; restore"`);
  const setup = { engine: engine as Engine, members: Number(members), watches: !!watches, portal: !!portal };
  const steps = parseSteps(rest, operationNames);
  const possible = withPossibleSteps({ setup, steps }).steps;
  const impossible = steps.find((step) => !possible.includes(step));
  if (impossible !== undefined)
    throw new Error(`"${formatStep(impossible)}" is not possible after the steps before it`);
  return { setup, steps };
}

/** A step's arguments, without its variant. */
export const operandsOf = ({ args }: AccessStep): Args =>
  args.filter((word) => !variants.some((each) => each === word));

/** Any command may be run again. */
export const isRepeat = (step: AccessStep, previous: AccessStep | undefined): boolean =>
  'line' in operations[step.name] &&
  previous?.name === step.name &&
  operandsOf(previous).join(' ') === operandsOf(step).join(' ');

export const isPossible = (model: Model, step: AccessStep, previous: AccessStep | undefined): boolean =>
  isRepeat(step, previous) ||
  operations[step.name].choices(model).some((choice) => choice.join(' ') === operandsOf(step).join(' '));

/** The model after a step that has succeeded. */
export function modelAfter(model: Model, step: AccessStep, effect = operations[step.name].effect): Model {
  const next = { ...structuredClone(model), step: model.step + 1 };
  effect(next, operandsOf(step));
  noteLostDates(model.applied, next);
  if (next.hasEdits) keepWithdrawn(model.applied, next);
  next.hasEdits ||= step.name in edits;
  return next;
}

/** Leaves out the steps that are not possible at their turn. */
export function withPossibleSteps({ setup, steps }: Sequence): Sequence {
  let model = initialModel(setup.portal);
  const possible: AccessStep[] = [];
  for (const step of steps) {
    if (!isPossible(model, step, possible.at(-1))) continue;
    model = modelAfter(model, step);
    possible.push(step);
  }
  return { setup, steps: possible };
}
