// Prepares a running cluster for installers with the next minor version of etcd.

import { withRootClient } from '../../members/client/client.ts';
import { stepTexts } from '../../members/rollout/describe.ts';
import { preparations } from '../../members/rollout/preparation.ts';
import type { MinorChange } from '../../members/runtime/driver.ts';
import { readStage } from '../../members/runtime/stage.ts';
import { checkStarts, requireStartable } from '../../members/runtime/start-preflight.ts';
import type { Workspace } from '../../members/workspace.ts';
import { quorumSize } from '../../plan/plan.ts';
import { formatNames } from '../../util/format.ts';
import { observeLiveMembers } from '../member-state/live.ts';

/**
 * Takes the steps of an upgrade that need only the members' client ports. They stay valid while the members keep their
 * version. The installers check the rest, and refuse to upgrade a member that was not prepared.
 * @returns The upgrade, with the members that were prepared for it. Undefined if none was.
 */
export async function prepareForInstallers(
  workspace: Workspace,
  version: string | undefined,
): Promise<MinorChange | undefined> {
  const { plan, dirState, report } = workspace;
  if (plan.cluster.engine !== 'etcd' || version === undefined || (await readStage(workspace)) !== 'started')
    return undefined;
  const serving = (await observeLiveMembers(workspace)).serving.map(({ member }) => member);
  if (serving.length < quorumSize(plan.members.length)) return undefined;
  const program = { name: `etcd ${version}`, runs: true, version };
  const starts = serving.map((member) => ({ member, program, unmountedDisk: undefined }));
  const verdict = await checkStarts(workspace, starts, serving, 'upgrades');
  const { change } = verdict;
  if (change === undefined || change.preparations.includes('enable-downgrade')) return undefined;
  requireStartable(workspace, verdict);
  const members = serving.filter(({ name }) => change.members.includes(name));
  await withRootClient({ ...plan, members: serving }, dirState, async (client) => {
    for (const kind of change.preparations) {
      // Without SSH, the members' data can't be read from here.
      if (kind === 'check-v2-store') continue;
      report.progress(`${stepTexts[kind][1]} ${formatNames(change.members)}`);
      await preparations[kind]({ workspace, client, members, version });
    }
  });
  report.done(`prepared ${formatNames(change.members)} for etcd ${version}`);
  return change;
}
