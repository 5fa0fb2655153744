import test from 'ava';
import { checkProperty, fc } from '../../support/fast-check.ts';
import { AccessArbitrary } from './generator.ts';
import { allows, initialModel, rights } from './model.ts';
import { variants } from './operation.ts';
import { formatSequence, modelAfter, operationNames, parseSequence, type Sequence } from './sequence.ts';

const sequences = new AccessArbitrary({ engine: 'etcd', length: 25 });

test('access sequences can be replayed from their text, and contain every operation and variant', async (t) => {
  const sample = await fc.sample(sequences, { seed: 1, numRuns: 60 });
  for (const sequence of sample) t.deepEqual(parseSequence(formatSequence(sequence)), sequence);
  const words = new Set(sample.flatMap(({ steps }) => steps.flatMap(({ name, args }) => [name, ...args])));
  t.deepEqual(
    [...operationNames, ...variants].filter((word) => !words.has(word)),
    [],
  );
});

test('a failing access sequence shrinks to the steps that matter', async (t) => {
  const namesIn = ({ steps }: Sequence): string => steps.map(({ name }) => name).join(' ');
  const hasNoBug = (sequence: Sequence): boolean => !/hand-delete.*restore/.test(namesIn(sequence));
  const { counterexample } = await checkProperty(fc.property(sequences, hasNoBug), { seed: 1 });
  t.deepEqual(counterexample?.map(namesIn), ['hand-delete restore']);
});

const firstKit = { user: 'ann', kind: 'certificate', step: 0 } as const;

for (const [steps, expected] of [
  ['grant ann root 1h; grant ann root -; wait', 'read:a write:a write:b'],
  ['revoke ann write:a', 'read:a write:b'],
  ['edit-revoke ann red', 'read:a write:a write:b'],
  ['edit-rename red; revoke ann red; apply', 'write:b'],
  ['edit-right trail read:a; revoke ann red; apply', 'write:b'],
  ['hand-revoke ann red; hand-grant ann blue', 'read:b write:b'],
  ['hand-revoke ann red; apply', 'read:a write:a write:b'],
  ['remove ann; add ann root -', ''],
] as const)
  test(`the model of access: ${steps}`, (t) => {
    const model = parseSequence(`etcd 1: ${steps}`).steps.reduce(
      (before, step) => modelAfter(before, step),
      initialModel(false),
    );
    t.is(rights.filter((right) => allows(model, firstKit, right)).join(' '), expected);
  });
