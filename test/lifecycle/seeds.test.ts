import { type Judge, judge } from '../judges.js';
import { onServers } from '../servers/servers.js';
import { currentBuilds, describeFailure, engineOf, runSeed } from './search.js';
import type { SiteKind } from './site.js';

function testSeed(needs: Judge, site: SiteKind, seed: number): void {
  needs.test(`the invariants hold after every step of seed ${seed}: ${engineOf(seed)}, ${site}`, async (t) => {
    t.timeout(1_800_000);
    const trial = await runSeed(seed, { site, builds: await currentBuilds(), length: 12, shrink: false });
    const { failure, stepsRun } = trial.result;
    if (failure !== undefined) t.log(failure.transcript);
    t.is(failure?.kind, undefined, describeFailure(trial, site));
    t.is(stepsRun, 13);
  });
}

for (const seed of [1, 2]) testSeed(judge('etcd', 'etcdctl', 'curl'), 'local', seed);
testSeed(onServers, 'servers', 3);
