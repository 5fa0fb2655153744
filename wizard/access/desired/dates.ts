// Decides which end dates the store should have. The functions are pure.

import { type EndDate, endDateRole } from '#cluster';
import { type Expiry, earlierEndDate, endOf, isSameEnd } from '../../plan/until.ts';
import { groupByUser } from '../history/grants.ts';
import type { UsersAndRoles } from '../users-and-roles.ts';
import type { AccessFacts } from './facts.ts';
import type { AccessFilter } from './filter.ts';
import { hasEnded, type ResolvedUser } from './user.ts';

/** Whether the plan may postpone or remove the date that the store has for a role. */
const mayExtend = ({ plan, redated }: AccessFacts, name: string, role: string): boolean =>
  plan?.users.has(name) === true && (redated === undefined || redated.get(name)?.includes(role) === true);

/**
 * Returns the end dates of one role of a user.
 * @param stored - The dates that the store has for it. There are several after an interrupted change.
 * @param willHold - Whether the user has the role after the update.
 */
function datesOfRole(
  facts: AccessFacts,
  { name, grants }: ResolvedUser,
  role: string,
  stored: readonly number[],
  willHold: boolean,
): readonly Expiry[] {
  const grant = grants.find((each) => each.role === role);
  const holds = facts.store.users.get(name)?.includes(role) === true;
  // The portal learns of the plan's grants only after DIR has stored them, so it leaves their dates alone.
  if (facts.plan === undefined && (grant?.source ?? 'plan') === 'plan') return holds && !willHold ? [] : stored;
  if (grant === undefined) return willHold ? stored : [];
  if (grant.source !== 'plan') return hasEnded(grant, facts.now) ? [] : [grant.until];
  if (!willHold) return [];
  return [earlierEndDate<Expiry>(grant.until, ...(holds && !mayExtend(facts, name, role) ? stored : []))];
}

/**
 * @param users - The users that the filter selects.
 * @param target - Each user's roles after the update.
 */
export function desiredDates(
  facts: AccessFacts,
  filter: AccessFilter,
  users: readonly ResolvedUser[],
  target: UsersAndRoles['users'],
): readonly EndDate[] {
  const stored = groupByUser(facts.store.dates ?? []);
  const ofSelected = users.flatMap((user) => {
    const { name, grants } = user;
    const dates = stored.get(name) ?? [];
    stored.delete(name);
    return [...new Set([...grants, ...dates].map(({ role }) => role))].flatMap((role) => {
      const present = dates.flatMap((date) => (date.role === role ? date.endsAt : []));
      return datesOfRole(facts, user, role, present, target.get(name)?.includes(role) === true)
        .filter((until) => until !== undefined)
        .map((until) => ({ user: name, role, endsAt: endOf(until).epochMilliseconds }));
    });
  });
  // If all users are selected, the other dates are those of users who no longer exist.
  return filter.users === undefined ? ofSelected : [...ofSelected, ...[...stored.values()].flat()];
}

/** Whether the store has another end date for one of the portal's grants than the history, as after a restore. */
export const lacksEndDate = ({ grants }: ResolvedUser, stored: readonly EndDate[], now: Date): boolean =>
  grants.some((grant) => {
    if (grant.source === 'plan' || hasEnded(grant, now)) return false;
    const ends = stored.flatMap(({ role, endsAt }) => (role === grant.role ? endsAt : []));
    return !isSameEnd(earlierEndDate(...ends), grant.until);
  });

/** Whether the target has an end date that neither the store nor the history has. */
export function setsEndDate({ store, log }: AccessFacts, { dates = [] }: UsersAndRoles): boolean {
  const stored = new Set(store.dates?.map(endDateRole));
  const isLogged = ({ user, role, endsAt }: EndDate): boolean =>
    log.users.get(user)?.open.some((grant) => grant.role === role && isSameEnd(grant.until, endsAt)) === true;
  return dates.some((date) => !stored.has(endDateRole(date)) && !isLogged(date));
}
