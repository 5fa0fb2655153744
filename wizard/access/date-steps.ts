// Orders the requests that change end dates. The store, a host or a local process may end a grant between any two of
// them. The function is pure.

import { type EndDate, endDateRole } from '#cluster';
import type { AccessPhase, AccessStep } from './steps.ts';
import type { UsersAndRoles } from './users-and-roles.ts';

const holds = ({ users }: UsersAndRoles, { user, role }: EndDate): boolean => users.get(user)?.includes(role) === true;

const grantOf = ({ user, role }: EndDate): string => JSON.stringify([user, role]);

function onlyIn({ dates = [] }: UsersAndRoles, { dates: others = [] }: UsersAndRoles): readonly EndDate[] {
  const names = new Set(others.map(endDateRole));
  return dates.filter((date) => !names.has(endDateRole(date)));
}

const add = (date: EndDate): AccessStep[] => [{ does: 'add-role', role: endDateRole(date) }];
const remove = (date: EndDate): AccessStep[] => [{ does: 'delete-role', role: endDateRole(date) }];
const give = ({ user, role }: EndDate): AccessStep[] => [{ does: 'give-role', user, role }];

/**
 * Returns the phases to run before and after those of `orderSteps`. Wherever they are interrupted, no role is held
 * without its date:
 * - A date is stored before its role is granted, and is deleted after that role is revoked.
 * - A role whose date is replaced is granted again, because the old date may have ended it since the store was read.
 * - A date is stored again after its role was granted, because it is deleted if it passes before that.
 */
export function orderDateSteps(
  live: UsersAndRoles,
  wanted: UsersAndRoles,
): { readonly before: readonly AccessPhase[]; readonly after: readonly AccessPhase[] } {
  const obsolete = onlyIn(live, wanted);
  const replaced = obsolete.filter((date) => holds(wanted, date));
  const renewed = replaced.filter((date) => holds(live, date));
  const renewedGrants = new Set(renewed.map(grantOf));
  const isGiven = (date: EndDate): boolean =>
    holds(wanted, date) && (!holds(live, date) || renewedGrants.has(grantOf(date)));
  return {
    before: [onlyIn(wanted, live).map(add), replaced.map(remove), renewed.map(give)],
    after: [(wanted.dates ?? []).filter(isGiven).map(add), obsolete.filter((date) => !holds(wanted, date)).map(remove)],
  };
}
