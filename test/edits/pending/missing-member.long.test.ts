import { bothEngines } from '../../support/engines.ts';
import { requires } from '../../support/required-tools.ts';
import { checkMissingMembers } from './missing-member.ts';

const { serial: test } = requires('etcd', 'etcdctl');

for (const engine of bothEngines)
  test(`${engine}: a revocation reaches or names a member that the plan lacks`, (t) =>
    checkMissingMembers(t, 'local', engine));
