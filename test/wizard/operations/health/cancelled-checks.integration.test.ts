import test from 'ava';
import { testKit } from '../../../../wizard/access/try-kit.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { previewPlanEdit } from '../../../../wizard/dir/plan-draft.ts';
import { withRootClient } from '../../../../wizard/members/client/client.ts';
import { requestHealth, tlsHandshake } from '../../../../wizard/members/client/handshake.ts';
import { checkQuorumWithout, findLeader } from '../../../../wizard/members/client/membership.ts';
import { chooseBackup } from '../../../../wizard/operations/recovery/backup.ts';
import { asCancelled } from '../../../../wizard/util/errors/errors.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { testWorkspace } from '../../../support/workspace.ts';

test('a check that is cancelled reports no problem of the cluster, a kit or a backup', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'included', count: 3 });
  const [dir, backup] = [cluster.dir, cluster.at('backup.db')];
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['snapshot', 'save', backup])).code, 0);
  const plan = await previewPlanEdit({ dir, dirState: onDisk(dir) }, (text) => text);
  const signal = AbortSignal.abort();
  const workspace = testWorkspace(dir, plan, { signal });

  await withRootClient(plan, onDisk(dir), async (client) => {
    const members = await client.memberList();
    const endpoints = plan.members.map(({ host, clientPort }) => ({ host, port: clientPort }));
    const checks: Record<string, () => Promise<unknown>> = {
      quorum: () =>
        Promise.all(members.map((each) => checkQuorumWithout(client, members, each, { signal, startCommand: 'up' }))),
      leader: () => findLeader(client, signal),
      handshake: () => Promise.all(endpoints.map((endpoint) => tlsHandshake({ endpoint, signal }))),
      health: () => Promise.all(endpoints.map((endpoint) => requestHealth({ endpoint, signal }))),
      kit: () => testKit(client, 'root', signal),
      backup: () => chooseBackup(workspace, backup, undefined),
    };
    const outcomes: Record<string, unknown> = {};
    for (const [name, check] of Object.entries(checks))
      outcomes[name] = await check().then(
        () => 'returned a result',
        (error: unknown) => (asCancelled(error) as { code?: string }).code,
      );
    t.deepEqual(outcomes, Object.fromEntries(Object.keys(checks).map((name) => [name, 'cancelled'])));
  });
});
