// The guard that lets an end date move later only on request, whichever command has made the decision. Pure.

import type { AccessDifference } from '../../access/access-difference.ts';
import { compareAccess, type DatedAccess, type DatedRole } from '../../access/comparison.ts';
import { reportAccess } from '../../access/desired/report.ts';
import { isAfterRemoval } from '../../access/desired/user.ts';
import { differencesOf, heldRoles } from '../../access/difference.ts';
import { unloggedUser } from '../../access/history/log.ts';
import { effectiveRolePermissions } from '../../access/users-and-roles.ts';
import { type Permission, toEffectivePermissions } from '../../members/client/permissions.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import {
  compareEnds,
  earlierEndDate,
  endsBefore,
  formatEndDate,
  grantExpiry,
  hasPassed,
  noEndDate,
  toPlanExpiry,
} from '../../plan/until.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import type { AccessDecision } from './decision.ts';
import { isSameRange } from './prefixes.ts';
import { invalidAnswerError } from './refusals.ts';
import { type AccessState, findLeftoverRoles } from './state.ts';

/** An end date in the plan's format. Undefined stands for permanent access. */
type Until = string | undefined;

/** The roles outside the plan that the user has lost at their end date. Only the history remembers them. */
function expiredRequests({ facts }: AccessState, user: string): readonly (readonly [string, Until])[] {
  return [...(facts.log.users.get(user) ?? unloggedUser).ended.values()]
    .filter(({ source, from }) => source === 'request' && isAfterRemoval(facts.removals.get(user), from))
    .flatMap(({ role, until, to }) => (until && to && hasPassed(until, new Date(to)) ? [[role, until] as const] : []));
}

/** Returns each role that the user has, or has lost at its end date, with that date. */
function presentEndDates(state: AccessState, user: string): ReadonlyMap<string, Until> {
  const { facts, unreachable } = state;
  const [report] = reportAccess(facts, unreachable === undefined, [user]);
  // What the store still has of a removed user says nothing about the next user with that name.
  const grants = report?.owner === 'store' && facts.removals.has(user) ? [] : (report?.grants ?? []);
  const reported = [...expiredRequests(state, user), ...grants.map(({ role, until }) => [role, until] as const)];
  const dates = new Map(reported.map(([role, until]) => [role, until && toPlanExpiry(until)]));
  const planned = facts.plan?.users.get(user) ?? { roles: [] };
  // If the store has an earlier date than the plan, the update of the store keeps it.
  for (const role of planned.roles)
    if (!grants.some((grant) => grant.role === role && grant.source === 'request'))
      dates.set(role, grantExpiry(planned, role));
  return dates;
}

/**
 * Returns the present end date of a permission that the user has in a role of their own. Such a permission may move to
 * another own role, so the date belongs to the permission and not to the role's name. The roles that the decision
 * revokes count too, because the rest of a shared role is copied to an own role.
 */
function endOfPermission(
  { state: { plan, facts }, revoked }: AccessDecision,
  user: string,
  dates: ReadonlyMap<string, Until>,
  permission: Permission,
): Until {
  const sources = new Set([
    ...plan.access.roles.flatMap(({ name, owner }) => (owner === user ? name : [])),
    ...findLeftoverRoles(facts, [user]),
    ...(revoked.get(user) ?? []),
  ]);
  const ends = (['read', 'write'] as const)
    .filter((operation) => permission.access.includes(operation))
    .map((operation) => {
      const gives = (role: string): boolean =>
        [...(facts.plan?.roles.get(role) ?? []), ...(facts.store.roles.get(role) ?? [])].some(
          (held) => held.access.includes(operation) && isSameRange(held, permission),
        );
      const giving = [...dates].filter(([role]) => sources.has(role) && gives(role));
      return giving.toSorted(([, a], [, b]) => compareEnds(b, a))[0]?.[1];
    });
  return earlierEndDate(...ends);
}

/** Returns the end date that the user already has for a permission, or undefined if there is none. */
export const presentEndOfPermission = (decision: AccessDecision, user: string, permission: Permission): Until =>
  endOfPermission(decision, user, presentEndDates(decision.state, user), permission);

/** Returns the end date that the user already has for a role, or undefined if there is none. */
export const presentEndOfRole = (state: AccessState, user: string, role: string): Until =>
  presentEndDates(state, user).get(role);

