import test from 'ava';
import { checkProperty, fc } from '../support/fast-check.ts';
import { SequenceArbitrary } from './generator.ts';
import { hintOf, kitsToRenew, kitsToSend } from './instructions.ts';
import { formatSequence, operationsOn, parseSequence, type Sequence } from './sequence.ts';
import { writtenSequences } from './written.ts';

const sequences = new SequenceArbitrary({ engine: 'etcd', site: 'servers', length: 12, upgrades: true });
const namesIn = ({ steps }: Sequence): string[] => steps.map(({ name }) => name);

test('a generated sequence has all its steps, and can be replayed from its text', async (t) => {
  for (const sequence of await fc.sample(sequences, { seed: 1, numRuns: 200 })) {
    t.is(sequence.steps.length, 12);
    t.deepEqual(parseSequence(formatSequence(sequence)), sequence);
  }
});

for (const site of ['local', 'servers'] as const)
  test(`random sequences contain every operation: ${site}`, async (t) => {
    const arbitrary = new SequenceArbitrary({ engine: 'etcd', site, length: 12, upgrades: true });
    const generated = new Set((await fc.sample(arbitrary, { seed: 1, numRuns: 300 })).flatMap(namesIn));
    t.deepEqual([...generated].toSorted(), operationsOn(site).toSorted());
  });

test('the written sequences contain every local operation on three members', (t) => {
  const written = [...writtenSequences.included, ...writtenSequences.etcd].map(({ text }) => parseSequence(text));
  const covered = new Set(written.filter(({ setup }) => setup.members === 3).flatMap(namesIn));
  t.deepEqual([...covered].toSorted(), operationsOn('local').toSorted());
});

test('the written sequences for servers have only steps that are possible there', (t) => {
  for (const { text } of writtenSequences.servers)
    for (const { name } of parseSequence(text).steps) t.true(operationsOn('servers').includes(name), name);
});

test('a failing sequence shrinks to the steps that matter', async (t) => {
  const hasNoBug = (sequence: Sequence): boolean => !/restore.*save/.test(namesIn(sequence).join(' '));
  // On the last release, these steps would need an upgrade before them.
  const arbitrary = new SequenceArbitrary({ engine: 'etcd', site: 'servers', length: 12, upgrades: false });
  const { counterexample } = await checkProperty(fc.property(arbitrary, hasNoBug), { seed: 1 });
  t.deepEqual(counterexample?.map(namesIn), [['restore', 'save']]);
});

test('a sequence with an unknown or impossible step is refused', (t) => {
  t.throws(() => parseSequence('etcd 3: explode'), { message: /unknown step "explode"/ });
  t.throws(() => parseSequence('etcd 3: finish'), { message: /"finish" is not possible/ });
});

test('commands and names are read from sentences', (t) => {
  const { command } = hintOf(
    'error: x\nhint: start it with quorate member replace m2 --dir /srv/quorate, then go on\n',
  );
  t.deepEqual(command, ['member', 'replace', 'm2', '--dir', '/srv/quorate']);
  t.deepEqual(kitsToSend('send the new client kits in users/ to: root, ann\nthen'), ['root', 'ann']);
  t.deepEqual(kitsToRenew('invited users have to renew their kits (quorate user renew FOLDER): bob\n'), ['bob']);
});
