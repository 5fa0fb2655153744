// Whom `quorate invite` invites, and with which roles.

import { resolve } from 'node:path';
import { synchronizePortal } from '../../../access/records/synchronize.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { ownersOutsidePlan } from '../../../operations/credentials/name-owner.js';
import { proposeRole } from '../../../operations/users/own-role.js';
import type { PlanPermission } from '../../../plan/permissions.js';
import { type Plan, rootUserAndRole, usersOf } from '../../../plan/plan.js';
import type { Invitee } from '../../../portal/invite.js';
import { readInvitees } from '../../../portal/invitees-csv.js';
import { previewPlanEdit } from '../../../workspace/plan-store.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { requirePlanFile } from '../plan-file.js';
import { parsePrefixOptions } from '../role/permissions.js';
import { parseUntilOption } from '../until.js';

async function withNewRole(
  context: Context,
  plan: Plan,
  invitee: Invitee,
  permissions: readonly PlanPermission[],
): Promise<Invitee> {
  const newRole = await proposeRole(openWorkspace(context, plan), invitee.name, permissions);
  return { ...invitee, roles: [...new Set([...invitee.roles, newRole.name])], newRole };
}

/** Asks for the role of a new user, who can't be invited without one. */
async function withChosenRole(context: Context, plan: Plan, invitee: Invitee): Promise<Invitee> {
  const { name, roles } = invitee;
  if (roles.length > 0 || usersOf(plan).some((user) => user.name === name)) return invitee;
  if (ownersOutsidePlan(plan, await synchronizePortal(plan, context.dir, context.now())).has(name)) return invitee;
  const { askForRole } = await import('../../prompts/role-choice.js');
  const chosen = await askForRole(plan, name);
  return typeof chosen === 'string' ? { ...invitee, roles: [chosen] } : withNewRole(context, plan, invitee, [chosen]);
}

/** Changes nothing. @throws WizardError `usage`, `files-refused`, `cancelled` */
export async function chooseInvitees(
  context: Context,
  given: Options<'invite'>,
  mayAsk: boolean,
): Promise<readonly Invitee[]> {
  const { name = '', from, role: roles = [] } = given;
  const now = context.now();
  const defaults = { roles, until: parseUntilOption(given, now) };
  const permissions = parsePrefixOptions(given);
  if ((from === undefined) === (given.name === undefined))
    throw usageError(
      'name one user, or a file with several',
      `${command('invite NAME --role ROLE')}, or ${command('invite --from people.csv')}`,
    );
  if (from !== undefined && permissions.length > 0)
    throw usageError(
      'the users of a file need existing roles',
      `create one with ${command('role add')}, and add --role`,
    );
  await requirePlanFile(context);
  const plan = await previewPlanEdit(context.dir, (text) => text);
  if (from !== undefined) {
    const knownRoles = [rootUserAndRole, ...plan.access.roles.map((role) => role.name)];
    const knownUsers = usersOf(plan).map((user) => user.name);
    return readInvitees(resolve(from), {
      defaults,
      knownRoles,
      knownUsers,
      now,
      warn: (text) => context.terminal.warn(text),
    });
  }
  const invitee = { name, ...defaults };
  if (permissions.length > 0) return [await withNewRole(context, plan, invitee, permissions)];
  return [mayAsk ? await withChosenRole(context, plan, invitee) : invitee];
}
