// Supplies the hints about what to do before and after running an installer.

import type { Workspace } from '../../members/workspace.ts';
import { type Member, plannedEtcdPath, plannedEtcdVersion } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { observeLiveMembers } from '../member-state/live.ts';

/**
 * Returns the etcd version that the cluster runs, which a new host's installer has to contain. Undefined if the plan
 * sets the version, or if installers contain no etcd.
 */
export async function etcdVersionForNewHost(workspace: Workspace): Promise<string | undefined> {
  const { plan } = workspace;
  const installsEtcd =
    plan.cluster.engine === 'etcd' && plan.cluster.run === 'systemd' && plannedEtcdPath(plan) === undefined;
  if (!installsEtcd || plannedEtcdVersion(plan) !== undefined) return undefined;
  const { serving } = await observeLiveMembers(workspace);
  return serving[0]?.status.version;
}

interface FinalStep {
  readonly why: string;
  readonly command: string;
}

export function stepAfterInstallers([first, ...others]: readonly Member[]): FinalStep | undefined {
  if (first?.joins !== true || others.length > 0) return undefined;
  return {
    why: `if ${first.name} is still a learner, then promote it`,
    command: command('member add', first.name, first.host),
  };
}
