// Decides which users and roles the store should have. Commands, the portal and upkeep all use this one decision. The
// functions are pure.

import { isDeepStrictEqual } from 'node:util';
import { rootUserAndRole } from '../../plan/plan.ts';
import { type NewAccessEvent, unknownAuthor } from '../history/events.ts';
import { groupByUser } from '../history/grants.ts';
import { asStale, newPortalUser, type PortalUser } from '../records/people.ts';
import type { UsersAndRoles } from '../users-and-roles.ts';
import { desiredDates, lacksEndDate } from './dates.ts';
import { type AccessFacts, allNames } from './facts.ts';
import { type AccessFilter, isExact } from './filter.ts';
import { desiredRoles } from './roles.ts';
import { groupRoleEvents, rolesOfRecord } from './sign-in.ts';
import {
  type Grant,
  hasEnded,
  isAfterRemoval,
  isOfPortal,
  type ResolvedUser,
  recordedRoles,
  resolveUser,
} from './user.ts';

export interface DesiredAccess {
  /** The users and roles that the store should have. */
  readonly target: UsersAndRoles;
  /** Events to add to the history before the store is changed. */
  readonly decisions: readonly NewAccessEvent[];
  /**
   * The portal's user records to write along with the change, by user name. Undefined means that the record is deleted.
   */
  readonly records: ReadonlyMap<string, PortalUser | undefined>;
  /** The users that the filter selects. */
  readonly users: readonly ResolvedUser[];
}

interface Context {
  readonly facts: AccessFacts;
  readonly filter: AccessFilter;
  exists(role: string): boolean;
}

/**
 * Returns a test for whether a role is in `roles`. The role root always counts, because it works without being created.
 */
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
    const held = isDeleted(user, context) ? undefined : rolesOf(user, user !== logged, events, context);
    if (held !== undefined) decisions.push(...unloggedGrants(logged, held, context));
    if (held === undefined) target.delete(name);
    else target.set(name, held.filter(context.exists));
    const record = recordOf(user, held, context);
    if (!isDeepStrictEqual(record, facts.records?.get(name))) records.set(name, record);
    return user;
  });
  const dates = desiredDates(facts, filter, users, target);
  return { target: { roles, users: target, dates }, decisions, records, users };
}

/**
 * Recomputes a single sign-on user's roles from their last known groups, and returns the events that record the change.
 * A changed `portal.signIn.roles` thus takes effect without waiting for the next check with the provider.
 */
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

/**
 * Returns `granted` events for roles that were granted directly in the store and are about to be revoked. Without them,
 * the history would have no trace of these grants. A role that only reappeared through a restore gets no event.
 */
function unloggedGrants(user: ResolvedUser, kept: readonly string[], { facts, filter }: Context): NewAccessEvent[] {
  const { name, logged, grants, isBehind } = user;
  if (!(isExact(filter) || filter.revoked?.has(name)) || facts.log.users.size === 0) return [];
  const isLogged = (role: string): boolean =>
    [...logged.open, ...grants].some((grant) => grant.role === role) ||
    (isBehind ? logged.ended.has(role) : logged.ended.get(role)?.source === 'request');
  return (facts.store.users.get(name) ?? [])
    .filter((role) => !kept.includes(role) && !isLogged(role))
    .map((role) => ({ kind: 'granted', user: name, role, source: 'store', by: unknownAuthor }));
}

function isDeleted(user: ResolvedUser, { facts: { plan }, filter }: Context): boolean {
  if (isOfPortal(user) || plan === undefined || plan.users.has(user.name)) return false;
  if (filter.level === 'prune') return true;
  return filter.removals === true && user.removal?.fromStore === true && user.claim === undefined;
}

/**
 * Returns the roles that the store should give a user, or undefined if the store should not have that user.
 * @param groupEvents - The events for the new group roles. They may also revoke roles that no group has given.
 */
