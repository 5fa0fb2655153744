// Reports the access that is in effect, for user lists, the portal's pages and `quorate status`. The functions are
// pure.

import { earlierEndDate, formatEndDate, hasPassed, toHistoryExpiry } from '../../plan/until.ts';
import type { GrantSource } from '../history/events.ts';
import type { Owner } from '../history/log.ts';
import { existsAmong } from './desired.ts';
import { type AccessFacts, allNames } from './facts.ts';
import { hasEnded, isOfPortal, type ResolvedUser, resolveUser, userId } from './user.ts';

export interface RoleReport {
  readonly role: string;
  readonly source: GrantSource;
  readonly until: string | undefined;
  /**
   * How the store compares with the grant:
   * - `active`: the user has the role.
   * - `overdue`: the user still has the role, although its grant has ended.
   * - `pending`: the role is granted, but the user does not have it in the store.
   * - `unverified`: the OIDC provider or the store could not be queried.
   */
  readonly state: 'active' | 'overdue' | 'pending' | 'unverified';
}

export interface UserReport {
  readonly name: string;
  readonly id: string;
  /** What manages the user. It is `store` if the user exists only in the store. */
  readonly owner: Owner | 'store';
  readonly grants: readonly RoleReport[];
  /** Set while checks of this user with the OIDC provider fail: the time of the first failure. */
  readonly failingSince?: string;
  /** Set if the plan also lists a user whom the portal manages. Two different people may then share the name. */
  readonly sharedWith?: Owner;
}

/** The end date of a role that only the store has, as after a restore with `--keep-users`. */
function storedEndDate({ store }: AccessFacts, user: string, role: string): string | undefined {
  const ends = (store.dates ?? []).flatMap((date) => (date.user === user && date.role === role ? date.endsAt : []));
  const end = earlierEndDate(...ends);
  return end === undefined ? undefined : toHistoryExpiry(end);
}

function heldRole(facts: AccessFacts, user: ResolvedUser, role: string): RoleReport {
  const { now } = facts;
  const { grants, logged, record, isBehind } = user;
  const grant = grants.find((each) => each.role === role);
  if (grant !== undefined) {
    const isUnverified = grant.source === 'sign-in' && record?.failing !== undefined;
    return { ...grant, state: hasEnded(grant, now) ? 'overdue' : isUnverified ? 'unverified' : 'active' };
  }
  const open = logged.open.find((each) => each.role === role);
  const last = logged.ended.get(role)?.source;
  const source = (open?.source ?? (isBehind || last === 'request' ? last : undefined) ?? 'store') as GrantSource;
  if (source !== 'store') return { role, source, until: open?.until, state: 'overdue' };
  const until = open?.until ?? storedEndDate(facts, user.name, role);
  return { role, source, until, state: hasPassed(until, now) ? 'overdue' : 'active' };
}

/**
 * Reports each user's roles with their source and state. Names that belong to no current user are left out.
 * @param isObserved - False if the store could not be read. The intended roles are then listed as `unverified`.
 */
export function reportAccess(facts: AccessFacts, isObserved = true, names = allNames(facts)): readonly UserReport[] {
  const { store, now } = facts;
  const exists = isObserved ? existsAmong(store.roles) : () => true;
  return names.flatMap((name) => {
    const user = resolveUser(facts, name, exists);
    const held = store.users.get(name);
    const missing = user.grants.filter((grant) => !hasEnded(grant, now) && !held?.includes(grant.role));
    const isExpected = facts.plan?.users.has(name) || (isOfPortal(user) && (user.record ?? missing[0]) !== undefined);
    if (held === undefined && !isExpected) return [];
    const order = (role: string): number => user.grants.findIndex((grant) => grant.role === role) >>> 0;
    const grants = [
      ...(held ?? []).map((role) => heldRole(facts, user, role)),
      ...missing.map((grant): RoleReport => ({ ...grant, state: isObserved ? 'pending' : 'unverified' })),
    ].sort((a, b) => order(a.role) - order(b.role));
    const failingSince = user.record?.failing?.since;
    return {
      name,
      id: userId(user),
      owner: user.claim?.owner ?? 'store',
      grants,
      ...(failingSince !== undefined && { failingSince }),
      ...(isOfPortal(user) && facts.plan?.users.has(name) === true && { sharedWith: 'plan' }),
    };
  });
}

/**
 * Returns the remarks to show beside a role, such as `['approved', 'until 2030-01-31', 'overdue']`. There are none for
 * an active, permanent role that comes from the user's own owner, such as the plan for a user of the plan.
 */
export const roleRemarks = (
  { owner }: Pick<UserReport, 'owner'>,
  { source, until, state }: RoleReport,
  formatDate = formatEndDate,
): string[] => [
  ...(source === owner && source !== 'store'
    ? []
    : [{ plan: 'plan', request: 'approved', 'sign-in': 'group', store: 'direct' }[source]]),
  ...(until === undefined ? [] : [`until ${formatDate(until)}`]),
  ...(state === 'active' ? [] : [state]),
];
