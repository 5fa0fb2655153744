// Host operations that the wizard and the portal commands run outside a rollout.

import { withSay } from '../../dir/session.ts';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import { Host } from '../../members/runtime/hosts/host.ts';
import { preflightNewCluster } from '../../members/runtime/hosts/new-cluster.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import { connectAllOrThrow } from '../../members/runtime/ssh/connect.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';

/**
 * Runs the preflight checks on the hosts of a new cluster. DIR need not exist yet.
 * @throws {@link WizardError} `host-failed` if a host can't be reached, or `host-unfit` if it fails a check.
 */
export const checkNewHosts = (workspace: Workspace, release: ReleaseOptions): Promise<void> =>
  preflightNewCluster(
    { ...workspace, report: withSay(workspace.report, () => {}), layout: hostLayoutFor(workspace.plan) },
    release,
  );

/**
 * Starts the portal's systemd unit on a member's host, and waits for the portal.
 * @throws {@link WizardError} `host-failed` if the host can't be reached or the portal does not start.
 */
export async function startPortalUnit(workspace: Workspace, member: Member): Promise<void> {
  const host = new Host({ ...workspace, layout: hostLayoutFor(workspace.plan) }, member);
  await connectAllOrThrow([host], workspace.signal);
  await host.run('start_portal');
  await host.run('await_portal');
}
