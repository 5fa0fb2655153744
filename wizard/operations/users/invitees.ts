// Decides what an invitation changes. Pure.

import type { Owner } from '../../access/history/log.ts';
import { unloggedUser } from '../../access/history/log.ts';
import { resultingAccess, type UserAccess } from '../../access/resulting.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import { rootUserAndRole, type User } from '../../plan/plan.ts';
import {
  activeRoles,
  compareEnds,
  endDatesOf,
  grantExpiry,
  hasPassed,
  isSameEnd,
  namesEndDate,
} from '../../plan/until.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { nameOwnedError, refuseLookAlikes } from '../credentials/name-owner.ts';
import { AccessDecision } from './decision.ts';
import { haveSameRoles, mergeUser, requireValidName } from './new-user.ts';
import { ownRolesOf, resolveRoles } from './own-role.ts';
import { invalidAnswerError, requireUser } from './refusals.ts';
import type { AccessState } from './state.ts';

export interface Invitee {
  readonly name: string;
  /** The roles to grant. If neither roles nor permissions are given, an existing user keeps their access. */
  readonly roles: readonly string[];
  /** The permissions to grant, through a role of the user's own. */
  readonly permissions?: readonly PlanPermission[];
  /** When the access ends. Without it, an existing user keeps their end dates. */
  readonly until?: string | undefined;
  /** Whether `until` was given as a duration, which resolves to a later date in each run. */
  readonly isDuration?: boolean;
  /** Deletes an existing user's end dates. */
  readonly isPermanent?: boolean;
}

export const givesAccess = ({ roles, permissions = [] }: Invitee): boolean => roles.length + permissions.length > 0;

/** What the portal's records say about the invited names. */
export interface KnownInvitees {
  /** Where the roles of each user outside the plan come from: single sign-on, or an approved request. */
  readonly owners: ReadonlyMap<string, 'sign-in' | 'request'>;
  /** The users who have an unused invitation, whose access the new invitation replaces. */
  readonly replaced: ReadonlySet<string>;
}

/** Decides the changes to users and roles for these invitations. */
export function decideInvitations(
  state: AccessState,
  invitees: readonly Invitee[],
  { owners, replaced }: KnownInvitees,
): AccessDecision {
  const names = invitees.map(({ name }) => name);
  refuseLookAlikes(state.plan, names, owners);
  const decision = new AccessDecision(state);
  for (const invitee of invitees) {
    checkName(invitee, owners.get(invitee.name));
    if (replaced.has(invitee.name)) replaceAccess(decision, invitee);
    else addInvitee(decision, invitee, owners.has(invitee.name));
    const named = givesAccess(invitee) ? decision.granted.get(invitee.name) : undefined;
    if (namesEndDate(invitee)) decision.redated.set(invitee.name, named ?? []);
  }
  return decision;
}

/**
 * Drops a duration from a row of an invitation file if the user's access is already temporary. The duration counts from
 * the first invitation, so the user keeps their end date.
 */
export function withFirstEndDate({ facts }: AccessState, row: Invitee): Invitee {
  const planned = facts.plan?.users.get(row.name);
  const isTemporary = planned?.roles.every((role) => grantExpiry(planned, role) !== undefined);
  return row.isDuration && isTemporary ? { ...row, until: undefined } : row;
}

/**
 * Checks whether a row of an invitation file conflicts with a later decision about its user, since the file may be old.
 * @returns Why the row is skipped, or undefined if it is not.
 */
export function findLaterDecision(
  { facts }: AccessState,
  row: Invitee,
  lastEvent: string | undefined,
): string | undefined {
  const planned = facts.plan?.users.get(row.name);
  if (planned === undefined)
    return facts.removals.has(row.name) && !facts.store.people?.has(row.name) ? 'was removed' : undefined;
  if (lastEvent === 'withdrawn') return 'had an invitation, which was withdrawn';
  if (givesAccess(row) && !haveSameRoles(planned, row)) return `has other roles: ${planned.roles.join(', ') || 'none'}`;
  if (planned.roles.length > 0 && activeRoles(planned, facts.now).length === 0) return 'had access, which has ended';
  const differs = (role: string): boolean => !isSameEnd(grantExpiry(planned, role), row.until);
  const isOver = hasPassed(row.until, facts.now);
  return isOver || (namesEndDate(row) && planned.roles.some(differs)) ? 'has another end date' : undefined;
}

/** Adds an invitation to the decision, for a new user or for another device of an existing user. */
function addInvitee(decision: AccessDecision, invitee: Invitee, hasOtherOwner: boolean): void {
  const { name } = invitee;
  const { facts } = decision.state;
  const planned = decision.user(name);
  const roles = resolveRoles(decision, invitee);
  if (planned !== undefined) checkPlannedUser({ ...invitee, roles }, planned, facts.now);
  if (roles.length > 0) {
    const ends = namesEndDate(invitee) && { until: endDatesOf(roles, invitee.until) };
    decision.putUser(mergeUser(planned, { name, roles, ...ends, password: false, key: 'portal' }));
    return;
  }
  checkAnotherDevice(invitee, planned, hasOtherOwner);
  if (planned !== undefined && !facts.store.users.has(name)) decision.putUser(planned);
  else if (planned !== undefined) decision.granted.set(name, []);
}

