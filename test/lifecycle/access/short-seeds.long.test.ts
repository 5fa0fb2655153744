// Short random sequences for `npm run mutate`, which runs only the tests that reach a mutant. Killed commands are left
// out, because no mutant is active in a child process. `LIFECYCLE_FOCUS=restore,down` selects some of them.
import type { ExecutionContext } from 'ava';
import { fc } from '../../support/fast-check.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { setting } from '../trials.ts';
import { loadBuild } from './administrator.ts';
import { accessChanges } from './run.ts';
import type { Sequence } from './sequence.ts';

const { serial } = requires('etcd', 'etcdctl');

/** Every third step has the operation. Even seeds use etcd. */
const seeds = [
  [5, 'grant'],
  [1, 'apply'],
  [3, 'restore'],
  [5, 'down'],
  [4, 'revoke'],
  [8, 'role-revoke'],
  [6, 'add'],
  [10, 'wait'],
] as const;

/** These catch mutants that the seeds miss. */
const written = [
  ['etcd 1 watches: revoke bob blue+trail unconfirmed', 'revoke'],
  ['included 1: down; role-revoke trail write:b; restore', 'down'],
] as const;

const subject = accessChanges(await loadBuild(main));
const isSelected = ([, focus]: readonly [unknown, string]): boolean =>
  setting('FOCUS')?.split(',').includes(focus) ?? true;

async function check(t: ExecutionContext, sequence: Sequence): Promise<void> {
  const { failure } = await subject.run(sequence);
  t.is(failure?.message, undefined, `${failure?.transcript}\n${subject.replayCommand(subject.format(sequence))}`);
}

for (const [text] of written.filter(isSelected)) serial(text, (t) => check(t, subject.parse(text)));

for (const [seed, focus] of seeds.filter(isSelected))
  serial(`access lasts exactly as long as it was given: seed ${seed}, with ${focus}`, async (t) => {
    const arbitrary = subject.arbitrary(seed, { length: 8, focus, without: ['members', 'silent', 'kill', 'portal'] });
    for (const sequence of await fc.sample(arbitrary, { seed, numRuns: 1 })) await check(t, sequence);
  });
