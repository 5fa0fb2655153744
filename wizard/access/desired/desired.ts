// The one answer to who should have which access. Pure.

import { isDeepStrictEqual } from 'node:util';
import { rootUserAndRole } from '../../plan/plan.js';
import { type NewAccessEvent, unknownAuthor } from '../history/events.js';
import { newPortalUser, type PortalUser } from '../records/people.js';
import type { UsersAndRoles } from '../users-and-roles.js';
import { type AccessFacts, allNames } from './facts.js';
import { type AccessFilter, isExact } from './filter.js';
import { abandonedRoles, desiredRoles } from './roles.js';
import { groupRoleEvents, rolesOfRecord } from './sign-in.js';
import {
  type Grant,
  hasEnded,
  isAfterRemoval,
  isOfPortal,
  type ResolvedUser,
  recordedRoles,
  resolveUser,
} from './user.js';

export interface DesiredAccess {
  /** The users and roles that the store should have. */
  readonly target: UsersAndRoles;
  /** To be logged before the store is changed. */
  readonly decisions: readonly NewAccessEvent[];
  /** The portal's records that change with the store, by name. Undefined deletes one. */
  readonly records: ReadonlyMap<string, PortalUser | undefined>;
  /** The users that the filter selects. */
  readonly users: readonly ResolvedUser[];
}

interface Context {
  readonly facts: AccessFacts;
  readonly filter: AccessFilter;
  exists(role: string): boolean;
}

/** Whether a role exists among these. The role root works without having been created. */
export const existsAmong =
  (roles: UsersAndRoles['roles']) =>
  (role: string): boolean =>
    role === rootUserAndRole || roles.has(role);

export function desiredAccess(facts: AccessFacts, filter: AccessFilter): DesiredAccess {
  const roles = desiredRoles(facts, filter);
  const context = { facts, filter, exists: existsAmong(roles) };
  const target = new Map(facts.store.users);
  const records = new Map<string, PortalUser | undefined>();
  const decisions: NewAccessEvent[] = [];
  const users = (filter.users ?? allNames(facts)).map((name) => {
    const logged = resolveUser(facts, name, context.exists);
    const { user, events } = withGroupRoles(logged, context);
    decisions.push(...events);
    const held = isDeleted(user, context) ? undefined : rolesOf(user, user !== logged, context);
    if (held !== undefined) decisions.push(...unloggedGrants(logged, held, context));
    if (held === undefined) target.delete(name);
    else target.set(name, held.filter(context.exists));
    const record = recordOf(user, held, context);
    if (!isDeepStrictEqual(record, facts.records?.get(name))) records.set(name, record);
    return user;
  });
  if (filter.level === 'restored') for (const role of abandonedRoles(facts, target)) roles.delete(role);
  return { target: { roles, users: target }, decisions, records, users };
}

/** Applies a changed `portal.signIn.roles` without waiting for the user's next check. */
function withGroupRoles(user: ResolvedUser, { facts, exists }: Context) {
  const { claim, record, grants, isBehind } = user;
  const unchanged = { user, events: [] };
  if (facts.groupRoles === undefined || claim?.owner !== 'sign-in' || record === undefined || isBehind)
    return unchanged;
  const roles = rolesOfRecord(record, facts.groupRoles).filter(exists).sort();
  if (isDeepStrictEqual(roles, recordedRoles(user, exists, facts.now))) return unchanged;
  const requested = grants.filter(
    ({ role, source }) => source === 'request' && roles.length > 0 && !roles.includes(role),
  );
  const ofGroups = roles.map((role): Grant => ({ role, source: 'sign-in', until: undefined }));
  return {
    user: { ...user, grants: [...ofGroups, ...requested] },
    events: groupRoleEvents(user, claim.account, roles).map((event) => ({
      ...event,
      by: facts.groupRolesAuthor ?? event.by,
    })),
  };
}

/** Direct grants that are about to be revoked would otherwise leave no trace. A role that a restore has brought back is not one. */
function unloggedGrants(user: ResolvedUser, kept: readonly string[], { facts, filter }: Context): NewAccessEvent[] {
  const { name, logged, grants, isBehind } = user;
  if (!(isExact(filter) || filter.revoked?.has(name)) || facts.log.users.size === 0) return [];
  const isRolledBack = isBehind || filter.level === 'restored';
  const isLogged = (role: string): boolean =>
    [...logged.open, ...grants].some((grant) => grant.role === role) ||
    (isRolledBack ? logged.ended.has(role) : logged.ended.get(role) === 'request');
  return (facts.store.users.get(name) ?? [])
    .filter((role) => !kept.includes(role) && !isLogged(role))
    .map((role) => ({ kind: 'granted', user: name, role, source: 'store', by: unknownAuthor }));
}

function isDeleted(user: ResolvedUser, { facts: { plan }, filter }: Context): boolean {
  if (isOfPortal(user) || plan === undefined || plan.users.has(user.name)) return false;
  if (filter.level === 'prune') return true;
  if (filter.level === 'restored' && plan.everDeclared?.users.has(user.name)) return true;
  return filter.removals === true && user.removal?.fromStore === true && user.claim === undefined;
}

