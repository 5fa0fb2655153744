import { engineFor } from '../../../engine/engines.js';
import { createPlanEditOptions } from '../../../operations/users/add.js';
import { changeUserRole, type RoleChange } from '../../../operations/users/user-roles.js';
import type { Plan } from '../../../plan/plan.js';
import { quoteIfNeeded } from '../../../text/shown.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { explainGrantExpiry, formatGrantExpiry, parseUntilOption } from '../until.js';

/** etcd checks permissions only when a watch starts. */
export function warnOfOpenWatches({ terminal }: Context, plan: Plan): void {
  if (!engineFor(plan).closesRevokedConnections)
    terminal.say('watches that are open continue until their connection closes');
}

async function change(context: Context, given: Options<'user grant'>, kind: RoleChange['kind']): Promise<Plan> {
  const { terminal } = context;
  const { name: user, roles } = given;
  const until = parseUntilOption(given, context.now());
  let held: readonly string[] = [];
  for (const role of roles) {
    held = await changeUserRole(createPlanEditOptions(context), await readPlan(context), { user, role, kind, until });
    const what =
      kind === 'granted'
        ? `granted user ${user} role ${quoteIfNeeded(role)}`
        : `revoked role ${quoteIfNeeded(role)} from user ${user}`;
    terminal.done(until === undefined ? what : `${what} ${formatGrantExpiry(until)}`);
  }
  if (given.json === true) terminal.json({ name: user, roles: held, until });
  else terminal.say(`roles of ${user}: ${held.map(quoteIfNeeded).join(', ') || '(none)'}`);
  return readPlan(context, { allWarnings: held.length === 0 });
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<void> {
  const plan = await change(context, given, 'granted');
  if (given.until !== undefined) await explainGrantExpiry(context, plan);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<void> {
  warnOfOpenWatches(context, await change(context, given, 'revoked'));
}
