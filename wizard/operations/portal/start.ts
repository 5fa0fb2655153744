// Starts the portal, either in the background on this machine or on a member's host.

import { isPortalRunning } from '../../access/records/synchronize.ts';
import { withLock } from '../../dir/lock.ts';
import type { Session } from '../../dir/session.ts';
import { rolloutLines } from '../../members/rollout/describe.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { PortalSettings } from '../../plan/plan.ts';
import { portalUrl } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { startPortalUnit } from '../deploy/hosts.ts';
import { findRenewalGap, firstExpiryDay } from '../timer/renewal.ts';
import { hadBackgroundPortal, startBackgroundPortal, waitForPortal } from './background.ts';

/**
 * Starts the installed portal's unit, which may have been stopped or have failed.
 * @throws {@link WizardError} `host-failed` if the unit can't be started, or `not-running` if the portal does not
 * respond.
 */
export async function startPortalOnHost(workspace: Workspace): Promise<void> {
  const { plan } = workspace;
  const member = plan.members.find(({ name }) => name === plan.portal?.member);
  if (member === undefined || plan.portal === undefined || (await isPortalRunning(plan, workspace))) return;
  const layout = hostLayoutFor(workspace.plan);
  await startPortalUnit(workspace, member);
  workspace.report.progress('waiting for the portal');
  if (await waitForPortal(workspace)) return workspace.report.say(`started the portal on ${member.name}`);
  throw new WizardError('not-running', `the portal on ${member.name} does not respond at ${portalUrl(plan.portal)}`, {
    hint: `open port ${plan.portal.port} in its firewall or security group; its log on that host: journalctl --unit=${layout.prefix}-portal`,
  });
}

/**
 * Deploys the portal's host and starts the portal. It asks for confirmation if that would do more than upload files.
 */
async function deployPortal(workspace: Workspace): Promise<void> {
  const { plan } = workspace;
  const { deploy } = await import('../deploy/deploy.ts');
  const { error } = await deploy(workspace, {
    members: plan.members.filter(({ name }) => name === plan.portal?.member),
    async review(rollout) {
      if (rollout.phases.flat().every(({ kind }) => kind === 'upload' || kind === 'verify')) return;
      for (const line of rolloutLines(rollout)) workspace.report.say(line);
      if (!(await workspace.confirm('That host has other pending changes. Run all these steps?')))
        throw new WizardError('cancelled', 'no host was changed');
    },
  });
  if (error !== undefined) throw error;
  await startPortalOnHost(workspace);
}

/**
 * Starts the portal where the plan places it, and waits until it responds.
 * @throws {@link WizardError} `not-running` if the portal does not start.
 */
export async function startPortal(workspace: Workspace, portal: PortalSettings): Promise<void> {
  const { plan } = workspace;
  workspace.report.progress('starting the portal');
  if (portal.member !== undefined) await deployPortal(workspace);
  else await withLock(workspace.dir, workspace, () => startBackgroundPortal(workspace));
  workspace.report.done(`the portal is running at ${portalUrl(portal)}`);
  // The portal's CA may expire years before the members' certificates.
  if (portal.member !== undefined && !isLongLived(plan) && (await findRenewalGap(plan, workspace)) !== undefined)
    workspace.report.warn(
      `renewal is not automatic. With the portal, the first certificate expires on ${await firstExpiryDay(plan, workspace.dirState)}`,
    );
}

/** Returns a `catch` handler that turns a portal error into a warning, for commands that succeed without the portal. */
export const warnOfPortalError =
  ({ report }: Session) =>
  (error: unknown): void => {
    if (!(error instanceof WizardError) || error.code === 'cancelled') throw error;
    report.warn(error.message);
    if (error.hint !== undefined) report.hint(error.hint);
  };

/**
 * Starts the portal again if it previously ran in the background. A failure is only a warning, because the members are
 * useful without the portal.
 */
export async function resumePortal(workspace: Workspace): Promise<void> {
  const { plan } = workspace;
  if (plan.portal === undefined || !(await hadBackgroundPortal(workspace.dir))) return;
  await startPortal(workspace, plan.portal).catch(warnOfPortalError(workspace));
}
