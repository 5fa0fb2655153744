// Gets the portal running: in the background on this machine, or beside a member.

import { isPortalRunning } from '../../../access/records/synchronize.js';
import { WizardError } from '../../../errors/errors.js';
import { startPortalUnit } from '../../../operations/deploy/hosts.js';
import { findRenewalGap, firstExpiryDay } from '../../../operations/upkeep/renewal.js';
import type { Plan, PortalSettings } from '../../../plan/plan.js';
import { portalUrl } from '../../../plan/plan.js';
import { canRunPortal } from '../../../plan/portal-check.js';
import { defaultPortal } from '../../../plan/values.js';
import { startBackgroundPortal, waitForPortal } from '../../../portal/background.js';
import type { PortalPlacement } from '../../../portal/invite.js';
import { rolloutLines } from '../../../rollout/describe.js';
import { probePort } from '../../../runtime/ports.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { resolveHost } from '../../../runtime/ssh/survey.js';
import { isOwnHost } from '../../../runtime/ssh/this-machine.js';
import { withLock } from '../../../workspace/lock.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import { detectHostAddress } from '../../questions/observation.js';
import type { Context } from '../command.js';

const portsTried = 20;

/** Where a first portal can be started: beside a member, or else on a free port of this machine. */
export async function placeNewPortal({ cluster }: Plan): Promise<PortalPlacement> {
  if (canRunPortal(cluster)) return {};
  const host = cluster.run === 'local' ? undefined : (detectHostAddress() ?? 'localhost');
  for (let port: number = defaultPortal.port; port < defaultPortal.port + portsTried; port += 1)
    if ((await probePort('0.0.0.0', port)) === undefined) return { host, port };
  return { host };
}

/** Starts the installed portal's unit, which may have been stopped or have failed. @throws WizardError `host-failed`, `not-running` */
export async function startPortalOnHost(context: Context, plan: Plan): Promise<void> {
  const member = plan.members.find(({ name }) => name === plan.portal?.member);
  if (member === undefined || plan.portal === undefined || (await isPortalRunning(plan, context))) return;
  const layout = runtimeFor(plan).layout.hostLayout();
  await startPortalUnit(openWorkspace(context, plan), member);
  context.progress('waiting for the portal');
  if (await waitForPortal(plan, context)) return context.say(`started the portal on ${member.name}`);
  throw new WizardError('not-running', `the portal on ${member.name} does not respond at ${portalUrl(plan.portal)}`, {
    hint: `open port ${plan.portal.port} in its firewall or security group; its log on that host: journalctl --unit=${layout.prefix}-portal`,
  });
}

/** Asks again if the deployment would do more than upload files. */
async function deployPortal(context: Context, plan: Plan): Promise<void> {
  const { deploy } = await import('../../../operations/deploy/deploy.js');
  const { error } = await deploy(openWorkspace(context, plan), {
    members: plan.members.filter(({ name }) => name === plan.portal?.member),
    async review(rollout) {
      if (rollout.phases.flat().every(({ kind }) => kind === 'upload' || kind === 'verify')) return;
      for (const line of rolloutLines(rollout)) context.say(line);
      if (!(await context.confirm('That host has other pending changes. Run all these steps?')))
        throw new WizardError('cancelled', 'no host was changed');
    },
  });
  if (error !== undefined) throw error;
  await startPortalOnHost(context, plan);
}

/** Returns once it responds. @throws WizardError `not-running`, and like `deploy` */
export async function startPortal(context: Context, plan: Plan, portal: PortalSettings): Promise<void> {
  context.progress('starting the portal');
  if (portal.member !== undefined) await deployPortal(context, plan);
  else await withLock(context.dir, context, () => startBackgroundPortal(plan, context));
  context.terminal.done(`the portal is running at ${portalUrl(portal)}`);
  // Its CA may expire years before the members' certificates.
  if (portal.member !== undefined && (await findRenewalGap(plan, context)) !== undefined)
    context.terminal.warn(
      `renewal is not automatic. With the portal, the first certificate expires on ${await firstExpiryDay(plan, context.dir)}`,
    );
}

/** Does nothing if it is running, or runs on a machine that Quorate does not manage. */
export async function offerToStartPortal(context: Context, plan: Plan, portal: PortalSettings): Promise<void> {
  const { member, host } = portal;
  if (await isPortalRunning(plan, context)) return;
  if (
    !(member === undefined
      ? (await resolveHost(host)).some(isOwnHost)
      : await runtimeFor(plan).driver.isDeployed(context.dir))
  )
    return;
  const action = member === undefined ? 'Start it on this machine' : `Install it on ${member}`;
  if (await context.confirm(`Invitations need the portal, a web page at ${portalUrl(portal)}. ${action}?`))
    await startPortal(context, plan, portal);
}

/** A `catch` handler for commands that succeed without the portal. */
export const warnOfPortalError =
  ({ terminal }: Context) =>
  (error: unknown): void => {
    if (!(error instanceof WizardError) || error.code === 'cancelled') throw error;
    terminal.warn(error.message);
    if (error.hint !== undefined) terminal.hint(error.hint);
  };
