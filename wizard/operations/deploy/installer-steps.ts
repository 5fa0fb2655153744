// Supplies the hints about what to do before and after running an installer.

import { minorOf, preparationReminders } from '../../engine/etcd-upgrades.js';
import { command } from '../../errors/hints.js';
import { type Member, plannedEtcdPath, plannedEtcdVersion } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { hasRun } from '../member-state/has-run.js';
import { observeLiveMembers } from '../member-state/live.js';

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

/** Warns of the steps that have to precede installers with the next minor version of etcd. */
export async function remindOfPreparations(workspace: Workspace, to: string): Promise<void> {
  if (workspace.plan.cluster.engine !== 'etcd' || !(await hasRun(workspace))) return;
  const running = (await observeLiveMembers(workspace)).serving.map(({ status }) => status.version);
  if (running.some((version) => minorOf(version) === minorOf(to))) return;
  for (const from of running)
    for (const reminder of preparationReminders({ from, to, running })) workspace.report.warnOnce(reminder);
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
