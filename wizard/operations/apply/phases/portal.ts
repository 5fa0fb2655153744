// The phase that starts, moves or stops the portal. Its files are in place by then.

import { join } from 'node:path';
import { signInDigest } from '../../../access/records/exchange.ts';
import { findExistingPortalFolder } from '../../../access/records/existing-portal.ts';
import { askPortal, isPortalRunning } from '../../../access/records/synchronize.ts';
import { readPortalFile } from '../../../artifacts/portal.ts';
import { portalFolder } from '../../../dir/layout.ts';
import { installerHint } from '../../../members/runtime/installer-hints.ts';
import { resolveHost } from '../../../members/runtime/ssh/survey.ts';
import { isOwnHost } from '../../../members/runtime/ssh/this-machine.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { PortalSettings } from '../../../plan/plan.ts';
import { portalUrl } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames } from '../../../util/format.ts';
import { reconcileUsersAndReport } from '../../credentials/reconcile-report.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';
import {
  hadBackgroundPortal,
  isBackgroundPortalAlive,
  startBackgroundPortal,
  stopBackgroundPortal,
} from '../../portal/background.ts';
import { portalPlacementAdvice } from '../../portal/placement.ts';
import { startPortalOnHost, warnOfPortalError } from '../../portal/start.ts';
import { readPortalTarget, stillReaches } from '../../portal/stranded-kits.ts';
import { listAdmissionChanges } from '../access-changes.ts';
import { members } from './members.ts';
import { nothing, type Phase } from './phase.ts';

/** Whether Quorate can start the portal: either on the host of a member that it has installed, or on this machine. */
async function controlsPortal(
  { dir, dirState, runtime }: Workspace,
  { member, host }: PortalSettings,
): Promise<boolean> {
  if (member !== undefined) return (await runtime.driver.manager(dirState)) === 'ssh';
  return (await hadBackgroundPortal(dir)) || (await resolveHost(host)).some(isOwnHost);
}

const hasSurplusPortal = async ({ plan: { portal }, dir }: Workspace): Promise<boolean> =>
  (portal === undefined || portal.member !== undefined) && isBackgroundPortalAlive(dir);

const portalRemoval: Change = {
  ...automaticChange('portal', 'remove', 'portal', 'is stopped, and its keys are retired'),
  warning: "kits from the portal can't renew any more, and will be locked out when they expire",
};

/** A portal that runs from a copy of its folder admits users by the previous rules, until it gets the new files. */
async function listOutdatedCopy(workspace: Workspace, portal: PortalSettings): Promise<readonly Change[]> {
  const { plan, dir } = workspace;
  // Until DIR's files have the edit, a portal that runs from them can't be told from a copy.
  if (portal.signIn === undefined || (await listPortalAdmissions(workspace)).length > 0) return [];
  const running = await askPortal(plan, dir);
  if (running?.signIn === undefined || running.signIn === signInDigest(portal)) return [];
  const hint =
    portal.member === undefined ? `copy ${join(dir, portalFolder())} to its machine again` : installerHint(dir);
  return [manualChange('portal', 'portal', 'still uses the previous portal.signIn', hint)];
}

/**
 * Lists the changes that start, move or stop the portal.
 * @param hasCopiedFiles - Whether the user installs the files on the members' hosts.
 */
async function listPortalChanges(workspace: Workspace, hasCopiedFiles: boolean): Promise<readonly Change[]> {
  const { plan, dir } = workspace;
  const { portal } = plan;
  const stop = (await hasSurplusPortal(workspace))
    ? [automaticChange('portal', 'remove', 'portal on this machine', 'is stopped')]
    : [];
  if (portal === undefined) return (await findExistingPortalFolder(plan, dir)) === undefined ? stop : [portalRemoval];
  const url = portalUrl(portal);
  const before = (await readPortalTarget(plan, dir))?.url ?? url;
  if (before === url && (await isPortalRunning(plan, workspace)))
    return portal.member === undefined || hasCopiedFiles
      ? [...stop, ...(await listOutdatedCopy(workspace, portal))]
      : stop;
  const start = automaticChange('portal', 'add', 'portal', `is started at ${url}`);
  const warning = `existing kits renew at ${before}, and will be locked out unless that still reaches the portal`;
  if (portal.member !== undefined && hasCopiedFiles)
    return [...stop, manualChange('portal', 'portal', `does not respond at ${url}`, installerHint(dir))];
  if (portal.member !== undefined || (await controlsPortal(workspace, portal)))
    return [...stop, { ...start, ...(!stillReaches(before, portal) && { warning }) }];
  const hint =
    (await portalPlacementAdvice(plan)) ?? `copy ${join(dir, portalFolder())} to its machine, and start it there`;
  return [manualChange('portal', 'portal', `does not respond at ${url}`, hint)];
}

/** Lists the edits of who gets certificates from the portal. */
async function listPortalAdmissions({ plan, dir }: Workspace): Promise<readonly Change[]> {
  if (plan.portal === undefined) return [];
  const folder = await findExistingPortalFolder(plan, dir);
  // An apply replaces a file that is missing or damaged.
  const applied = folder === undefined ? {} : await readPortalFile(folder).catch(() => ({}));
  // Compare the plan as it would be written, without undefined fields.
  return listAdmissionChanges(applied, JSON.parse(JSON.stringify(plan.portal)));
}

async function startOrStop(workspace: Workspace): Promise<void> {
  const { plan, dir } = workspace;
  if (await hasSurplusPortal(workspace)) await stopBackgroundPortal(dir);
  if (plan.portal === undefined || !(await controlsPortal(workspace, plan.portal))) return;
  if (plan.portal.member === undefined) await startBackgroundPortal(workspace);
  else await startPortalOnHost(workspace);
}

export const portal: Phase = {
  list: async (workspace, { updater }) => ({
    changes: [...(await listPortalAdmissions(workspace)), ...(await listPortalChanges(workspace, updater.isManual))],
  }),
  check: nothing,
  async run({ workspace, incomplete }, record) {
    if (incomplete !== undefined) return;
    await startOrStop(workspace);
    await record();
    const { unknownBlocked } = await reconcileUsersAndReport(workspace);
    if (unknownBlocked.length > 0)
      workspace.report.warn(
        `portal.signIn.blocked: nobody has signed in as ${formatNames(unknownBlocked)}; compare with ${command('user list')}`,
      );
  },
  records: [['portal']],
};

/**
 * The variant with which `deploy` ends, once it has verified the members. They are useful without the portal, so a
 * portal that does not start is only a warning.
 * @param deployed - The members whose hosts were reached.
 */
export const portalOnHosts = (deployed: readonly string[]): Phase => ({
  ...portal,
  async run({ workspace, unrecorded }, record) {
    const { plan, report } = workspace;
    if (!unrecorded.includes(members)) await record();
    if (deployed.includes(plan.portal?.member ?? ''))
      await startPortalOnHost(workspace).catch(warnOfPortalError(workspace));
    const advice = await portalPlacementAdvice(plan);
    if (advice !== undefined && !(await isPortalRunning(plan, workspace))) report.warn(advice);
  },
});
