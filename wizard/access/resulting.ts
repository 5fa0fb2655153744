// Describes what a user can do according to the store. This is shown after a grant and before an approval.

import { rootUserAndRole } from '../plan/plan.ts';
import { compareEnds, type EndDateFormat, formatEndDate, hasPassed, noEndDate, toPlanExpiry } from '../plan/until.ts';
import { WizardError } from '../util/errors/errors.ts';
import { quoteIfNeeded } from '../util/format.ts';
import type { AccessFacts } from './desired/facts.ts';
import { type RoleReport, reportAccess } from './desired/report.ts';
import { hasEnded, isAfterRemoval, resolveUser } from './desired/user.ts';
import { formatPermissions } from './format-keys.ts';
import { type AccessSite, readAccessFacts } from './sync.ts';
import { effectiveRolePermissions, type UsersAndRoles } from './users-and-roles.ts';

export interface HeldRole extends RoleReport {
  /** The role's permissions as text, such as `readwrite prefix /app/`. */
  readonly permissions: readonly string[];
}

export interface UserAccess {
  readonly name: string;
  /** Empty if the store has no such user. */
  readonly roles: readonly HeldRole[];
  /**
   * The end date to propose for a further role, in the plan's format. If all of the user's roles have an end date, this
   * is the latest of them.
   */
  readonly proposedUntil: string | undefined;
  /** Set instead of `proposedUntil` if that end date has already passed. */
  readonly endedAt: string | undefined;
}

export const rolePermissions = (store: UsersAndRoles, role: string): readonly string[] =>
  formatPermissions(effectiveRolePermissions(store, role));

/**
 * Returns when the user's access ends, or undefined if they have a permanent role. A user without roles may only be
 * suspended, so in that case the roles that they lost most recently are used, and the plan's expired ones.
 */
function findLastEndDate(facts: AccessFacts, name: string, grants: readonly RoleReport[]): string | undefined {
  const user = resolveUser(facts, name, () => true);
  const { open, lastTemporary } = user.logged;
  // The history learns only later that the store has ended a grant.
  const lost = [...open.filter((grant) => hasEnded(grant, facts.now)), ...(lastTemporary ? [lastTemporary] : [])];
  const suspended = lost.filter(({ from }) => isAfterRemoval(user.removal, from));
  const expired = user.grants.filter((grant) => hasEnded(grant, facts.now));
  const dates = (grants.length > 0 ? grants : [...suspended, ...expired]).map(({ until }) => until);
  const until = dates.sort(compareEnds).at(-1);
  return until && toPlanExpiry(until);
}

/**
 * Returns a user's roles with their permissions and end dates. The function is pure.
 * @param facts - Must include the permissions of the user's roles.
 */
export function resultingAccess(facts: AccessFacts, name: string): UserAccess {
  const grants = reportAccess(facts, true, [name])[0]?.grants ?? [];
  const roles = grants
    .filter(({ state }) => state !== 'pending')
    .map((grant) => ({ ...grant, permissions: rolePermissions(facts.store, grant.role) }));
  const end = findLastEndDate(facts, name, grants);
  const isOver = hasPassed(end, facts.now);
  return { name, roles, proposedUntil: isOver ? undefined : end, endedAt: isOver ? end : undefined };
}

/**
 * Returns the end date of a role that is granted without one. A user with only temporary access stays temporary.
 * @throws {@link WizardError} `answer-refused` if that access has ended.
 */
export function inheritedEndDate({ name, endedAt, proposedUntil }: UserAccess): string | undefined {
  if (endedAt === undefined) return proposedUntil;
  throw new WizardError('answer-refused', `the access of ${name} ended ${formatEndDate(endedAt)}`, {
    hint: `add --until DATE, or --until ${noEndDate} for a permanent role`,
  });
}

export interface AccessOfUsers {
  /** Returns a user's access. The user must be one of those that were read. */
  of(name: string): UserAccess;
  /** Returns the permissions of any role as text, including a role that a user has only requested. */
  permissionsOf(role: string): readonly string[];
}

/**
 * Reads the current access of these users, and changes nothing.
 * @throws {@link ClusterError} if a request to the store fails.
 * @throws {@link WizardError} `files-refused` if a file in DIR is damaged.
 */
export async function readResultingAccess(site: AccessSite, users: readonly string[]): Promise<AccessOfUsers> {
  const facts = await readAccessFacts(site, { users });
  return {
    of: (name) => resultingAccess(facts, name),
    permissionsOf: (role) => rolePermissions(facts.store, role),
  };
}

/** Describes a role in one line, such as `pay: readwrite prefix /pay/; until 2027-03-31`. */
export function describeRole(
  { role, permissions, until }: Pick<HeldRole, 'role' | 'permissions' | 'until'>,
  formatDate: EndDateFormat = formatEndDate,
): string {
  const end = until === undefined ? 'no end date' : `until ${formatDate(until)}`;
  const allowed = role === rootUserAndRole ? 'administrator of all keys, users and members' : permissions.join(', ');
  return `${quoteIfNeeded(role)}: ${allowed || 'no permissions'}; ${end}`;
}
