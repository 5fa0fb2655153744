// Decides `user grant` and `user revoke`. Only the user's own roles are edited, so no other user's access changes.
// Pure.

import { isDeepStrictEqual } from 'node:util';
import { type RoleReport, reportAccess, type UserReport } from '../../access/desired/report.ts';
import { toPlanPermission } from '../../access/export.ts';
import { approvedUsers } from '../../access/history/log.ts';
import { effectiveRolePermissions } from '../../access/users-and-roles.ts';
import {
  coversPermissions,
  fromPlanPermission,
  type Permission,
  toEffectivePermissions,
  unionPermissions,
} from '../../members/client/permissions.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import { rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { earlierEndDate, endsBefore, grantExpiry, isSameEnd, namesEndDate, toPlanExpiry } from '../../plan/until.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded, quoteValue } from '../../util/format.ts';
import { didYouMean } from '../../util/nearest.ts';
import { AccessDecision } from './decision.ts';
import { presentEndOfPermission, presentEndOfRole, refuseEndedAccess } from './end-dates.ts';
import { allowsWriting, ownRoleName, ownRolesOf } from './own-role.ts';
import {
  conflictHint,
  describePermissions,
  findConflicts,
  isSameRange,
  rightsIn,
  withoutStoredPermissions,
} from './prefixes.ts';
import { invalidAnswerError, requireRole } from './refusals.ts';
import type { AccessState } from './state.ts';

export interface GrantRequest {
  readonly user: string;
  readonly roles: readonly string[];
  readonly permissions: readonly PlanPermission[];
  /** The end date of a grant, in the plan's format. */
  readonly until?: string | undefined;
  /** Whether the command says `never`. */
  readonly isPermanent?: boolean;
}

const followsGroupsError = (user: string): WizardError =>
  invalidAnswerError(
    `the roles of ${user} follow their groups`,
    'change the groups at the provider, or portal.signIn in the plan',
  );

interface Holder {
  readonly name: string;
  readonly owner: UserReport['owner'];
  /** The user's roles in the plan or the store. */
  readonly grants: readonly RoleReport[];
  /** The roles that no other user has. */
  readonly own: readonly string[];
}

/**
 * Looks up the user whose access is to be changed. It throws `answer-refused` if the user is root or does not exist.
 */
function findHolder({ plan, facts, history, unreachable }: AccessState, name: string): Holder {
  if (name === rootUserAndRole) throw invalidAnswerError('root always has all permissions', 'choose another user');
  const approved = [...approvedUsers(history).keys()];
  const [found] = reportAccess(facts, unreachable === undefined, [name]);
  const logged = unreachable === undefined ? undefined : facts.log.users.get(name)?.claim?.owner;
  const known = found?.owner ?? (logged === 'plan' ? logged : undefined);
  const owner = approved.includes(name) && (known ?? 'store') === 'store' ? 'request' : known;
  if (owner !== undefined) return { name, owner, grants: found?.grants ?? [], own: ownRolesOf(plan, facts, name) };
  const meant = facts.plan?.roles.has(name)
    ? 'that is a role: name the user first, and then their roles'
    : didYouMean(name, [...usersOf(plan).map((user) => user.name), ...approved]);
  throw invalidAnswerError(`there is no user ${quoteValue(name)}`, meant ?? `${command('user list')} shows all users`);
}

/**
 * Refuses a grant to a user whose roles come from single sign-on, or who exists only in the store. A role that the user
 * got by request is allowed, because a single sign-on user keeps it beside the roles of their groups.
 */
function requireGrantable({ name, owner, grants }: Holder, role?: string): void {
  if (grants.some((grant) => grant.role === role && grant.source === 'request')) return;
  if (owner === 'sign-in') throw followsGroupsError(name);
  if (owner === 'store')
    throw invalidAnswerError(
      `${quoteIfNeeded(name)} is a user of the store, but not of the plan, and can only lose whole roles`,
      `${command('user revoke', name, 'ROLE')} revokes one, and ${command('user add', name, '--role', 'ROLE')} adds the user to the plan`,
    );
}

const isAmong = (permissions: readonly PlanPermission[], wanted: Permission): boolean =>
  permissions.map(fromPlanPermission).some((each) => each.access === wanted.access && isSameRange(each, wanted));

/** Returns the role's permissions in the plan and in the store. */
const permissionsOf = (decision: AccessDecision, role: string): readonly Permission[] => [
  ...decision.plannedPermissions(role),
  ...decision.permissionsInEffect(role),
];

type PrefixGrant = Pick<GrantRequest, 'permissions' | 'until'>;

