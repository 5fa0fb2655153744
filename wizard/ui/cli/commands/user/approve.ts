import { isFolder, pathExists, subjectValues } from '#pki';
import { formatPermissions } from '../../../../access/format-keys.ts';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { type AccessOfUsers, describeRole } from '../../../../access/resulting.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { observeUserAccess } from '../../../../operations/credentials/observe.ts';
import { verifyAddedUsers } from '../../../../operations/users/add.ts';
import {
  approveCsr as approveRequest,
  describeCsr,
  describeOtherRequester,
  readCsrFile,
} from '../../../../operations/users/approve.ts';
import type { UserGrants } from '../../../../operations/users/new-user.ts';
import { rightsIn } from '../../../../operations/users/prefixes.ts';
import { userNameRule } from '../../../../plan/rules.ts';
import { endDatesOf, grantExpiry } from '../../../../plan/until.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { confirmKeyFingerprint } from '../confirm-request.ts';
import { readPlan } from '../plan-file.ts';
import { approvePendingRequest } from '../portal/decisions.ts';
import { printAccess } from '../resulting-access.ts';
import { parsePrefixOptions } from '../role/permissions.ts';
import { noEndDate, parseUntilOption } from '../until.ts';
import { addedJson, summarizeAdded } from './added.ts';
import { kitPathsOf } from './hand-out.ts';
import { grantsOfModel, rolesOf } from './requested-access.ts';

function printBeforeApproval(
  context: Context,
  present: AccessOfUsers,
  names: readonly string[],
  grants: UserGrants,
): void {
  for (const role of grants.roles)
    context.terminal.say(
      `role:        ${describeRole({ role, permissions: present.permissionsOf(role), until: grantExpiry(grants, role) })}`,
    );
  for (const access of names.map(present.of)) if (access.roles.length > 0) printAccess(context, access);
}

export async function userApproveCommand(context: Context, given: Options<'user approve'>): Promise<CommandResult> {
  const plan = await readPlan(context);
  const file = given.file;
  // Unless the argument is a file, it names a user with a pending request. A folder of that name may be their kit.
  if (plan.portal !== undefined && (!(await pathExists(file)) || (await isFolder(file))))
    return approvePendingRequest(context, plan, given);
  return approveFile(context, given);
}

/** Signs the request in `file`. `user add --csr` may also give the user's name, and a user to copy the access from. */
export async function approveFile(
  context: Context,
  given: Options<'user approve'> & Pick<Options<'user add'>, 'names' | 'like'>,
): Promise<CommandResult> {
  const { terminal } = context;
  const plan = await readPlan(context);
  const until = parseUntilOption(given, context);
  const permissions = parsePrefixOptions(context, given);
  const like = await grantsOfModel(context, given);
  const roles = like?.roles ?? (permissions.length === 0 ? await rolesOf(context, given) : (given.role ?? []));
  const csr = await readCsrFile(given.file);
  const names = subjectValues(csr, 'CN').filter((name) => userNameRule(name) === undefined);
  const other = given.names?.find((name) => !names.includes(name));
  if (other !== undefined)
    throw usageError(describeOtherRequester(csr, other), `ask for a new one: quorate user request ${other}`);
  for (const line of describeCsr(csr)) terminal.say(line);
  const present = await observeUserAccess(openWorkspace(context, plan), names);
  if (present !== undefined)
    printBeforeApproval(context, present, names, like ?? { roles, until: endDatesOf(roles, until) });
  const prefixes = formatPermissions(rightsIn(permissions));
  if (prefixes.length > 0) terminal.say(`access:      ${prefixes.join(', ')}`);
  await confirmKeyFingerprint(context, given, csr, [...roles, ...prefixes]);
  terminal.holdMessages();
  const approved = await approveRequest(openWorkspace(context, plan), {
    csr,
    roles,
    permissions,
    grants: like && new Map(names.map((each) => [each, like])),
    until,
    isPermanent: given.until === noEndDate,
    beforeAuth: given.beforeAuth,
  });
  const { name, fingerprint, spoken, difference } = approved;
  const verifications = await verifyAddedUsers(approved);
  terminal.say(`issued a certificate for ${name}, with the key ${spoken}`);
  terminal.next(`send the kit to ${name}: it contains everything except their private key`);
  return {
    json() {
      const [user] = approved.added.map((each) => addedJson(approved, each));
      return { ...user, fingerprint, spoken, difference, verifications: verificationsJson(verifications) };
    },
    text() {
      for (const path of kitPathsOf(approved)) terminal.resultForScripts(path);
    },
    summary: await summarizeAdded(context, approved, verifications),
  };
}
