// What the wizard and the portal do on hosts, outside of a rollout.

import { withSay } from '../../dir/session.js';
import type { ReleaseOptions } from '../../packaging/release.js';
import type { Member } from '../../plan/plan.js';
import { Host } from '../../runtime/hosts/host.js';
import { preflightNewCluster } from '../../runtime/hosts/new-cluster.js';
import { connectAllOrThrow } from '../../runtime/ssh/connect.js';
import type { Workspace } from '../../workspace.js';

/** DIR need not exist. @throws WizardError `host-failed`, `host-unfit` */
export const checkNewHosts = (workspace: Workspace, release: ReleaseOptions): Promise<void> =>
  preflightNewCluster(
    { ...workspace, report: withSay(workspace.report, () => {}), layout: workspace.runtime.layout.hostLayout() },
    release,
  );

/** @throws WizardError `host-failed` */
export async function startPortalUnit(workspace: Workspace, member: Member): Promise<void> {
  const host = new Host({ ...workspace, layout: workspace.runtime.layout.hostLayout() }, member);
  await connectAllOrThrow([host], workspace.signal);
  await host.run('start_portal');
  await host.run('await_portal');
}
