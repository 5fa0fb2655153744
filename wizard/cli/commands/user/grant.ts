import { resultingAccess } from '../../../access/resulting.js';
import type { ExitCode } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { type GrantResult, grantAccess, revokeAccess } from '../../../operations/users/grant.js';
import type { GrantRequest } from '../../../operations/users/grant-decisions.js';
import { readAccessState } from '../../../operations/users/state.js';
import { noEndDate } from '../../../plan/until.js';
import { verificationsJson } from '../../../probes/verification.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { offerToCloseConnections } from '../open-connections.js';
import { readWorkspace } from '../plan-file.js';
import { chooseEndDate, printAccess, printEffect, reportOutcome } from '../resulting-access.js';
import { parsePrefixOptions } from '../role/permissions.js';
import { explainGrantExpiry } from '../until.js';

/** @throws WizardError `usage` unless a role or a prefix is given */
function parseRequest(context: Context, given: Options<'user grant' | 'user revoke'>, verb: string): GrantRequest {
  const { name: user, roles = [] } = given;
  const permissions = parsePrefixOptions(context, given);
  if (permissions.length + roles.length > 0) return { user, roles, permissions };
  throw usageError(
    `name a role or a prefix to ${verb}`,
    `add ROLE, --read PREFIX, --write PREFIX or --readwrite PREFIX; ${command('user show', user)} lists the present ones`,
  );
}

function printResult(context: Context, { user, until }: GrantRequest, result: GrantResult, asJson = false): void {
  const { after, difference, verifications } = result;
  const access = resultingAccess(after.facts, user);
  const json = { name: user, roles: after.facts.store.users.get(user) ?? [], until, access: access.roles, difference };
  printEffect(context, result);
  if (asJson) context.terminal.json({ ...json, verifications: verificationsJson(verifications) });
  else printAccess(context, access);
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<ExitCode> {
  const access = parseRequest(context, given, 'grant');
  const workspace = await readWorkspace(context);
  const asks = context.terminal.interactive && given.yes !== true && given.until === undefined;
  const state = asks ? await readAccessState(workspace, [given.name]) : undefined;
  const present = state && resultingAccess(state.facts, given.name);
  const request = { ...access, until: await chooseEndDate(context, given, present) };
  const result = await grantAccess(workspace, request, asks || given.until === noEndDate);
  printResult(context, request, result, given.json);
  if (request.until !== undefined) await explainGrantExpiry(result.workspace);
  return reportOutcome(context, result);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<ExitCode> {
  const request = parseRequest(context, given, 'revoke');
  // Which roles a prefix affects would depend on the order.
  if (request.permissions.length > 0 && request.roles.length > 0)
    throw usageError('roles and prefixes are revoked separately', 'run the command once for each');
  const result = await revokeAccess(await readWorkspace(context), request);
  printResult(context, request, result, given.json);
  await offerToCloseConnections(context, given, result.workspace.plan, [given.name]);
  return reportOutcome(context, result);
}
