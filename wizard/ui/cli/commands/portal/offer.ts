// Offers to set up and start a portal, for commands that need one.

import { isPortalRunning } from '../../../../access/records/synchronize.ts';
import type { DirState } from '../../../../dir/dir-state.ts';
import { probePort } from '../../../../members/runtime/ports.ts';
import { runtimeFor } from '../../../../members/runtime/runtimes.ts';
import { resolveHost } from '../../../../members/runtime/ssh/survey.ts';
import { isOwnHost } from '../../../../members/runtime/ssh/this-machine.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { startPortal } from '../../../../operations/portal/start.ts';
import type { Plan, PortalSettings } from '../../../../plan/plan.ts';
import { portalUrl } from '../../../../plan/plan.ts';
import { canRunPortal } from '../../../../plan/portal-check.ts';
import { defaultPortal } from '../../../../plan/values.ts';
import { awaitsTakeover, ownPortalHost, type PortalPlacement } from '../../../../portal/placement.ts';
import type { Context } from '../../command.ts';

const portsTried = 20;

/**
 * Chooses where a cluster's first portal runs: on a member's host if possible, which gives an empty result, or else on
 * a free port of this machine.
 */
export async function placeNewPortal(plan: Plan, dirState: DirState): Promise<PortalPlacement> {
  if (canRunPortal(plan.cluster) && !(await awaitsTakeover(plan, dirState))) return {};
  const host = plan.cluster.run === 'local' ? undefined : ownPortalHost(plan);
  for (let port: number = defaultPortal.port; port < defaultPortal.port + portsTried; port += 1)
    if ((await probePort('0.0.0.0', port)) === undefined) return { host, port };
  return { host };
}

/** Offers to start the portal, unless it is running or belongs on a machine that Quorate does not manage. */
export async function offerToStartPortal(context: Context, plan: Plan, portal: PortalSettings): Promise<void> {
  const { member, host } = portal;
  if (await isPortalRunning(plan, context)) return;
  if (
    !(member === undefined
      ? (await resolveHost(host)).some(isOwnHost)
      : (await runtimeFor(plan).driver.manager(context.dirState)) === 'ssh')
  )
    return;
  const action = member === undefined ? 'Start it on this machine' : `Install it on ${member}`;
  if (await context.confirm(`Invitations need the portal, a web page at ${portalUrl(portal)}. ${action}?`))
    await startPortal(openWorkspace(context, plan), portal);
}
