import { checkMissingMembers } from '../edits/pending/missing-member.ts';
import { testEngine } from '../support/engines.ts';
import { onServersWith } from './servers.ts';

const { serial: test } = onServersWith('etcd', 'etcdctl');

// Only etcd needs a restart of its hosts to end watches. edits/pending/ has both engines on this machine.
const engine = testEngine('etcd');

test(`${engine}: a revocation reaches or names a host that the plan lacks`, (t) =>
  checkMissingMembers(t, 'servers', engine));