function rolesOf(
  user: ResolvedUser,
  hasNewGroupRoles: boolean,
  groupEvents: readonly NewAccessEvent[],
  context: Context,
): readonly string[] | undefined {
  const { facts, exists } = context;
  const held = facts.store.users.get(user.name);
  const wanted = user.grants.flatMap((grant) => (hasEnded(grant, facts.now) || !exists(grant.role) ? [] : grant.role));
  const wasDecided = (role: string): boolean =>
    (hasNewGroupRoles && user.record?.roles.includes(role) === true) ||
    groupEvents.some((event) => event.kind === 'revoked' && event.role === role);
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

/**
 * Whether to revoke a role that the user has in the store without an active grant. If not, the role is kept, and counts
 * as granted directly in the store.
 */
function isRevoked(user: ResolvedUser, role: string, { facts, filter }: Context): boolean {
  const { name, claim, grants, logged, removal, isKnown, isBehind } = user;
  if (filter.revoked?.get(name)?.includes(role)) return true;
  const open = logged.open.find((grant) => grant.role === role);
  if (grants.some((grant) => grant.role === role) || (open !== undefined && hasEnded(open, facts.now))) return true;
  // Always revoke a requested role that has ended, unless the user was created by a request. Only such users have a
  // record that shows whether the revocation has already reached the store.
  if (claim?.owner !== 'request' && logged.ended.get(role)?.source === 'request') return true;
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

/**
 * Whether to give the user a role that they have a grant for, but lack in the store. It is not always given, because an
 * administrator may have revoked it directly in the store.
 */
function isGiven(user: ResolvedUser, role: string, { facts, filter }: Context): boolean {
  if (filter.level === 'add' && isSelected(user, role, filter)) return true;
  if (user.claim?.owner === 'sign-in' && user.isBehind && !facts.isLogCurrent) return false;
  if (isCatchingUp(user, facts)) return true;
  if (!user.isKnown || filter.onlyWithdraws || !isSelected(user, role, filter)) return false;
  return isExact(filter) || (filter.level === 'update' && !isOfPortal(user));
}

/**
 * Whether the store lags behind the log for this user, as after a restore, and should be brought up to date. This
 * excludes a user who exists in the store but has no portal record. Such a user was not rolled back: the store's keys
 * were deleted, including the record and the store's copy of the history.
 */
const isCatchingUp = ({ name, isBehind }: ResolvedUser, { store, records }: AccessFacts): boolean =>
  isBehind && (records?.has(name) === true || !store.users.has(name));

function isCreatedWithoutRoles({ claim, isKnown, isBehind }: ResolvedUser, { filter }: Context): boolean {
  if (claim?.owner === 'plan') return isKnown && filter.level !== 'decisions' && !filter.onlyWithdraws;
  return claim?.owner === 'request' && isBehind;
}

/**
 * Returns the portal's record for a user as it should be after the change, or undefined if there should be none.
 * @param held - The user's roles after the change, or undefined if the store will not have the user.
 */
function recordOf(user: ResolvedUser, held: readonly string[] | undefined, context: Context): PortalUser | undefined {
  const { facts, exists } = context;
  const { name, claim, isKnown, isBehind } = user;
  const stored = facts.records?.get(name);
  if (claim?.owner === 'plan' || (claim === undefined && held === undefined)) return undefined;
  if (claim === undefined || !isKnown) return stored;
  const record = user.record ?? (claim.account === undefined ? undefined : newPortalUser(name, claim, claim.account));
  if (record === undefined || (held === undefined && user.record === undefined)) return stored;
  // After a rollback, record only the roles that the user really has. If a role could not be granted, the record then
  // still differs from the log, which marks the user as not up to date.
  const isRolledBack = isCatchingUp(user, facts);
  const roles = recordedRoles(user, exists, facts.now).filter((role) => !isRolledBack || held?.includes(role));
  if (claim.owner === 'request' || !isBehind) return { ...record, roles };
  return asStale({ ...record, roles });
}

/**
 * Returns the users who need a change at the level `decisions`: their record lags behind the log, a grant has passed
 * its end date, or the store lacks that date. Of `facts.store`, only the roles and dates have to be filled in.
 */
export function usersWithPendingDecisions(facts: AccessFacts): readonly string[] {
  const exists = existsAmong(facts.store.roles);
  const stored = groupByUser(facts.store.dates ?? []);
  return allNames(facts).filter((name) => {
    const user = resolveUser(facts, name, exists);
    const isOverdue = user.logged.open.some((grant) => hasEnded(grant, facts.now));
    return user.isBehind || isOverdue || lacksEndDate(user, stored.get(name) ?? [], facts.now);
  });
}
