import { formatStep, parseSteps, type Step } from '../sequence.ts';
import { clusterOperations } from './cluster-operations.ts';
import { handOperations } from './hand-operations.ts';
import type { History, Operation } from './operation.ts';
import { defaultSetup, possibleSetups, type Setup, wordsOf } from './setup.ts';
import { userOperations } from './user-operations.ts';

const table = { ...clusterOperations, ...userOperations, ...handOperations };

export type OperationName = keyof typeof table;
export const operations: Readonly<Record<OperationName, Operation>> = table;
export const operationNames = Object.keys(operations) as OperationName[];

export interface Sequence {
  readonly setup: Setup;
  readonly steps: readonly Step<OperationName>[];
}

export const historyOf = ({ setup, steps }: Sequence): History => ({
  setup,
  count: (...words) => steps.filter(({ name, args }) => words.every((word, at) => [name, ...args][at] === word)).length,
});

/** Leaves out the steps that are not possible at their turn. */
export function withPossibleSteps({ setup, steps }: Sequence): Sequence {
  const possible: Step<OperationName>[] = [];
  for (const step of steps) {
    const choices = operations[step.name].choices(historyOf({ setup, steps: possible }));
    if (choices.some((choice) => choice.join(' ') === step.args.join(' '))) possible.push(step);
  }
  return { setup, steps: possible };
}

const unusualWords = (setup: Setup): string[] => wordsOf(setup).filter((word) => !wordsOf(defaultSetup).includes(word));

/** `adopted 1 auth=password key=missing: adopt; add ann`. Choices with their default are left out. */
export const formatSequence = ({ setup, steps }: Sequence): string =>
  `${['adopted', setup.members, ...unusualWords(setup)].join(' ')}: ${steps.map(formatStep).join('; ')}`;

/** Reads what `formatSequence` writes. */
export function parseSequence(text: string): Sequence {
  const [, members, choices = '', rest] = /^adopted ([13])([^:]*):(.*)$/s.exec(text.trim()) ?? [];
  if (rest === undefined) throw new Error(`"${text}" is not a sequence such as "adopted 1 crl=own: adopt; add ann"`);
  const words = choices.split(' ').filter((word) => word !== '');
  const setup = possibleSetups.find(
    (each) =>
      words.every((word) => wordsOf(each).includes(word)) && unusualWords(each).every((word) => words.includes(word)),
  );
  if (setup === undefined) throw new Error(`"${choices.trim()}" is not a possible cluster`);
  const sequence = { setup: { ...setup, members: Number(members) }, steps: parseSteps(rest, operationNames) };
  const possible = withPossibleSteps(sequence).steps;
  const impossible = sequence.steps.find((step) => !possible.includes(step));
  if (impossible !== undefined)
    throw new Error(`"${formatStep(impossible)}" is not possible after the steps before it`);
  return sequence;
}
