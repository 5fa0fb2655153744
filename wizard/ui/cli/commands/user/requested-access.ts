import { pathExists } from '#pki';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import { findRevokedKits } from '../../../../operations/credentials/certificates.ts';
import { chooseRows, grantsLike, type RowChoice } from '../../../../operations/users/copied-access.ts';
import {
  monitoringSteps,
  parseApplication,
  requireValidName,
  type UserGrants,
  type UserRequest,
} from '../../../../operations/users/new-user.ts';
import { readStateOfUsers } from '../../../../operations/users/state.ts';
import { rootUserAndRole } from '../../../../plan/plan.ts';
import { endsBefore, grantExpiry } from '../../../../plan/until.ts';
import { checkEach } from '../../../../util/errors/check-each.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { findPlan, requirePlanFile } from '../plan-file.ts';
import { readUserList } from '../portal/user-list.ts';
import { parsePrefixOptions } from '../role/permissions.ts';
import { noEndDate, parseUntilOption } from '../until.ts';

/** Returns the roles from `--role`. Fails if there are none, with a hint that lists the plan's roles. */
export async function rolesOf(
  context: Context,
  { role }: Options<'user add' | 'user approve'>,
  userName = '',
): Promise<readonly string[]> {
  const roles = role ?? [];
  if (roles.length > 0) return roles;
  const planned = (await findPlan(context))?.access.roles.map(({ name }) => name) ?? [];
  throw usageError('the user needs a role', [
    ...monitoringSteps(userName),
    { text: `add --role ROLE, with one of ${formatNames([...planned, rootUserAndRole])}` },
    { text: 'or add --read PREFIX or --readwrite PREFIX, which creates one' },
  ]);
}

type Given = Options<'user add'>;

/** The options that can't be combined with each of these. */
const exclusions = {
  like: ['role', 'read', 'write', 'readwrite', 'from', 'for'],
  from: ['csr', 'for', 'passwordStdin'],
  csr: ['for', 'password', 'passwordStdin', 'longLived', 'pack'],
} as const satisfies Partial<Record<keyof Given, readonly (keyof Given)[]>>;

const flagOf = (option: string): string => `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

export function refuseMixedOptions(given: Given): void {
  const mixed = Object.entries(exclusions).flatMap(([option, others]) =>
    given[option as keyof Given] === undefined
      ? []
      : others.flatMap((other) => (given[other] === undefined ? [] : `${flagOf(option)} excludes ${flagOf(other)}`)),
  );
  if (mixed.length > 0) throw usageError(mixed.join('; '), 'use only one of them');
  if (given.from !== undefined && given.names?.length)
    throw usageError('--from excludes names', 'add them to the file');
}

/** Returns the access of the user whom `--like` names. `--until` may shorten it. */
export async function grantsOfModel(
  context: Context,
  given: Pick<Given, 'like' | 'until'>,
): Promise<UserGrants | undefined> {
  if (given.like === undefined) return undefined;
  const limit = parseUntilOption(given, context);
  const state = await readStateOfUsers(await reopenWorkspace(context), [given.like]);
  const grants = grantsLike(state, given.like, limit);
  const sooner = grants.roles.filter((role) => endsBefore(grantExpiry(grants, role), limit));
  if (given.until !== undefined && sooner.length > 0)
    context.terminal.warn(
      `--until does not extend ${formatNames(sooner)} beyond the end date of ${given.like}; to do that: ${command('user grant NAME ROLE --until DATE')}`,
    );
  return grants;
}

/** If the command packs the kits of existing users, and says nothing about their access, returns the roles they keep. */
async function grantsOfPackedUsers(
  context: Context,
  { names = [], pack, role, until }: Given,
): Promise<RowChoice['grants'] | undefined> {
  if (pack === undefined || role !== undefined || until !== undefined) return undefined;
  const users = (await findPlan(context))?.access.users.filter(({ name }) => names.includes(name)) ?? [];
  return users.length < new Set(names).size
    ? undefined
    : new Map(users.map(({ name, roles }) => [name, { roles, takenFrom: 'user' }]));
}

async function readRows(context: Context, given: Given, file: string): Promise<RowChoice> {
  const rows = await readUserList(context, given, file);
  const names = rows.map(({ name }) => name);
  const state = await readStateOfUsers(await reopenWorkspace(context), names);
  const planned = names.filter((name) => state.facts.plan?.users.has(name));
  return chooseRows(state, rows, await findRevokedKits(context.dir, planned));
}

export interface RequestedUsers {
  readonly names: readonly string[];
  readonly request: UserRequest;
  readonly skipped: RowChoice['skipped'];
  /** Whether the users exist, and only their kits are to be packed. */
  readonly onlyPacks: boolean;
}

export async function parseRequest(context: Context, given: Given): Promise<RequestedUsers> {
  const base = { longLived: given.longLived === true, beforeAuth: given.beforeAuth, roles: [], permissions: [] };
  if (given.from !== undefined) {
    const { grants, skipped } = await readRows(context, given, given.from);
    const names = [...grants.keys()];
    return { names, request: { ...base, name: names[0] ?? '', grants }, skipped, onlyPacks: false };
  }
  const names = [...new Set(given.names)];
  const [name] = names;
  if (name === undefined)
    throw usageError('the name of the user is missing', [
      { command: ['user', 'add', 'NAME', '--role', 'ROLE'] },
      { text: 'for the users of a spreadsheet', command: ['user', 'add', '--from', 'FILE'] },
    ]);
  if (/\.csv$/i.test(name) && (await pathExists(name)))
    throw usageError(`${name} is a file, not a user`, [{ command: ['user', 'add', '--from', name] }]);
  const application = parseApplication(given.for);
  const permissions = parsePrefixOptions(context, given);
  const needsRole = application === undefined && permissions.length === 0 && given.like === undefined;
  const packed = needsRole ? await grantsOfPackedUsers(context, given) : undefined;
  const roles = needsRole && packed === undefined ? await rolesOf(context, given, name) : (given.role ?? []);
  const until = parseUntilOption(given, context);
  await requirePlanFile(context);
  await checkEach(names, requireValidName);
  const like = await grantsOfModel(context, given);
  const grants = like === undefined ? packed : new Map(names.map((each) => [each, like]));
  const request = {
    ...base,
    name,
    roles,
    grants,
    permissions,
    application,
    until,
    isPermanent: given.until === noEndDate,
  };
  return { names, request, skipped: [], onlyPacks: packed !== undefined };
}
