// Needs its own process: a sequence moves the process's clock.
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { expectToPass } from '../trials.ts';
import { loadBuild } from './administrator.ts';
import { otherSequences } from './found.ts';
import { accessChanges } from './run.ts';

const { serial } = requires('etcd', 'etcdctl');

for (const [title, text] of Object.entries(otherSequences))
  serial(title, async (t) => {
    const subject = accessChanges(await loadBuild(main));
    await expectToPass(t, subject, subject.parse(text));
  });
