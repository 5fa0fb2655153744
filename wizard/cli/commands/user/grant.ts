import type { ExitCode } from '../../../errors/errors.js';
import { observeUserAccess } from '../../../operations/credentials/observe.js';
import { requireRole } from '../../../operations/users/roles.js';
import { changeUserRole, type RoleChange } from '../../../operations/users/user-roles.js';
import type { Plan } from '../../../plan/plan.js';
import { rootUserAndRole } from '../../../plan/plan.js';
import { probeMembers } from '../../../probes/members.js';
import { userRolesProbe } from '../../../probes/users.js';
import { reportVerifications, type Verification, verificationsJson } from '../../../probes/verification.js';
import { quoteIfNeeded } from '../../../util/format.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { offerToCloseConnections } from '../open-connections.js';
import { readPlan, readWorkspace } from '../plan-file.js';
import { chooseEndDate, printAccess } from '../resulting-access.js';
import { explainGrantExpiry, formatGrantExpiry } from '../until.js';

async function change(
  context: Context,
  given: Options<'user grant'>,
  kind: RoleChange['kind'],
  until?: string,
): Promise<{ readonly plan: Plan; readonly verifications: readonly Verification[] }> {
  const { terminal } = context;
  const { name: user, roles } = given;
  let held: readonly string[] = [];
  for (const role of roles) {
    held = await changeUserRole(await readWorkspace(context), { user, role, kind, until });
    const what =
      kind === 'granted'
        ? `granted user ${user} role ${quoteIfNeeded(role)}`
        : `revoked role ${quoteIfNeeded(role)} from user ${user}`;
    terminal.done(until === undefined ? what : `${what} ${formatGrantExpiry(until)}`);
  }
  const plan = await readPlan(context, { allWarnings: held.length === 0 });
  const access = (await observeUserAccess(openWorkspace(context, plan), [user]))?.of(user);
  const verifications = await probeMembers({ ...context, plan }, [userRolesProbe(user, kind, roles)]);
  const json = { name: user, roles: held, until, access: access?.roles };
  if (given.json === true) terminal.json({ ...json, verifications: verificationsJson(verifications) });
  else printAccess(context, access);
  return { plan, verifications };
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<ExitCode> {
  const before = await readPlan(context);
  for (const role of given.roles) if (role !== rootUserAndRole) requireRole(before, role);
  const present =
    given.until === undefined ? await observeUserAccess(openWorkspace(context, before), [given.name]) : undefined;
  const until = await chooseEndDate(context, given, present?.of(given.name));
  const { plan, verifications } = await change(context, given, 'granted', until);
  if (until !== undefined) await explainGrantExpiry(openWorkspace(context, plan));
  return reportVerifications(context.report, verifications);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<ExitCode> {
  const { plan, verifications } = await change(context, given, 'revoked');
  await offerToCloseConnections(context, given, plan, [given.name]);
  return reportVerifications(context.report, verifications);
}
