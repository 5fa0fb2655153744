import { requires } from '../support/required-tools.ts';
import { currentBuilds, ownClusters } from './search.ts';
import { search, setting } from './trials.ts';

// The random search. README.md beside this file lists its variables.

requires('etcd', 'etcdctl', 'curl').test('the invariants hold after every step of random sequences', async (t) => {
  const current = await currentBuilds();
  const builds = setting('BUILD') === 'released' ? { ...current, underTest: current.released } : current;
  await search(t, ownClusters(setting('SITE') === 'servers' ? 'servers' : 'local', builds));
});
