import { describeDifference, warnOfNewEndDates } from '../../../../access/difference.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { resultingAccess } from '../../../../access/resulting.ts';
import { type GrantResult, grantAccess, revokeAccess } from '../../../../operations/users/grant.ts';
import type { GrantRequest } from '../../../../operations/users/grant-decisions.ts';
import type { AccessState } from '../../../../operations/users/state.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatNames, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult, Summary } from '../../result.ts';
import { readWorkspace } from '../plan-file.ts';
import {
  accessFact,
  chooseEndDate,
  hasChanged,
  shorteningPrompt,
  summaryOfPlannedChange,
  summaryWithoutChange,
} from '../resulting-access.ts';
import { parsePrefixOptions } from '../role/permissions.ts';
import { noEndDate, parseUntilOption } from '../until.ts';

/** Parses the roles and prefixes to grant or revoke. Fails if there are none. */
function parseRequest(context: Context, given: Options<'user grant' | 'user revoke'>, verb: string): GrantRequest {
  const { name: user, roles = [] } = given;
  const permissions = parsePrefixOptions(context, given);
  if (permissions.length + roles.length > 0) return { user, roles, permissions };
  const options = 'add ROLE, --read PREFIX, --write PREFIX or --readwrite PREFIX';
  throw usageError(`name a role or a prefix to ${verb}`, [
    { text: `${options}; ${command('user show', user)} lists the present ones` },
    ...(verb === 'revoke' ? [{ text: 'to replace a lost or leaked kit', command: ['user', 'reset', user] }] : []),
  ]);
}

const grantJson = ({ user }: GrantRequest, { after, until, difference, verifications }: GrantResult): object => ({
  name: user,
  roles: after.facts.store.users.get(user) ?? [],
  until,
  access: resultingAccess(after.facts, user).roles,
  difference,
  verifications: verificationsJson(verifications),
});

/** Says which of the requested roles were granted or revoked. Undefined if the user has the same ones as before. */
function describeRoleChange({ user, roles }: GrantRequest, { before, after }: GrantResult): string | undefined {
  const holds = ({ facts }: AccessState, role: string): boolean => facts.store.users.get(user)?.includes(role) === true;
  const changed = [...new Set(roles)].filter((role) => holds(before, role) !== holds(after, role));
  const [first] = changed;
  if (first === undefined) return undefined;
  const named = `the ${changed.length === 1 ? 'role' : 'roles'} ${formatNames(changed)}`;
  const name = quoteIfNeeded(user);
  return holds(after, first) ? `granted ${named} to ${name}` : `revoked ${named} from ${name}`;
}

/**
 * Builds the summary, which says what the user gains or loses. If that is nothing, the user's roles are listed to show
 * why.
 */
function summarize(request: GrantRequest, result: GrantResult): Summary {
  const { user } = request;
  const { after, steps, difference, verifications } = result;
  if (result.isOnlyPlanned)
    return summaryOfPlannedChange(result, `changed the access of ${quoteIfNeeded(user)} in the plan`);
  const facts = [accessFact(resultingAccess(after.facts, user).roles)];
  if (!hasChanged(result)) return { ...summaryWithoutChange(result), facts };
  const roleChange = describeRoleChange(request, result);
  const lines = describeDifference(difference);
  const [headline = steps.join('; ') || `changed the end date for ${quoteIfNeeded(user)}`, ...notes] =
    roleChange === undefined ? lines : [roleChange, ...lines];
  return { headline, notes, facts: lines.length === 0 ? facts : [], verifications };
}

function reportChange({ terminal }: Context, request: GrantRequest, result: GrantResult): CommandResult {
  if (result.difference.length > 0) result.steps.forEach(terminal.detail);
  warnOfNewEndDates(terminal, result.difference);
  return { json: () => grantJson(request, result), summary: summarize(request, result) };
}

export async function userGrantCommand(context: Context, given: Options<'user grant'>): Promise<CommandResult> {
  const access = parseRequest(context, given, 'grant');
  const workspace = await readWorkspace(context);
  const request = { ...access, until: parseUntilOption(given, context), isPermanent: given.until === noEndDate };
  context.terminal.holdMessages();
  const result = await grantAccess(workspace, request, {
    chooseEndDate: (present) => chooseEndDate(context, given, present),
    confirmShortening: shorteningPrompt(context, given),
  });
  return reportChange(context, request, result);
}

export async function userRevokeCommand(context: Context, given: Options<'user revoke'>): Promise<CommandResult> {
  const request = parseRequest(context, given, 'revoke');
  // Revoking both at once is ambiguous: which roles a prefix affects would depend on the order.
  if (request.permissions.length > 0 && request.roles.length > 0)
    throw usageError('roles and prefixes are revoked separately', 'run the command once for each');
  const workspace = await readWorkspace(context);
  context.terminal.holdMessages();
  return reportChange(context, request, await revokeAccess(workspace, request));
}
