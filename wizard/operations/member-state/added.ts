// Members that were added to the plan of a cluster that exists already.

import { recordJoinedMembers, withJoinedMembers } from '../../dir/joined-members.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import { matchMembers } from '../../members/client/member-match.ts';
import { canStartMembers } from '../../members/runtime/runtime.ts';
import { hasMemberTree } from '../../members/runtime/written.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import type { LiveMembers } from './live.ts';
import { observeLiveMembers } from './live.ts';

/**
 * Finds the members that have to join the existing cluster. If they were started like the first members, they would
 * form a second, empty cluster. A member that has run before never counts: if the cluster lacks it, it needs
 * `quorate recover`. For other members, the cluster's member list decides. While the cluster is down, DIR decides,
 * because the first members all had their files before any of them was started.
 */
export async function findAddedMembers(workspace: Workspace, live?: LiveMembers): Promise<readonly Member[]> {
  const { plan, dir, dirState, runtime } = workspace;
  const { driver } = runtime;
  // After a restore no member joins, because all members of the plan start the restored cluster together.
  if (!runtime.layout.hasMemberFiles || (await isReplacingData(dir))) return [];
  const started = await driver.startedMembers(dirState);
  if (started.length === 0 && driver.kind === 'local') return [];
  const members = await mapConcurrent(plan.members, async (member) => ({
    member,
    hasFiles: await hasMemberTree(dir, member.name),
  }));
  // A removed member has no files, and its name may be used again.
  const candidates = members.filter(({ member, hasFiles }) => !hasFiles || !started.includes(member.name));
  if (candidates.length === 0) return [];
  const { list } = live ?? (await observeLiveMembers(workspace));
  const entries = list && matchMembers(plan.members, list).entries;
  const added = await mapConcurrent(candidates, async ({ member, hasFiles }) => {
    if (entries !== undefined) return entries.get(member.name)?.learner === false ? [] : [member];
    if (started.length === 0 || started.includes(member.name)) return [];
    if (driver.kind === 'local' && (await driver.data.memberHasData(member, dir))) return [];
    return !hasFiles || member.joins === true ? [member] : [];
  });
  return added.flat();
}

/**
 * Marks added members as joining before their files are written, so that they can't form a cluster however they are
 * started. The caller must hold DIR's lock.
 * @returns The updated plan.
 */
export async function markAddedMembers(workspace: Workspace): Promise<Plan> {
  const { plan, dir, dirState, runtime } = workspace;
  const { driver } = runtime;
  const trees = await mapConcurrent(plan.members, ({ name }) => hasMemberTree(dir, name));
  const hasStarted = (await driver.startedMembers(dirState)).length > 0;
  // This shortcut saves most commands from querying the members.
  if (!hasStarted && new Set(trees).size === 1) return plan;
  const added = await findAddedMembers(workspace);
  const undecided = plan.members
    .filter(({ joins }, at) => trees[at] === false && joins !== true)
    .map(({ name }) => name);
  if (!hasStarted && added.length === 0 && undecided.length > 0 && driver.kind !== 'local')
    workspace.report.warn(
      `if the cluster is installed already, do not start ${undecided.join(', ')} from these files, which describe a new cluster; run ${command('member add NAME ADDRESS')} once this machine can reach it`,
    );
  const withoutFiles = added.filter((member) => trees[plan.members.indexOf(member)] === false);
  if (canStartMembers(driver) || driver.kind === 'files-only')
    await driver.forgetMembers(
      dirState,
      withoutFiles.map(({ name }) => name),
    );
  const unmarked = added.filter(({ joins }) => joins !== true).map(({ name }) => name);
  if (unmarked.length === 0) return plan;
  await recordJoinedMembers(dirState, unmarked);
  return withJoinedMembers(plan, dirState);
}

/** Returns the workspace without these members, to describe the cluster as it is before they join. */
export function withoutMembers(workspace: Workspace, added: readonly Member[]): Workspace {
  const { plan } = workspace;
  const members = plan.members.filter(({ name }) => !added.some((member) => member.name === name));
  return openWorkspace(workspace, { ...plan, members });
}
