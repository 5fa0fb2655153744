// Finds the restarts that a rollout needs for etcd's versions, beyond those for a new release.

import type { RespondingMember } from '../client/survey.ts';
import { compareVersions, type VersionComparison } from '../engine/version-comparison.ts';
import type { MemberFacts, RolloutRequest, RolloutStep } from '../runtime/driver.ts';
import { gatherVersions } from '../runtime/member-versions.ts';
import { canStartMembers } from '../runtime/runtime.ts';
import type { Workspace } from '../workspace.ts';

/** Compares the versions that the members have after the rollout's uploads. Undefined if it may change no version. */
export async function compareRolloutVersions(
  workspace: Workspace,
  { scopes, followsOlderEtcd }: RolloutRequest,
  facts: readonly MemberFacts[],
  serving: readonly RespondingMember[],
): Promise<VersionComparison | undefined> {
  const { plan, runtime } = workspace;
  if (plan.cluster.engine !== 'etcd' || !scopes.has('version') || serving.length === 0) return undefined;
  if (facts.some(({ hasRestoredData, host }) => hasRestoredData || host?.isForeign)) return undefined;
  const reached = facts.filter(({ host }) => host !== undefined);
  const members = reached.map(({ member }) => member);
  const present = canStartMembers(runtime.driver)
    ? await runtime.driver.readInstalledVersions(workspace, members)
    : undefined;
  const next = reached.map(({ member: { name }, host, wantedRelease }) => {
    const { installed, stored } = present?.get(name) ?? {};
    // `host.release` follows the plan's `etcdPath`, which the installed unit may not have yet.
    const planned = wantedRelease?.version || (installed && host?.release?.version) || installed;
    return [name, { installed: planned, stored, isPlanned: planned !== installed }] as const;
  });
  return compareVersions(await gatherVersions(workspace, serving, new Map(next)), followsOlderEtcd);
}

/** The last phase of a rollout in a cluster whose downgrade was abandoned. Pure. */
export const cancellationPhases = ({ plan }: Workspace, comparison: VersionComparison | undefined): RolloutStep[][] =>
  comparison?.cancelsDowngrade
    ? [plan.members.map(({ name }) => ({ kind: 'cancel-downgrade', member: name, scope: 'version' }))]
    : [];
