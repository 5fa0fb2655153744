// A starting member of etcd 3.6 can hang until the next write.

import { rm } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import { stopMember } from '../../../../wizard/members/runtime/local/member-process.ts';
import { withMember } from '../../../../wizard/plan/edit-text.ts';
import { roundsOnIdleCluster, startAgedCluster, writePastSnapshot } from '../../../support/aged-cluster.ts';
import { testEngine } from '../../../support/engines.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { succeed } from '../../../support/filled-clusters.ts';
import { freePort } from '../../../support/ports.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';

const engine = testEngine('etcd');
const { serial } = requires('etcd', 'etcdctl');

/** Each test leaves it with the voters m1, m2 and m3. */
const clusterOf = shared(async (t) => {
  const cluster = await startAgedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  await etcdctlFor(asUser(cluster, 'app'))('put', '/app/a', 'kept');
  return cluster;
});

async function idleCluster(t: ExecutionContext) {
  const cluster = await clusterOf(t);
  return {
    cluster,
    run: (...words: string[]) => succeed(t, cluster.run(words)),
    async loseMember(name: string): Promise<void> {
      await stopMember(cluster.dir, name);
      await rm(cluster.at(`data/${name}`), { recursive: true });
    },
    /** A learner rejects this read. */
    async expectVoter(port = cluster.members.at(-1)?.clientPort): Promise<void> {
      t.is(await etcdctlFor(asUser(cluster, 'app', port))('get', '/app/a'), '/app/a\nkept\n');
    },
  };
}

serial(`a member that has missed many writes returns to an idle cluster: ${engine}`, async (t) => {
  const { cluster, run, expectVoter } = await idleCluster(t);
  await stopMember(cluster.dir, 'm3');
  await writePastSnapshot(t, cluster);
  t.regex(await run('up', '-d'), /is healthy/);
  await expectVoter();
});

for (const [row, route] of ['member add', 'apply'].entries())
  serial(`${route} adds members to an idle cluster: ${engine}`, async (t) => {
    const { cluster, run, expectVoter } = await idleCluster(t);
    for (const round of await roundsOnIdleCluster(5)) {
      const name = `new${row}${round}`;
      const [clientPort, peerPort] = [await freePort(), await freePort()];
      if (route === 'apply') {
        cluster.writePlan((text) => withMember(text, { name, host: '127.0.0.1', clientPort, peerPort }));
        await run('apply', '--live', '--yes');
      } else await run('member', 'add', name, `127.0.0.1:${clientPort},${peerPort}`, '--yes');
      await expectVoter(clientPort);
      await run('member', 'remove', name, '--yes');
    }
  });

for (const route of ['member replace m3', 'recover'])
  serial(`${route} replaces a lost member of an idle cluster: ${engine}`, async (t) => {
    const { run, loseMember, expectVoter } = await idleCluster(t);
    for (const _ of await roundsOnIdleCluster(5)) {
      await loseMember('m3');
      await run(...route.split(' '), '--yes');
      await expectVoter();
    }
  });

serial(`an idle cluster recovers from a lost majority: ${engine}`, async (t) => {
  const { cluster, run, loseMember, expectVoter } = await idleCluster(t);
  for (const _ of await roundsOnIdleCluster(5)) {
    await loseMember('m2');
    await loseMember('m3');
    await run('recover', '--yes');
    for (const { clientPort } of cluster.members) await expectVoter(clientPort);
  }
});
