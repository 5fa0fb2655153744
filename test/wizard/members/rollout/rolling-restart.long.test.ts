import test from 'ava';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { previewPlanEdit } from '../../../../wizard/dir/plan-draft.ts';
import { RolloutExecutor } from '../../../../wizard/members/rollout/executor.ts';
import { observeCluster } from '../../../../wizard/members/rollout/observe.ts';
import { LocalDriver } from '../../../../wizard/members/runtime/local/driver.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { testWorkspace } from '../../../support/workspace.ts';

test('a restart is refused if the leader has failed since it was planned, and the error names the leader', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'included', count: 3 });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const { dir } = cluster;
  const plan = await previewPlanEdit({ dir, dirState: onDisk(dir) }, (text) => text);
  const workspace = testWorkspace(dir, plan);
  const { members: observed } = await observeCluster(workspace, plan.members, []);
  const driver = new LocalDriver(workspace, plan, { members: plan.members, scopes: new Set(['settings']) });
  const executor = new RolloutExecutor(workspace, driver, await driver.inspect(), observed);

  const [leader, next] = [true, false].map(
    (leads) => observed.find(({ isLeader }) => isLeader === leads)?.name ?? '',
  ) as [string, string];
  const pid = cluster.pid(next);
  await cluster.kill(leader);
  const restart = () =>
    executor.run({ phases: [[{ kind: 'restart', member: next, scope: 'settings' }]], deferred: [] });
  await t.throwsAsync(restart, {
    message: `${next} was not restarted: without ${leader}, the cluster would lose its quorum`,
  });
  t.is(cluster.pid(next), pid);

  // As the hint says.
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await restart();
  t.not(cluster.pid(next), pid);
});
