// `quorate down MEMBER…`: stops some of the members on this machine, while the others keep serving.

import { withLock } from '../../dir/lock.ts';
import { forgetRestart } from '../../dir/pid-files.ts';
import type { ObservedState } from '../../members/rollout/model.ts';
import { observeCluster } from '../../members/rollout/observe.ts';
import { canStop, hasQuorum } from '../../members/rollout/quorum.ts';
import { stopMembers } from '../../members/runtime/local/member-process.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { formatNames } from '../../util/format.ts';
import { describeQuorumNeed } from '../members/restart.ts';

/**
 * Returns which members serve. If no majority responds, every running member is assumed to serve, because it may only
 * be busy or in an election.
 */
async function observeServing(workspace: Workspace): Promise<ObservedState> {
  const { plan } = workspace;
  const { members: observed } = await observeCluster(workspace, plan.members, []);
  if (hasQuorum(observed)) return observed;
  const stopped = await stoppedMembers(workspace);
  return observed.map((each) => ({ ...each, isServing: !stopped.includes(each.name) }));
}

async function requireQuorumWithout(workspace: Workspace, names: readonly string[]): Promise<void> {
  const observed = await observeServing(workspace);
  if (canStop(observed, names)) return;
  const serving = observed.flatMap(({ name, isServing }) => (isServing && names.includes(name) ? name : []));
  const needed = serving.length === 1 ? formatNames(serving) : `some of ${formatNames(serving)}`;
  throw new WizardError('unhealthy', describeQuorumNeed(needed, observed), {
    hint: [{ text: 'to interrupt its clients on purpose', command: ['down', ...names, '--force'] }],
  });
}

/**
 * Stops these local members. Naming all of them stops the cluster on purpose, so that needs no `force`.
 * @returns The names of those that were running.
 * @throws {@link WizardError} `unhealthy` if the other members would lose their quorum, unless `force` is set.
 */
export async function stopNamedMembers(
  workspace: Workspace,
  members: readonly Member[],
  force: boolean,
): Promise<readonly string[]> {
  const { plan, dir } = workspace;
  const names = members.map(({ name }) => name);
  if (members.length === plan.members.length) await forgetRestart(dir);
  if (force || members.length === plan.members.length) return stopMembers(dir, names);
  // Without the lock, two commands could each count on the member that the other one stops.
  return withLock(dir, workspace, async () => {
    await requireQuorumWithout(workspace, names);
    return stopMembers(dir, names);
  });
}