/** @returns undefined if the store should not have the user */
function rolesOf(user: ResolvedUser, hasNewGroupRoles: boolean, context: Context): readonly string[] | undefined {
  const { facts, exists } = context;
  const held = facts.store.users.get(user.name);
  const wanted = user.grants.flatMap((grant) => (hasEnded(grant, facts.now) || !exists(grant.role) ? [] : grant.role));
  const wasDecided = (role: string): boolean => hasNewGroupRoles && user.record?.roles.includes(role) === true;
  const kept = (held ?? []).filter(
    (role) => wanted.includes(role) || !(wasDecided(role) || isRevoked(user, role, context)),
  );
  const given = wanted.filter((role) => !kept.includes(role) && (hasNewGroupRoles || isGiven(user, role, context)));
  return held !== undefined || given.length > 0 || isCreatedWithoutRoles(user, context)
    ? [...kept, ...given]
    : undefined;
}

const isSelected = ({ name }: ResolvedUser, role: string, { roles, granted }: AccessFilter): boolean =>
  (granted?.get(name) ?? roles)?.includes(role) ?? true;

/** Whether a role is revoked that the user holds, and has no grant for. If not, it stays as a direct grant. */
function isRevoked(user: ResolvedUser, role: string, { facts, filter }: Context): boolean {
  const { name, claim, grants, logged, removal, isKnown, isBehind } = user;
  if (filter.revoked?.get(name)?.includes(role)) return true;
  const open = logged.open.find((grant) => grant.role === role);
  if (grants.some((grant) => grant.role === role) || (open !== undefined && hasEnded(open, facts.now))) return true;
  // Other users have no record that tells whether the end of a requested role has reached the store.
  if (claim?.owner !== 'request' && logged.ended.get(role) === 'request') return true;
  if (!isKnown) return false;
  if (isBehind) {
    const isDirect =
      open === undefined ? !logged.ended.has(role) : open.source === 'store' && isAfterRemoval(removal, open.from);
    if (!isDirect) return true;
  }
  if (claim?.owner === 'plan' && filter.removals === true && removal?.roles?.includes(role)) return true;
  if (filter.level === 'update' && claim?.owner === 'plan')
    return facts.plan?.everDeclared?.users.get(name)?.includes(role) === true;
  return isExact(filter) && isSelected(user, role, filter);
}

/** Whether a role is granted that the user has a grant for, and does not hold. If not, it may have been revoked directly. */
function isGiven(user: ResolvedUser, role: string, { facts, filter }: Context): boolean {
  if (filter.level === 'add' && isSelected(user, role, filter)) return true;
  const isRolledBack = user.isBehind || filter.level === 'restored';
  if (user.claim?.owner === 'sign-in' && isRolledBack && !facts.isLogCurrent) return false;
  if (isCatchingUp(user, facts)) return true;
  if (!user.isKnown || !isSelected(user, role, filter)) return false;
  return isExact(filter) || (filter.level === 'update' && !isOfPortal(user));
}

/** A user whose record alone is missing was not rolled back: the store's keys were deleted, with its copy of the log. */
const isCatchingUp = ({ name, isBehind, record }: ResolvedUser, { store, records }: AccessFacts): boolean =>
  isBehind && (record !== undefined || records?.has(name) === true || !store.users.has(name));

function isCreatedWithoutRoles({ claim, isKnown, isBehind }: ResolvedUser, { filter }: Context): boolean {
  return claim?.owner === 'plan' ? isKnown && filter.level !== 'decisions' : claim?.owner === 'request' && isBehind;
}

/** @param held the user's roles afterwards */
function recordOf(user: ResolvedUser, held: readonly string[] | undefined, context: Context): PortalUser | undefined {
  const { facts, filter, exists } = context;
  const { name, claim, isKnown, isBehind } = user;
  const stored = facts.records?.get(name);
  if (claim?.owner === 'plan' || (claim === undefined && held === undefined)) return undefined;
  if (claim === undefined || !isKnown) return stored;
  const record = user.record ?? (claim.account === undefined ? undefined : newPortalUser(name, claim, claim.account));
  if (record === undefined || (held === undefined && user.record === undefined)) return stored;
  // A role that could not be granted keeps the record behind the log.
  const isRolledBack = isCatchingUp(user, facts) || filter.level === 'restored';
  const roles = recordedRoles(user, exists, facts.now).filter((role) => !isRolledBack || held?.includes(role));
  if (claim.owner === 'request' || !(isBehind || filter.level === 'restored')) return { ...record, roles };
  const { groups: _, ...withoutGroups } = record;
  return { ...withoutGroups, roles, isStale: true };
}

/** The users for whom the level `decisions` has work, as far as log and records tell. `store` needs only its roles. */
export function usersWithPendingDecisions(facts: AccessFacts): readonly string[] {
  const exists = existsAmong(facts.store.roles);
  return allNames(facts).filter((name) => {
    const { isBehind, logged } = resolveUser(facts, name, exists);
    return isBehind || logged.open.some((grant) => hasEnded(grant, facts.now));
  });
}
