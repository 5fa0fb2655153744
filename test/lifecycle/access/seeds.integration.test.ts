// Needs its own process: a sequence moves the process's clock.
import { fc } from '../../support/fast-check.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { expectToPass } from '../trials.ts';
import { loadBuild } from './administrator.ts';
import { quickSequences } from './found.ts';
import { accessChanges } from './run.ts';

const { serial } = requires('etcd', 'etcdctl');

for (const [title, text] of Object.entries(quickSequences))
  serial(title, async (t) => {
    const subject = accessChanges(await loadBuild(main));
    await expectToPass(t, subject, subject.parse(text));
  });

for (const seed of [1, 2])
  serial(`access lasts exactly as long as it was given: seed ${seed}`, async (t) => {
    const subject = accessChanges(await loadBuild(main));
    const arbitrary = subject.arbitrary(seed, { length: 25, without: ['members', 'silent'] });
    for (const sequence of await fc.sample(arbitrary, { seed, numRuns: 1 })) {
      const { failure } = await subject.run(sequence);
      t.is(failure?.message, undefined, `${failure?.transcript}\n${subject.replayCommand(subject.format(sequence))}`);
    }
  });
