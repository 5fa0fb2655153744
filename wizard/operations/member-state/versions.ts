import type { RespondingMember } from '../../members/client/survey.ts';
import { compareVersions, type VersionComparison } from '../../members/engine/version-comparison.ts';
import { gatherVersions, type InstalledVersions } from '../../members/runtime/member-versions.ts';
import { canStartMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';

/** A report does not wait longer for logins, because a firewall may drop them. */
const loginTimeoutMs = 5_000;

/** Hosts whose members do not respond are left out, because each may cost a timeout. */
async function readInstalled(
  workspace: Workspace,
  responding: readonly RespondingMember[],
): Promise<InstalledVersions | undefined> {
  const { plan, dirState, runtime } = workspace;
  const { driver } = runtime;
  if (!canStartMembers(driver)) return undefined;
  const manager = await driver.manager(dirState);
  if (plan.cluster.engine !== 'etcd' || (manager !== 'local' && manager !== 'ssh')) return undefined;
  const late = AbortSignal.timeout(loginTimeoutMs);
  const session = { ...workspace, signal: AbortSignal.any([workspace.signal, late]) };
  const members = plan.members.filter(({ name }) => responding.some(({ member }) => member.name === name));
  return driver.readInstalledVersions(session, members).catch((error: unknown) => {
    if (!late.aborted) throw error;
    return undefined;
  });
}

/** Compares the members' versions of etcd as they are now. */
export async function compareMemberVersions(
  workspace: Workspace,
  responding: readonly RespondingMember[],
  allowsDowngrade = false,
): Promise<VersionComparison> {
  const installed = await readInstalled(workspace, responding);
  return compareVersions(await gatherVersions(workspace, responding, installed), allowsDowngrade);
}
