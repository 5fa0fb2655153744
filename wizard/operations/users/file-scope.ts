// Works out what DIR's files contain after a decision: what was in effect before plus that decision, without pending
// edits of the plan.

import { byName } from '../../access/desired/facts.js';
import { toPlanPermission } from '../../access/export.js';
import { unloggedUser } from '../../access/history/log.js';
import { readRoster } from '../../access/records/roster.js';
import type { FileScope } from '../../artifacts/scope.js';
import {
  arePermissionsEqual,
  coversPermissions,
  fromPlanPermission,
  type Permission,
  toEffectivePermissions,
} from '../../client/permissions.js';
import { type Role, rootUserAndRole, type User } from '../../plan/plan.js';
import { grantExpiry } from '../../plan/until.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { Workspace } from '../../workspace.js';
import { filterUsersWithPassword } from '../credentials/password.js';
import type { AccessDecision } from './decision.js';
import { readKitFields } from './kit-fields.js';
import { isSameRange } from './prefixes.js';
import { rolesInEffect } from './state.js';

/** The roles of each user when their files were last written. */
type WrittenUsers = ReadonlyMap<string, { readonly roles: readonly string[] }>;

/**
 * Returns a role as DIR's files should have it after the decision. That is the plan's entry if it is in effect, and
 * otherwise the permissions in effect, without direct grants.
 */
export function roleAfter(decision: AccessDecision, name: string): Role | undefined {
  const { state, storedRoles } = decision;
  if (storedRoles.has(name) && storedRoles.get(name) === undefined) return undefined;
  const planned = decision.plannedPermissions(name);
  const earlier = state.facts.plan?.everDeclared?.roles.get(name);
  if (decision.role(name) === undefined && earlier === undefined) return undefined;
  const declared = toEffectivePermissions([...planned, ...(earlier ?? [])]);
  const inEffect = decision
    .permissionsInEffect(name)
    .filter((each) => coversPermissions(declared, toEffectivePermissions([each])));
  const isAsPlanned = arePermissionsEqual(toEffectivePermissions(inEffect), toEffectivePermissions(planned));
  if (isAsPlanned || name === rootUserAndRole) return decision.role(name);
  // A pending edit that narrows a permission looks as if it were in effect, because the old permission covers it. Leave
  // it out.
  const applied = [
    ...(earlier ?? []),
    ...(state.facts.store.roles.get(name) ?? []),
    ...decision.allowed.permissions.map(fromPlanPermission),
  ];
  const isPending = (permission: Permission): boolean =>
    !applied.some((each) => isSameRange(each, permission)) &&
    coversPermissions(
      toEffectivePermissions(inEffect.filter((each) => each !== permission)),
      toEffectivePermissions([permission]),
    );
  return {
    name,
    permissions: inEffect.filter((each) => !isPending(each)).flatMap((each) => toPlanPermission(each) ?? []),
  };
}

/**
 * Returns the roles of a user who has no entry in the plan. That is either root, which the plan need not declare, or a
 * user whose entry was deleted, who gets new roles through the history.
 */
function grantsWithoutEntry({ events }: AccessDecision, name: string): Pick<User, 'roles' | 'until'> {
  if (name === rootUserAndRole) return { roles: [rootUserAndRole] };
  const grants = events.filter(({ kind, user }) => kind === 'granted' && user === name);
  const dates = grants.flatMap(({ role, until }) => (until === undefined ? [] : [[role, until]]));
  return { roles: grants.flatMap(({ role }) => role ?? []), until: Object.fromEntries(dates) };
}

/**
 * Returns the user's roles and end dates after the decision. A role that was added or deleted by editing the plan
 * counts only once the store or DIR's files have that edit.
 */
function grantsAfter(
  decision: AccessDecision,
  name: string,
  written: readonly string[],
): Pick<User, 'roles' | 'until'> {
  const { state, granted, revoked, redated } = decision;
  const planned = decision.user(name) ?? grantsWithoutEntry(decision, name);
  const held = rolesInEffect(state, name) ?? written;
  const { open, ended } = state.facts.log.users.get(name) ?? unloggedUser;
  const isGranted = (role: string): boolean => granted.get(name)?.includes(role) === true;
  // An expired role stays in the files. Deleting its end date from the plan is a pending edit, and must not make it
  // active there again.
  const isRevived = (role: string): boolean => ended.has(role) && grantExpiry(planned, role) === undefined;
  const isApplied = (role: string): boolean => held.includes(role) || (written.includes(role) && !isRevived(role));
  const kept = written.filter((role) => held.includes(role) && !revoked.get(name)?.includes(role));
  const roles = [...new Set([...planned.roles.filter((role) => isGranted(role) || isApplied(role)), ...kept])];
  const dates = roles.flatMap((role) => {
    const logged = redated.get(name)?.includes(role) ? undefined : open.find((grant) => grant.role === role);
    const until = logged !== undefined && logged.source !== 'store' ? logged.until : grantExpiry(planned, role);
    return until === undefined ? [] : [[role, until]];
  });
  return { roles, until: Object.fromEntries(dates) };
}

/** The users whom the decision names, and the holders of the roles that it changes. */
function affectedUsers(decision: AccessDecision, written: WrittenUsers): readonly string[] {
  const { state, users, granted, revoked, kits, storedRoles } = decision;
  const holders = [...written].flatMap(([name, { roles }]) =>
    (rolesInEffect(state, name) ?? []).concat(roles).some((role) => storedRoles.has(role)) ? name : [],
  );
  const isAdded = (name: string): boolean => granted.has(name) && decision.user(name) !== undefined;
  const named = [...users.keys(), ...granted.keys(), ...revoked.keys()];
  return [...new Set([...named.filter((name) => written.has(name) || isAdded(name)), ...kits.keys(), ...holders])];
}

/** Finds the kits that a decision creates or completes, and the entries from which its files are rendered. */
export async function fileScopeOf(
  workspace: Workspace,
  decision: AccessDecision,
  endsAccess: boolean,
): Promise<FileScope> {
  const { plan, dir, now } = workspace;
  const { state, kits, storedRoles } = decision;
  const written = byName((await readRoster(plan, dir, now())).users);
  const removed = [...decision.users].flatMap(([name, user]) => (user === undefined ? name : []));
  const names = affectedUsers(decision, written).filter((name) => !removed.includes(name));
  // A user who was added by editing the plan gets their kit when a command first grants them access.
  const named = new Set(names.filter((name) => kits.has(name) || !(endsAccess || written.has(name))));
  const withPassword = new Set(await filterUsersWithPassword(workspace, names));
  const users = await mapConcurrent(names, async (name): Promise<User> => {
    const planned = decision.user(name);
    // Ignore existing files for a new user, because they belong to a former user with the same name.
    const isNewUser = planned !== undefined && !state.facts.plan?.users.has(name);
    if (isNewUser) return planned;
    const ofKit = await readKitFields(dir, name, planned);
    const isNewKit = ofKit === undefined && named.has(name);
    const password = withPassword.has(name) || (isNewKit ? planned : kits.get(name))?.password === true;
    const grants = grantsAfter(decision, name, written.get(name)?.roles ?? []);
    return { ...(ofKit ?? planned), ...kits.get(name), ...grants, name, password };
  });
  const roleNames = new Set([...storedRoles.keys(), ...users.flatMap(({ roles }) => roles)]);
  const access = {
    users: new Map([...byName(users), ...removed.map((name) => [name, undefined] as const)]),
    roles: new Map([...roleNames].map((name) => [name, roleAfter(decision, name)])),
  };
  return { users: [...named], access, endsAccess };
}
