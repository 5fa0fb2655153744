import { main } from '../../support/quorate.ts';
import { releasedMain } from '../../support/released.ts';
import { requires } from '../../support/required-tools.ts';
import { search, setting } from '../trials.ts';
import { loadBuild } from './administrator.ts';
import { accessChanges } from './run.ts';

// The random search for faults of access. ../README.md lists its variables.

requires('etcd', 'etcdctl').test('access lasts exactly as long as it was given', async (t) => {
  const commit = setting('BUILD');
  const bin = commit === undefined ? main : await releasedMain(commit === 'released' ? undefined : commit);
  await search(t, accessChanges(await loadBuild(bin)));
});
