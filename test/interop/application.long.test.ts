// Needs the whole machine: the application gives each call one second.
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { main } from '../support/quorate.ts';
import { releasedMain } from '../support/released.ts';
import { asRoot, requires } from '../support/required-tools.ts';
import { sized } from '../support/size.ts';
import type { ApplicationReport } from './application.ts';
import { leaderOutage, type Outage, rollingRestarts } from './faults.ts';
import { renewThroughGateway } from './gateway-renewals.ts';
import { LocalCluster } from './local-cluster.ts';

async function startCluster(t: ExecutionContext, engine: EngineName, program = main): Promise<LocalCluster> {
  const cluster = await LocalCluster.start(engine, 3, program);
  t.teardown(() => cluster.stop());
  return cluster;
}

const intact = { lostEvents: 0, repeatedEvents: 0, expiredLeases: 0, lockOverlaps: 0 } as const;

function checkUnnoticed(t: ExecutionContext, { writes, ...noticed }: ApplicationReport): void {
  t.log(`${writes} writes`);
  t.deepEqual(noticed, { ...intact, failures: {}, failedRenewals: {}, backwards: 0, appliedTwice: 0 });
}

const rolls = Array<string>(sized(2, 10)).fill(main);

requires('go-with-etcd').serial('rolling restarts fail no write or renewal, and lose no event or lease', async (t) => {
  const cluster = await startCluster(t, 'included');
  const { renewed, failures } = await renewThroughGateway(cluster, async () => {
    checkUnnoticed(t, await rollingRestarts(cluster, rolls));
  });
  t.log(`${renewed} renewals through the gateway`);
  t.true(renewed > 0);
  t.deepEqual(failures, []);
});

requires('go-with-etcd', 'etcd').serial('on etcd, rolling restarts lose no event and expire no lease', async (t) => {
  const report = await rollingRestarts(await startCluster(t, 'etcd'), rolls);
  t.log(report);
  t.like(report, intact);
});

requires('go-with-etcd').serial(
  'an upgrade from the last release and a downgrade lose no event and expire no lease',
  async (t) => {
    const previous = await releasedMain();
    const cluster = await startCluster(t, 'included', previous);
    const upgrade = await rollingRestarts(cluster, [main]);
    t.log(upgrade);
    t.like(upgrade, intact);
    checkUnnoticed(t, await rollingRestarts(cluster, [previous]));
  },
);

async function countRunsWithStepBack(t: ExecutionContext, engine: EngineName, outage: Outage): Promise<number> {
  const cluster = await startCluster(t, engine);
  let count = 0;
  for (let run = 0; run < sized(10, 30); run++) {
    const report = await leaderOutage(cluster, outage, run);
    t.like(report, { lostEvents: 0, repeatedEvents: 0 }, engine);
    t.notDeepEqual(report.failures, {}, `${engine}: no call has timed out, so the run proves nothing`);
    if (report.backwards > 0) count += 1;
  }
  return count;
}

for (const [outage, tools] of [
  ['frozen', requires('go-with-etcd', 'etcd')],
  ['cut off', asRoot('go-with-etcd', 'etcd', 'nft', 'ss')],
] as const) {
  tools.serial(`with a leader that is ${outage}, a counter goes backwards no more often than on etcd`, async (t) => {
    const included = await countRunsWithStepBack(t, 'included', outage);
    const etcd = await countRunsWithStepBack(t, 'etcd', outage);
    t.log({ included, etcd });
    t.true(included <= etcd);
  });
}