/**
 * Finds one of the user's own roles to which the permissions can be added. An end date applies to a whole role, so the
 * dates have to match, and a read-only role stays read-only. A role is skipped if the history has another end date
 * than the plan, or if the user lacks it in the store, as after a restore or a change with etcdctl, and would gain more
 * than these permissions.
 */
function findExtensibleRole(
  decision: AccessDecision,
  { name: user, own, grants }: Holder,
  { permissions, until }: PrefixGrant,
): string | undefined {
  const entry = decision.user(user);
  const { store } = decision.state.facts;
  const lasting = grants.filter((grant) => grant.state !== 'pending' && !endsBefore(grant.until, until));
  const harmless = lasting
    .map(({ role }) => effectiveRolePermissions(store, role))
    .reduce(unionPermissions, rightsIn(permissions));
  const fits = ({ role, state, source, until: present }: RoleReport): boolean => {
    const planned = entry !== undefined && source === 'plan' ? grantExpiry(entry, role) : present;
    if (state === 'overdue' || [present, planned].some((date) => !isSameEnd(date, until))) return false;
    const rights = toEffectivePermissions(decision.permissionsInEffect(role));
    return state !== 'pending' || coversPermissions(harmless, rights);
  };
  return own
    .filter((name) => grants.some((grant) => grant.role === name && fits(grant)))
    .flatMap((name) => decision.role(name) ?? [])
    .find((role) => allowsWriting(role.permissions) || !allowsWriting(permissions))?.name;
}

/**
 * Grants permissions through one of the user's own roles.
 * @param existing - The role to extend. If it is undefined, a role is created.
 * @returns The role's name.
 */
function grantThroughRole(
  decision: AccessDecision,
  holder: Holder,
  { permissions, until }: PrefixGrant,
  existing: string | undefined,
): string {
  requireGrantable(holder);
  const isTaken = (role: string): boolean => decision.hasRole(role) || decision.roles.has(role);
  const name = existing ?? ownRoleName(holder.name, permissions, { has: isTaken });
  if (existing === undefined) decision.createRole({ name, owner: holder.name, permissions });
  else decision.widenRole(name, permissions);
  decision.grantRole(holder.name, name, until);
  return name;
}

/** Removes permissions from one of the user's own roles, and deletes the role if that leaves it empty. */
function narrowOwnRole(decision: AccessDecision, user: string, role: string, revoked: readonly PlanPermission[]): void {
  decision.narrowRole(role, revoked);
  if (permissionsOf(decision, role).length > 0) return;
  decision.revokeRole(user, role);
  decision.deleteRole(role);
}

/**
 * Grants the requested permissions. A permission that the user already has is moved out of their other own roles, so
 * that the new end date replaces the old one.
 */
function grantPrefixes(decision: AccessDecision, holder: Holder, request: GrantRequest): void {
  const { permissions, roles } = request;
  const hasNothingElse = (role: string): boolean =>
    decision.role(role) !== undefined && permissionsOf(decision, role).every((each) => isAmong(permissions, each));
  const existing = findExtensibleRole(decision, holder, request) ?? holder.own.find(hasNothingElse);
  const granting = grantThroughRole(decision, holder, request, existing);
  for (const role of holder.own.filter((name) => name !== granting && !roles.includes(name))) {
    const moved = permissions.filter((each) => permissionsOf(decision, role).some((held) => isAmong([each], held)));
    if (moved.length > 0) narrowOwnRole(decision, holder.name, role, moved);
  }
}

/** Groups the permissions of a grant without a date. Those that the user has keep their dates. */
function groupByEndDate(decision: AccessDecision, { user, permissions }: GrantRequest, usual: string | undefined) {
  return Map.groupBy(permissions, (each) => {
    const permission = fromPlanPermission(each);
    const present = presentEndOfPermission(decision, user, permission);
    refuseEndedAccess(decision.state, user, `the permission ${describePermissions([permission])}`, present);
    return earlierEndDate(present, usual);
  });
}

/** Whether the user already has an end date for everything that the request names. */
export function hasEndDatesFor(state: AccessState, { user, roles, permissions }: GrantRequest): boolean {
  const decision = new AccessDecision(state);
  return ![
    ...roles.map((role) => presentEndOfRole(state, user, role)),
    ...permissions.map((each) => presentEndOfPermission(decision, user, fromPlanPermission(each))),
  ].includes(undefined);
}

/**
 * Decides the changes for `user grant`.
 * @param usual - The end date of new access if the request has none.
 */
