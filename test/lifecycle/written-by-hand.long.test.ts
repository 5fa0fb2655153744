import { onServers } from '../servers/servers.ts';
import { hostsChangedByHand } from './by-hand/run.ts';
import { parseSequence } from './by-hand/sequence.ts';
import { expectToPass } from './trials.ts';

const sequences = {
  'work by hand on a host is named and repaired':
    'etcd 1 ssh: disable m1; delete m1 settings; repair; experiment m1; chown m1 key; delete m1 copy-unit; override m1 typo',
  'a forgotten copy is named, and the installer repairs what Quorate can not see':
    'etcd 1 files: edit quota-backend-bytes; restart m1; install m1; leave; mask m1 unit',
  'a bad unit and a late disk do no harm over SSH': 'etcd 1 ssh: bad-unit m1; late-disk m1; tune',
  'a bad unit and a late disk do no harm with installers': 'etcd 1 files: tune; bad-unit m1; late-disk m1',
  'a patched Node.js outlasts the next installer': 'included 1 files: patch; tune',
};

for (const [title, text] of Object.entries(sequences))
  onServers.serial(title, async (t) => {
    await expectToPass(t, hostsChangedByHand(t), parseSequence(text));
  });
