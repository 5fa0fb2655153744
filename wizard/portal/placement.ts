// Chooses where the portal runs when a command adds it to the plan.

import { listFolder } from '#pki';
import { findExistingPortalFolder } from '../access/records/existing-portal.ts';
import { isNameIssuable } from '../certificates/plan-edits.ts';
import type { DirState } from '../dir/dir-state.ts';
import { portalFiles } from '../dir/layout.ts';
import type { PlanEdit } from '../dir/plan-draft.ts';
import { noEdit } from '../dir/plan-draft.ts';
import type { Session } from '../dir/session.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import { isOwnHost } from '../members/runtime/ssh/this-machine.ts';
import { reopenWorkspace, type Workspace } from '../members/workspace.ts';
import { changePlan } from '../operations/change-plan.ts';
import { invalidUserError } from '../operations/users/refusals.ts';
import { withPortal } from '../plan/edit-text.ts';
import type { Plan, PortalSettings, RunMode } from '../plan/plan.ts';
import { canRunPortal } from '../plan/portal-check.ts';
import { defaultPortal, newPortalGraceDays } from '../plan/values.ts';
import { detectHostAddress } from '../util/host-address.ts';

/** `port` applies only to a new portal. */
export interface PortalPlacement {
  readonly host?: string | undefined;
  readonly port?: number;
}

/**
 * Returns the first member's host. With pods, the portal runs on the administrator's machine, because it can't be
 * installed on the hosts.
 */
function defaultPortalHost(run: RunMode, firstHost: string, mayUseLocalhost: boolean): string {
  const runsInPods = run === 'static-pod' || run === 'statefulset';
  const host = runsInPods && !isOwnHost(firstHost) ? (detectHostAddress(firstHost) ?? '127.0.0.1') : firstHost;
  return host === '127.0.0.1' && mayUseLocalhost ? 'localhost' : host;
}

/** The default portal settings for a plan without a portal. */
const portalFor = (
  { members: [first], cluster }: Plan,
  { host, port = defaultPortal.port }: PortalPlacement,
  mayUseLocalhost: boolean,
): PortalSettings => ({
  host: host ?? defaultPortalHost(cluster.run, first?.host ?? 'localhost', mayUseLocalhost),
  ...defaultPortal,
  port,
  graceDays: newPortalGraceDays,
  ...(first !== undefined && host === undefined && canRunPortal(cluster) ? { member: first.name } : {}),
});

/** Whether the first member is adopted and not taken over yet. Installing the portal on its host would take it over. */
export async function awaitsTakeover(plan: Plan, dirState: DirState): Promise<boolean> {
  if (!canRunPortal(plan.cluster)) return false;
  return (await runtimeFor(plan).driver.foreignMembers(dirState)).includes(plan.members[0]?.name ?? '');
}

/** The address at which the members' network reaches this machine. */
export const ownPortalHost = ({ members }: Plan): string => detectHostAddress(members[0]?.host) ?? 'localhost';

/** Adds a portal to a plan without one, or changes its host. */
export async function portalEdit({ plan, dir, dirState }: Workspace, placement: PortalPlacement): Promise<PlanEdit> {
  const runsHere = plan.portal === undefined && (await awaitsTakeover(plan, dirState));
  const host = placement.host ?? (runsHere ? ownPortalHost(plan) : undefined);
  if (plan.portal !== undefined && (host === undefined || host === plan.portal.host)) return noEdit;
  const portal = portalFor(plan, { ...placement, host }, await isNameIssuable(dir, 'localhost'));
  return (text) => withPortal(text, portal);
}

/**
 * Adds the portal to the plan, unless there is one, and writes its files.
 * @returns the plan
 */
export async function addPortal(session: Session, placement: PortalPlacement = {}): Promise<Plan> {
  const edit = await portalEdit(await reopenWorkspace(session), placement);
  return (await changePlan(session, { edit, explain: invalidUserError, scope: { users: [], portal: true } })).plan;
}

/** Whether DIR has all files of a portal. An invitation then leaves them alone. */
export async function hasCompletePortal({ plan, dir }: Workspace): Promise<boolean> {
  const folder = await findExistingPortalFolder(plan, dir);
  const present = folder === undefined ? [] : await listFolder(folder);
  return Object.values(portalFiles).every((file) => file === portalFiles.signInSecret || present.includes(file));
}
