import { requireRole } from '../../../operations/roles.js';
import { createPlanEditOptions } from '../../../operations/users/add.js';
import { observeUserAccess } from '../../../operations/users/report.js';
import { changeUserRole, type RoleChange } from '../../../operations/users/user-roles.js';
import type { Plan } from '../../../plan/plan.js';
import { rootUserAndRole } from '../../../plan/plan.js';
import { quoteIfNeeded } from '../../../text/shown.js';
import type { Context } from '../command.js';
import { offerToCloseConnections } from '../open-connections.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { explainGrantExpiry, formatGrantExpiry } from '../until.js';
import { chooseEndDate, printAccess } from './resulting-access.js';

async function change(
  context: Context,
  given: Options<'user grant'>,
  kind: RoleChange['kind'],
  until?: string,
): Promise<Plan> {
  const { terminal } = context;
  const { name: user, roles } = given;
  let held: readonly string[] = [];
  for (const role of roles) {
    held = await changeUserRole(createPlanEditOptions(context), await readPlan(context), { user, role, kind, until });
    const what =
      kind === 'granted'
        ? `granted user ${user} role ${quoteIfNeeded(role)}`
        : `revoked role ${quoteIfNeeded(role)} from user ${user}`;
    terminal.done(until === undefined ? what : `${what} ${formatGrantExpiry(until)}`);
  }
  const plan = await readPlan(context, { allWarnings: held.length === 0 });
  const access = (await observeUserAccess(context, plan, [user]))?.of(user);
  if (given.json === true) terminal.json({ name: user, roles: held, until, access: access?.roles });
  else printAccess(context, access);
  return plan;
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<void> {
  const before = await readPlan(context);
  for (const role of given.roles) if (role !== rootUserAndRole) requireRole(before, role);
  const present = given.until === undefined ? await observeUserAccess(context, before, [given.name]) : undefined;
  const until = await chooseEndDate(context, given, present?.of(given.name));
  const plan = await change(context, given, 'granted', until);
  if (until !== undefined) await explainGrantExpiry(context, plan);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<void> {
  await offerToCloseConnections(context, given, await change(context, given, 'revoked'), [given.name]);
}
