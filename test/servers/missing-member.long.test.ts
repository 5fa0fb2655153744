import { checkMissingMembers } from '../edits/pending/missing-member.js';
import { bothEngines } from '../support/engines.js';
import { onServersWith } from './servers.js';

const { serial: test } = onServersWith('etcd', 'etcdctl');

for (const engine of bothEngines)
  test(`${engine}: a revocation reaches or names a host that the plan lacks`, (t) =>
    checkMissingMembers(t, 'servers', engine));
