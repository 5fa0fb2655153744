import test from 'ava';
import { checkProperty, fc } from '../../support/fast-check.ts';
import { AdoptedArbitrary } from './generator.ts';
import { formatSequence, operationNames, parseSequence, type Sequence } from './sequence.ts';
import { possibleSetups, type Setup, wordsOf } from './setup.ts';
import { longSequences, quickSequences } from './written.ts';

const random = new AdoptedArbitrary({ length: 12 });
const sample = (): Promise<Sequence[]> => fc.sample(random, { seed: 1, numRuns: 200 });
const written = [...quickSequences, ...longSequences].map(({ text }) => parseSequence(text));

const namesIn = ({ steps }: Sequence): string[] => steps.map(({ name }) => name);

function pairsIn(setup: Setup): string[] {
  const words = wordsOf(setup);
  return words.flatMap((first, at) => words.slice(at + 1).map((second) => `${first} ${second}`));
}

const allPairs = [...new Set(possibleSetups.flatMap(pairsIn))];

test('the only pairs of choices that are not possible are those with which the application could not sign in', (t) => {
  const impossible = [
    'certificates=trusted auth=certificate',
    'certificates=ignored auth=certificate',
    'auth=off identity=host',
    'auth=certificate identity=host',
    'ca=separate identity=member',
    'identity=host client=http',
  ];
  // Four choices with three values, and three with two.
  t.is(allPairs.length, 6 * 3 * 3 + 12 * 3 * 2 + 3 * 2 * 2 - impossible.length);
  for (const pair of impossible) t.false(allPairs.includes(pair), pair);
});

for (const [kind, sequences] of Object.entries({ written: async () => written, random: sample })) {
  test(`${kind} sequences have every possible pair of choices`, async (t) => {
    const covered = new Set((await sequences()).flatMap(({ setup }) => pairsIn(setup)));
    t.deepEqual(
      allPairs.filter((pair) => !covered.has(pair)),
      [],
    );
  });

  test(`${kind} sequences contain every operation`, async (t) => {
    t.deepEqual([...new Set((await sequences()).flatMap(namesIn))].toSorted(), operationNames.toSorted());
  });
}

test('a generated sequence can be replayed from its text', async (t) => {
  for (const sequence of await sample()) t.deepEqual(parseSequence(formatSequence(sequence)), sequence);
});

test('a failing sequence on an adopted cluster shrinks to the steps that matter', async (t) => {
  const hasNoBug = (sequence: Sequence): boolean => !/remove.*grant/.test(namesIn(sequence).join(' '));
  const { counterexample } = await checkProperty(fc.property(random, hasNoBug), { seed: 1 });
  t.deepEqual(counterexample?.map(namesIn), [['adopt', 'remove', 'grant']]);
});

test('a sequence with an impossible cluster or step is refused', (t) => {
  t.throws(() => parseSequence('adopted 1 certificates=ignored auth=certificate: adopt'), {
    message: /not a possible/,
  });
  t.throws(() => parseSequence('adopted 1 auth=token: adopt'), { message: /not a possible cluster/ });
  t.throws(() => parseSequence('adopted 1: adopt; down 0'), { message: /"down 0" is not possible/ });
});