export function decideGrant(state: AccessState, request: GrantRequest, usual?: string): AccessDecision {
  const { user, roles, permissions } = request;
  const isDated = namesEndDate(request);
  const holder = findHolder(state, user);
  for (const role of roles) if (role !== rootUserAndRole) requireRole(state.plan, role);
  const decision = new AccessDecision(state);
  decision.allow(roles, permissions);
  const groups = isDated ? Map.groupBy(permissions, () => request.until) : groupByEndDate(decision, request, usual);
  for (const [until, group] of groups) grantPrefixes(decision, holder, { ...request, permissions: group, until });
  for (const role of roles) {
    requireGrantable(holder, role);
    decision.grantRole(user, role, isDated ? request.until : usual);
  }
  if (isDated) decision.redated.set(user, decision.granted.get(user) ?? []);
  return decision;
}

/** Throws `answer-refused` if the role root or a permission for another range would still give the revoked access. */
function requireRevocable(
  decision: AccessDecision,
  user: string,
  held: readonly RoleReport[],
  revoked: readonly PlanPermission[],
): void {
  const all = held.flatMap(({ role }) => decision.permissionsInEffect(role));
  for (const { role } of held) {
    if (role === rootUserAndRole) throw wholeRoleError(user, role);
    const conflicts = findConflicts(decision.permissionsInEffect(role), revoked, all);
    if (conflicts.length > 0)
      throw invalidAnswerError(
        `${user} would still have ${describePermissions(conflicts)}, through the role ${quoteIfNeeded(role)}`,
        conflictHint(conflicts),
      );
  }
}

const wholeRoleError = (user: string, role: string): WizardError =>
  invalidAnswerError(
    `${user} has this access through the role ${quoteIfNeeded(role)}, which can't be divided`,
    `to revoke the whole role: ${command('user revoke', user, role)}`,
  );

function revokeRole(decision: AccessDecision, { name, grants }: Holder, role: string): void {
  if (grants.some((grant) => grant.role === role && grant.source === 'sign-in')) throw followsGroupsError(name);
  decision.revokeRole(name, role);
}

/**
 * Takes a shared role away from the user. The user keeps the role's other permissions in a role of their own, with the
 * same end date.
 */
function leaveSharedRole(
  decision: AccessDecision,
  holder: Holder,
  grant: RoleReport,
  revoked: readonly PlanPermission[],
): void {
  const { role, state, until } = grant;
  const rest = withoutStoredPermissions(decision.permissionsInEffect(role), revoked);
  const kept = {
    permissions: rest.flatMap((each) => toPlanPermission(each) ?? []),
    until: until && toPlanExpiry(until),
  };
  if (kept.permissions.length < rest.length) throw wholeRoleError(holder.name, role);
  revokeRole(decision, holder, role);
  const existing = findExtensibleRole(decision, holder, kept);
  // If the plan has withdrawn the role, the user gets no copy of it, unless an interrupted run has already planned that
  // copy.
  const isPlanned =
    existing !== undefined &&
    coversPermissions(toEffectivePermissions(decision.plannedPermissions(existing)), rightsIn(kept.permissions));
  const note = `the role ${quoteIfNeeded(role)} is unchanged; ${holder.name} no longer has it`;
  if (rest.length === 0 || (state === 'overdue' && !isPlanned)) decision.notes.push(note);
  else {
    const copy = grantThroughRole(decision, holder, kept, existing);
    decision.notes.push(
      `${note}, and keeps the other permissions in ${copy}; later changes of the role don't apply to them`,
    );
  }
}

/** Revokes permissions from the user. Narrower permissions within a revoked range stay. */
function revokePrefixes(decision: AccessDecision, holder: Holder, revoked: readonly PlanPermission[]): void {
  const { name, own, grants } = holder;
  const held = grants.filter(({ state }) => state !== 'pending');
  requireRevocable(decision, name, held, revoked);
  const isAffected = (permissions: readonly Permission[]): boolean =>
    !isDeepStrictEqual(withoutStoredPermissions(permissions, revoked), permissions);
  for (const role of own) if (isAffected(permissionsOf(decision, role))) narrowOwnRole(decision, name, role, revoked);
  for (const grant of held.filter(({ role }) => !own.includes(role)))
    if (isAffected(decision.permissionsInEffect(grant.role))) leaveSharedRole(decision, holder, grant, revoked);
}

/** Decides the changes for `user revoke`. */
export function decideRevocation(state: AccessState, { user, roles, permissions }: GrantRequest): AccessDecision {
  const holder = findHolder(state, user);
  const decision = new AccessDecision(state);
  decision.revoked.set(user, []);
  if (permissions.length > 0) revokePrefixes(decision, holder, permissions);
  for (const role of roles) {
    const wasHeld = state.history.some((event) => event.user === user && event.role === role);
    if (role !== rootUserAndRole && !wasHeld && !decision.hasRole(role)) requireRole(state.plan, role);
    revokeRole(decision, holder, role);
  }
  return decision;
}