/**
 * Returns the end dates for replaced roles. A new role ends when the last of the old roles does, so that correcting a
 * prefix does not make temporary access permanent.
 */
function inheritEndDates(
  planned: User,
  roles: readonly string[],
  { proposedUntil, endedAt }: UserAccess,
): Readonly<Record<string, string>> {
  const dates = Object.values(planned.until ?? {}).sort(compareEnds);
  const last = dates.length === planned.roles.length ? (dates.at(-1) ?? proposedUntil ?? endedAt) : undefined;
  return Object.fromEntries(
    roles.flatMap((role) => {
      const until = planned.roles.includes(role) ? grantExpiry(planned, role) : last;
      return until === undefined ? [] : [[role, until]];
    }),
  );
}

function replaceAccess(decision: AccessDecision, invitee: Invitee): void {
  const { plan, facts } = decision.state;
  const { name } = invitee;
  const planned = requireUser(plan, name);
  const named = givesAccess(invitee) ? invitee.roles : planned.roles;
  for (const role of ownRolesOf(plan, facts, name)) if (!named.includes(role)) decision.deleteRole(role);
  const roles = resolveRoles(decision, { ...invitee, roles: named });
  const present = resultingAccess(facts, name);
  const until = namesEndDate(invitee) ? endDatesOf(roles, invitee.until) : inheritEndDates(planned, roles, present);
  if (roles.length > 0 && activeRoles({ roles, until }, facts.now).length === 0)
    throw invalidAnswerError(
      `the access in the earlier invitation of ${name} has ended`,
      'add --until DATE, or --until never',
    );
  const earlier = [...planned.roles, ...present.roles.flatMap(({ role, source }) => (source === 'plan' ? role : []))];
  for (const role of new Set(earlier)) if (!roles.includes(role)) decision.revokeRole(name, role);
  const { ended } = facts.log.users.get(name) ?? unloggedUser;
  const wasGranted = (role: string): boolean => ended.has(role) || present.roles.some((held) => held.role === role);
  decision.putUser({ ...planned, roles, until }, givesAccess(invitee) ? roles : roles.filter(wasGranted));
}

/**
 * Refuses a name that is invalid, is root, or belongs to a user outside the plan whose roles this would change.
 * @param owner - Where the roles of an existing user with this name come from, if not from the plan.
 */
function checkName(invitee: Invitee, owner: Owner | undefined): void {
  const { name } = invitee;
  requireValidName(name);
  if (name === rootUserAndRole)
    throw invalidAnswerError("root can't be invited", 'quorate signs in as root with the kit in DIR');
  if (owner === 'sign-in' || (owner === 'request' && givesAccess(invitee))) throw nameOwnedError(name, owner);
}

/** Refuses an invitation that would restore or change the roles of an existing user, who may already have a kit. */
function checkPlannedUser(invitee: Invitee, planned: User, now: Date): void {
  const { name, roles } = invitee;
  if (planned.roles.length > 0 && activeRoles(planned, now).length === 0)
    throw invalidAnswerError(
      `${name} is a user whose roles have all ended`,
      `to give them and their devices access again: ${command('user grant', name, 'ROLE')}; for another person, first ${command('user remove', name)}`,
    );
  if (roles.length > 0 && !haveSameRoles(invitee, planned))
    throw invalidAnswerError(
      `the plan already has the user ${name}, with the roles ${planned.roles.join(', ') || 'none'}`,
      `for another person, choose another name; for more access: ${command('user grant', name, 'ROLE')}, or ${command('user grant', name, '--read', 'PREFIX')}`,
    );
  const ended = roles.find((role) => !activeRoles(planned, now).includes(role));
  if (ended !== undefined && namesEndDate(invitee))
    throw invalidAnswerError(
      `the role ${quoteIfNeeded(ended)} of ${name} has ended, and an invitation does not restore it`,
      `for another device: ${command('invite', name)}; to restore the role: ${command('user grant', name, ended, '--until', 'DATE')}`,
    );
}

/** Checks an invitation without roles, which is valid only for another device of an existing user. */
function checkAnotherDevice(
  { name, until, isPermanent }: Invitee,
  planned: User | undefined,
  hasOtherOwner: boolean,
): void {
  if (planned === undefined && !hasOtherOwner)
    throw invalidAnswerError(
      `${name} is not in the plan yet, and needs a role`,
      `add --role ROLE; ${command('role list')} shows the roles, and ${command('role add')} creates one`,
    );
  if (until !== undefined || (isPermanent === true && planned?.until !== undefined))
    throw invalidAnswerError(
      `${name} is a user already, and another device changes no end date`,
      `leave out the date; to change it: ${command('user grant', name, 'ROLE', '--until', 'DATE')}`,
    );
}
