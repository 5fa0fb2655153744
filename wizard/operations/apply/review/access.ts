// Lists who gains and who loses access through the users, roles and administrators of a plan.

import { coversIntervals } from '#cluster';
import { compareAccess, declaredAccess, type RoleComparison, type UserComparison } from '../../../access/comparison.ts';
import { formatPermissions } from '../../../access/format-keys.ts';
import { formatRole } from '../../../access/preview.ts';
import { effectiveUserPermissions, toUsersAndRoles } from '../../../access/users-and-roles.ts';
import { engineFor } from '../../../members/engine/engines.ts';
import { entryPath } from '../../../plan/differences.ts';
import { type Plan, rootUserAndRole, type User, usersOf } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames, quoteIfNeeded } from '../../../util/format.ts';
import { automaticChange, type Change } from '../../edits/change.ts';
import { effectsOnRole, effectsOnUser, userRemoval } from '../access-changes.ts';
import type { ListedChange } from './fields.ts';

/** Names everyone to whom the plan gives a role. The list is never cut, because a review must show every gain. */
function holdersOf(plan: Plan, role: string): readonly string[] {
  const { signIn, requests } = plan.portal ?? {};
  const groups = Object.entries(signIn?.roles ?? {}).filter(([, roles]) => roles.includes(role));
  return [
    ...plan.access.users.filter(({ roles }) => roles.includes(role)).map(({ name }) => quoteIfNeeded(name)),
    ...groups.map(([group]) => `the group ${quoteIfNeeded(group)}`),
    ...(requests?.roles.includes(role) ? ['users who request it at the portal'] : []),
  ];
}

function compareRole(base: Plan, plan: Plan, role: RoleComparison): ListedChange[] {
  const { name, before, after, gained, lost } = role;
  const path = entryPath('access.roles', name);
  const action = before === undefined ? 'add' : after === undefined ? 'remove' : 'change';
  const effects = effectsOnRole(role).join(', ');
  if (action === 'change' && effects === '') return [];
  const holders = (label: string, of: Plan): string =>
    `${label} ${holdersOf(of, name).join(', ') || 'no user of the plan'}`;
  const effect = [
    ...(action === 'remove' ? ['is deleted'] : []),
    effects || 'has no permissions',
    ...(formatPermissions(gained).length > 0 ? [holders('more access for', plan)] : []),
    ...(formatPermissions(lost).length > 0 ? [holders('less access for', base)] : []),
  ].join('; ');
  const fields = [action === 'change' ? `${path}.permissions` : path];
  return [{ ...automaticChange('role', action, `role ${quoteIfNeeded(name)}`, effect), fields }];
}

const keyPlaces = {
  dir: 'a key in DIR',
  elsewhere: 'a key of their own',
  portal: 'certificates from the portal',
  existing: 'a certificate from before the adoption',
} as const;

/** Describes the edits of a user's credentials, with the fields that they are in. */
function compareCredentials(before: User | undefined, after: User): (readonly [field: string, effect: string])[] {
  const [oldKey, key] = [keyPlaces[before?.key ?? 'dir'], keyPlaces[after.key ?? 'dir']];
  const validity = after.longLived
    ? 'gets a certificate that lasts as long as the CA'
    : 'gets no more long-lived certificates';
  return [
    ...(key === oldKey ? [] : [['key', before ? `uses ${key} instead of ${oldKey}` : `uses ${key}`] as const]),
    ...(Boolean(before?.longLived) === Boolean(after.longLived) ? [] : [['longLived', validity] as const]),
  ];
}

function describeGainedRoles({ gained }: UserComparison): string[] {
  return gained.map((held) => {
    const allowed = held.role === rootUserAndRole ? 'everything' : formatPermissions(held.allowed).join(', ');
    return `${formatRole(held)} allows ${allowed || 'nothing'}`;
  });
}

