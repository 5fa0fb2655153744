import { findExistingPortalFolder } from '../../access/records/existing-portal.ts';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { readPortalFile } from '../../artifacts/portal.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hostOfUrl, isLoopback } from '../../plan/address.ts';
import { type Plan, type PortalSettings, portalUrl } from '../../plan/plan.ts';
import { type PortalAddress, portalLink, readPortalEndpoint } from './contact.ts';

/**
 * Reads the URL and pin that kits use from the portal's files. Returns undefined if the files are missing or
 * incomplete.
 */
export async function readPortalTarget(plan: Plan, dir: string): Promise<PortalAddress | undefined> {
  const folder = plan.portal && (await findExistingPortalFolder(plan, dir));
  if (folder === undefined) return undefined;
  return readPortalFile(folder)
    .then((settings) => readPortalEndpoint(folder, settings))
    .catch(() => undefined);
}

/**
 * Whether `url` still reaches the portal. A portal that listens on all addresses is also reachable at a loopback
 * address.
 */
export function stillReaches(url: string, portal: PortalSettings): boolean {
  if (url === portalUrl(portal)) return true;
  const host = hostOfUrl(new URL(url));
  const isEverywhere = portal.member === undefined && portal.listen === undefined && !isLoopback(portal.host);
  return isEverywhere && isLoopback(host) && url === portalUrl({ ...portal, host });
}

/** Warns of the users whose kits can't renew because the portal's address has changed since `before`. */
export async function warnOfStrandedKits(workspace: Workspace, before: PortalAddress | undefined): Promise<void> {
  const { plan, report, dir, dirState, now } = workspace;
  if (before === undefined || plan.portal === undefined || stillReaches(before.url, plan.portal)) return;
  const after = await readPortalTarget(plan, dir);
  if (after === undefined || before.url === after.url) return;
  const { devices } = await synchronizePortal(plan, dirState, now());
  const names = new Set(
    devices.filter(({ state }) => state === 'valid' || state === 'expired').map(({ user }) => user),
  );
  if (names.size === 0) return;
  report.warn(
    `the portal has a new address; these users' kits are updated only if ${before.url} still reaches the portal: ${[...names].join(', ')}`,
  );
  report.hint(`otherwise they must run this in the kit's folder: sh renew.sh --portal '${portalLink(after, '/')}'`);
}
