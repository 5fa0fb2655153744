// The steps before and after an installer, for hints.

import { command } from '../../errors/hints.js';
import { type Member, plannedEtcdVersion } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { hasRun } from '../member-state/has-run.js';
import { observeLiveMembers } from '../member-state/live.js';

/** The etcd that a new host's installer has to contain; undefined if the plan decides that. */
export async function etcdVersionForNewHost(workspace: Workspace): Promise<string | undefined> {
  const { plan } = workspace;
  const installsEtcd = plan.cluster.engine === 'etcd' && plan.cluster.run === 'systemd';
  if (!installsEtcd || plannedEtcdVersion(plan) !== undefined) return undefined;
  const { serving } = await observeLiveMembers(workspace);
  return serving[0]?.status.version;
}

export async function stepAfterInstallers(
  workspace: Workspace,
  [first, ...others]: readonly Member[],
): Promise<string | undefined> {
  if (first?.joins === true && others.length === 0)
    return `if ${first.name} is still a learner, then promote it: ${command('member add', first.name, first.host)}`;
  const needsBootstrap = !workspace.engine.readsInitialAccess && !(await hasRun(workspace));
  return needsBootstrap ? `when all run: ${command('bootstrap')}` : undefined;
}
