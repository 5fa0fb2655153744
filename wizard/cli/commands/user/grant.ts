import { formatPermissions } from '../../../access/format-keys.js';
import type { ExitCode } from '../../../errors/errors.js';
import { usageError } from '../../../errors/usage.js';
import { observeUserAccess } from '../../../operations/credentials/observe.js';
import { requireRole, rightsIn } from '../../../operations/users/roles.js';
import {
  grantUserPermissions,
  type PermissionChange,
  revokeUserPermissions,
} from '../../../operations/users/user-permissions.js';
import { changeUserRole, type RoleChange } from '../../../operations/users/user-roles.js';
import type { PlanPermission } from '../../../plan/permissions.js';
import type { Plan } from '../../../plan/plan.js';
import { rootUserAndRole } from '../../../plan/plan.js';
import { type Probe, probeMembers } from '../../../probes/members.js';
import { userRolesProbe } from '../../../probes/users.js';
import { reportVerifications, type Verification, verificationsJson } from '../../../probes/verification.js';
import { quoteIfNeeded } from '../../../util/format.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { offerToCloseConnections } from '../open-connections.js';
import { readPlan, readWorkspace, requirePlanFile } from '../plan-file.js';
import { chooseEndDate, printAccess } from '../resulting-access.js';
import { parsePrefixOptions } from '../role/permissions.js';
import { explainGrantExpiry, formatGrantExpiry } from '../until.js';

/** @throws WizardError `usage` unless a role or a prefix is given */
function parseAccess(given: Options<'user grant' | 'user revoke'>, verb: string): readonly PlanPermission[] {
  const permissions = parsePrefixOptions(given);
  if (permissions.length + (given.roles?.length ?? 0) > 0) return permissions;
  throw usageError(
    `name a role or a prefix to ${verb}`,
    'add ROLE, --read PREFIX, --write PREFIX or --readwrite PREFIX',
  );
}

async function changePermissions(context: Context, change: PermissionChange, kind: RoleChange['kind']): Promise<Probe> {
  const { user, permissions, until } = change;
  const probe = await (kind === 'granted' ? grantUserPermissions : revokeUserPermissions)(context, change);
  const access = formatPermissions(rightsIn(permissions)).join(', ');
  const what = kind === 'granted' ? `granted user ${user} ${access}` : `revoked ${access} from user ${user}`;
  context.terminal.done(until === undefined ? what : `${what} ${formatGrantExpiry(until)}`);
  return probe;
}

async function change(
  context: Context,
  given: Options<'user grant'>,
  kind: RoleChange['kind'],
  permissions: readonly PlanPermission[],
  until?: string,
): Promise<{ readonly plan: Plan; readonly verifications: readonly Verification[] }> {
  const { terminal } = context;
  const { name: user, roles = [] } = given;
  const probes = roles.length === 0 ? [] : [userRolesProbe(user, kind, roles)];
  if (permissions.length > 0) probes.push(await changePermissions(context, { user, permissions, until }, kind));
  let held: readonly string[] | undefined;
  for (const role of roles) {
    held = await changeUserRole(await readWorkspace(context), { user, role, kind, until });
    const what =
      kind === 'granted'
        ? `granted user ${user} role ${quoteIfNeeded(role)}`
        : `revoked role ${quoteIfNeeded(role)} from user ${user}`;
    terminal.done(until === undefined ? what : `${what} ${formatGrantExpiry(until)}`);
  }
  const plan = await readPlan(context, { allWarnings: held?.length === 0 });
  const access = (await observeUserAccess(openWorkspace(context, plan), [user]))?.of(user);
  const verifications = await probeMembers({ ...context, plan }, probes);
  const json = { name: user, roles: held ?? access?.roles.map(({ role }) => role), until, access: access?.roles };
  if (given.json === true) terminal.json({ ...json, verifications: verificationsJson(verifications) });
  else printAccess(context, access);
  return { plan, verifications };
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<ExitCode> {
  const permissions = parseAccess(given, 'grant');
  const before = await readPlan(context);
  for (const role of given.roles ?? []) if (role !== rootUserAndRole) requireRole(before, role);
  const present =
    given.until === undefined ? await observeUserAccess(openWorkspace(context, before), [given.name]) : undefined;
  const until = await chooseEndDate(context, given, present?.of(given.name));
  const { plan, verifications } = await change(context, given, 'granted', permissions, until);
  if (until !== undefined) await explainGrantExpiry(openWorkspace(context, plan));
  return reportVerifications(context.report, verifications);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<ExitCode> {
  const permissions = parseAccess(given, 'revoke');
  // Which roles a prefix affects would depend on the order.
  if (permissions.length > 0 && (given.roles?.length ?? 0) > 0)
    throw usageError('roles and prefixes are revoked separately', 'run the command once for each');
  await requirePlanFile(context);
  const { plan, verifications } = await change(context, given, 'revoked', permissions);
  await offerToCloseConnections(context, given, plan, [given.name]);
  return reportVerifications(context.report, verifications);
}
