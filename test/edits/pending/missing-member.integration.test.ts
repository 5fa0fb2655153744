import { bothEngines } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import { checkMissingMembers } from './missing-member.js';

const { serial: test } = requires('etcd', 'etcdctl');

for (const engine of bothEngines)
  test(`${engine}: a revocation reaches or names a member that the plan lacks`, (t) =>
    checkMissingMembers(t, 'local', engine));