function compareUser(user: UserComparison, before: User | undefined, after: User | undefined): ListedChange[] {
  const { name, gained, lost, redated, password } = user;
  const path = entryPath('access.users', name);
  if (after === undefined) {
    const removal = userRemoval(name);
    return [{ ...removal, effect: [removal.effect, ...effectsOnUser(user)].join(', '), fields: [path] }];
  }
  const credentials = compareCredentials(before, after);
  const effects = [...effectsOnUser(user), ...credentials.map(([, effect]) => effect)].join(', ');
  const effect = [effects || 'has no roles', ...describeGainedRoles(user)].join('; ');
  const subject = `user ${quoteIfNeeded(name)}`;
  if (before === undefined) return [{ ...automaticChange('user', 'add', subject, effect), fields: [path] }];
  if (effects === '') return [];
  const fields = [
    ...(gained.length + lost.length > 0 ? ['roles'] : []),
    ...[...gained, ...lost, ...redated].map(({ role }) => `until.${role}`),
    ...(password === undefined ? [] : ['password']),
    ...credentials.map(([field]) => field),
  ];
  return [{ ...automaticChange('user', 'change', subject, effect), fields: fields.map((field) => `${path}.${field}`) }];
}

export function compareUsersAndRoles(base: Plan, plan: Plan): readonly ListedChange[] {
  const usersByName = (of: Plan) => new Map(usersOf(of).map((user) => [user.name, user]));
  const [before, after] = [usersByName(base), usersByName(plan)];
  const passwords = [...after.values()]
    .filter(({ name, password }) => password !== (before.get(name)?.password ?? false))
    .map(({ name, password }) => [name, password ? 'set' : 'removed'] as const);
  const { roles, users } = compareAccess(declaredAccess(base), declaredAccess(plan), new Map(passwords));
  return [
    ...roles.flatMap((role) => compareRole(base, plan, role)),
    ...users.flatMap((user) => compareUser(user, before.get(user.name), after.get(user.name))),
  ];
}

/** Lists the restart that closes the watches of those who may read less with `plan`. */
export function listWatchRestart(base: Plan, plan: Plan): readonly Change[] {
  if (engineFor(plan).closesRevokedConnections) return [];
  const [before, after] = [toUsersAndRoles(base.access, new Date(0)), toUsersAndRoles(plan.access, new Date(0))];
  const withPassword = new Set(plan.access.users.flatMap(({ name, password }) => (password ? name : [])));
  const losers = base.access.users.filter(({ name, password }) => {
    const [had, has] = [effectiveUserPermissions(before, name), effectiveUserPermissions(after, name)];
    return (password && !withPassword.has(name)) || !coversIntervals(has.read, had.read);
  });
  if (losers.length === 0) return [];
  const subject = `watches of ${formatNames(losers.map(({ name }) => name))}`;
  return [automaticChange('auth', 'remove', subject, 'need a restart of the members, if any watch is open')];
}

/** Compares the administrators by key, because the key gives the access, and the name is only a label. */
export function compareAdmins(base: Plan, plan: Plan): readonly ListedChange[] {
  const onlyIn = ({ admins = [] }: Plan, other: Plan) =>
    admins.filter(({ key }) => !other.admins?.some((each) => each.key === key));
  const change = (action: 'add' | 'remove', name: string, effect: string): ListedChange => ({
    ...automaticChange('plan', action, `admin ${quoteIfNeeded(name)}`, effect),
    fields: [entryPath('admins', name), `${entryPath('admins', name)}.key`],
  });
  return [
    ...onlyIn(plan, base).map(({ name, key }) =>
      change(
        'add',
        name,
        `the key ${key} gains everything: it opens the copies of DIR, with the keys of the CA and of root`,
      ),
    ),
    ...onlyIn(base, plan).map(({ name, key }) => ({
      ...change('remove', name, `the key ${key} opens no further copies of DIR`),
      warning: `${quoteIfNeeded(name)} keeps the keys in earlier copies of DIR, until ${command('cert rotate-ca --new-keys')} replaces them`,
    })),
  ];
}