/** Throws `answer-refused` if the date has passed. A grant that kept it would give nothing. */
export function refuseEndedAccess({ facts }: AccessState, user: string, access: string, until: Until): void {
  if (until === undefined || !hasPassed(until, facts.now)) return;
  throw invalidAnswerError(
    `${access} of ${quoteIfNeeded(user)} ended ${formatEndDate(until)}`,
    `to restore it, name it together with --until DATE, or --until ${noEndDate}`,
  );
}

/** Returns the latest date that a role may get without being named together with one. */
function latestEndDate(decision: AccessDecision, user: string, dates: ReadonlyMap<string, Until>, role: string): Until {
  const permissions = decision.role(role)?.owner === user ? decision.plannedPermissions(role) : [];
  return earlierEndDate(dates.get(role), ...permissions.map((each) => endOfPermission(decision, user, dates, each)));
}

function keepEndDatesOf(decision: AccessDecision, user: string): void {
  const { state, redated } = decision;
  const named = redated.get(user);
  const granted = decision.granted.get(user) ?? [];
  const planned = state.facts.plan?.users.get(user) ?? { roles: [] };
  const isEdited = (role: string): boolean =>
    !planned.roles.includes(role) || grantExpiry(planned, role) !== decision.endDateOf(user, role);
  const unnamed = (decision.user(user)?.roles ?? granted).filter(
    (role) => !named?.includes(role) && (granted.includes(role) || isEdited(role)),
  );
  if (unnamed.length === 0) return;
  const dates = presentEndDates(state, user);
  for (const role of unnamed) {
    const limit = latestEndDate(decision, user, dates, role);
    if (limit === undefined || !endsBefore(limit, decision.endDateOf(user, role))) continue;
    if (named !== undefined)
      throw invalidAnswerError(
        `the end date of ${quoteIfNeeded(user)}'s role ${quoteIfNeeded(role)} is ${formatEndDate(limit)}, and this command does not name that role`,
        `to extend it: ${command('user grant', user, role, '--until', 'DATE')}`,
      );
    refuseEndedAccess(state, user, `the role ${quoteIfNeeded(role)}`, limit);
    decision.setEndDate(user, role, limit);
  }
  // A role that enters the plan now has a date within its limit, and replaces any grant from an access request.
  const entering = granted.filter((role) => unnamed.includes(role) && !planned.roles.includes(role));
  if (entering.length > 0) redated.set(user, [...(named ?? []), ...entering]);
}

/**
 * An end date moves later only if the command names that role or permission together with a date or `never`, which
 * `decision.redated` records. Every other grant takes the earlier of its own date and the present one.
 * @throws {@link WizardError} `answer-refused` if the present date has passed, or if the command has a date that would
 * extend a role that it does not name.
 */
export function keepEndDates(decision: AccessDecision): void {
  for (const user of new Set([...decision.granted.keys(), ...decision.users.keys()])) keepEndDatesOf(decision, user);
}

/** Lists the access that users keep, but that the decision makes end sooner. */
export function findShortenedAccess(decision: AccessDecision): readonly AccessDifference[] {
  const { state, granted, revoked } = decision;
  const { facts } = state;
  const rolesBefore = (user: string): DatedRole[] =>
    heldRoles(facts, user).map(({ role, until }) => ({
      role,
      until: until && toPlanExpiry(until),
      allowed: effectiveRolePermissions(facts.store, role),
    }));
  const rolesAfter = (user: string): DatedRole[] => {
    const given = granted.get(user) ?? [];
    const kept = rolesBefore(user).filter(({ role }) => !given.includes(role) && !revoked.get(user)?.includes(role));
    return [...kept, ...given.map((role) => ({ role, until: decision.endDateOf(user, role) }))].map(
      ({ role, until }) => ({
        role,
        until: until && toPlanExpiry(until),
        allowed:
          role === rootUserAndRole
            ? effectiveRolePermissions(facts.store, role)
            : toEffectivePermissions(decision.permissionsInEffect(role)),
      }),
    );
  };
  const accessOf = (rolesOf: (user: string) => readonly DatedRole[]): DatedAccess => ({
    roles: new Map(),
    users: new Map([...granted.keys()].map((user) => [user, rolesOf(user)])),
  });
  return compareAccess(accessOf(rolesBefore), accessOf(rolesAfter))
    .users.flatMap(differencesOf)
    .filter(({ change, until, previousUntil }) => change === 'keeps' && endsBefore(until, previousUntil));
}
