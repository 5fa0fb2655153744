import { plannedEtcdPath } from '../../../plan/plan.ts';
import { hasResponded, surveyMembers } from '../../client/survey.ts';
import { minorOf } from '../../engine/etcd-upgrades.ts';
import { compareVersions } from '../../engine/version-comparison.ts';
import type { RolloutRequest } from '../driver.ts';
import { gatherVersions } from '../member-versions.ts';
import type { HostContext } from './host.ts';
import type { HostWithFacts } from './preflight.ts';

/**
 * Returns the version of etcd that an interrupted `deploy --etcd` has installed on only some hosts. The plan does not
 * have that version, so the other hosts get a copy of it.
 */
export async function findUnfinishedRelease(
  context: HostContext,
  { scopes, release, restore, followsOlderEtcd }: RolloutRequest,
  hosts: readonly HostWithFacts[],
): Promise<string | undefined> {
  const { plan, layout } = context;
  if (plan.cluster.engine !== 'etcd' || layout.script !== 'systemd' || plannedEtcdPath(plan) !== undefined)
    return undefined;
  if (!scopes.has('version') || restore === true || release?.etcd !== undefined) return undefined;
  const installed = hosts.flatMap(({ host, facts }) =>
    facts.installation?.state === 'installed' && facts.release?.version
      ? { ...facts.release, member: host.member }
      : [],
  );
  const minors = installed.map(({ version }) => minorOf(version) ?? 0);
  if (new Set(minors).size < 2) return undefined;
  const members = installed.map(({ member }) => member);
  const responding = (await surveyMembers(context, members)).filter(hasResponded);
  const versions = new Map(installed.map(({ member, version }) => [member.name, { installed: version }]));
  const { target } = compareVersions(await gatherVersions(context, responding, versions));
  if (target === undefined || responding.length === 0) return undefined;
  if (minorOf(target) !== Math.max(...minors) && followsOlderEtcd !== true) return undefined;
  // A host's own package is updated by its package manager.
  const isRelease = installed.some(({ id, version }) => version === target && id.startsWith(`/opt/${layout.service}/`));
  return isRelease ? target : undefined;
}
