// The access that is in effect, for lists, pages and `status`. Pure.

import { formatEndDate } from '../../plan/until.js';
import type { GrantSource } from '../history/events.js';
import type { Owner } from '../history/log.js';
import { existsAmong } from './desired.js';
import { type AccessFacts, allNames } from './facts.js';
import { hasEnded, isAfterRemoval, isOfPortal, type ResolvedUser, resolveUser, userId } from './user.js';

export interface RoleReport {
  readonly role: string;
  readonly source: GrantSource;
  readonly until: string | undefined;
  /**
   * - `overdue`: held, although its grant has ended
   * - `pending`: granted, but not held
   * - `unverified`: the provider or the store could not be asked
   */
  readonly state: 'active' | 'overdue' | 'pending' | 'unverified';
}

export interface UserReport {
  readonly name: string;
  readonly id: string;
  /** `store` if the user exists only there. */
  readonly owner: Owner | 'store';
  readonly grants: readonly RoleReport[];
  /** Since when the provider's checks of this user fail. */
  readonly failingSince?: string;
  /** Another owner that has used this name since its last removal, so that two people may share it. */
  readonly sharedWith?: Owner;
}

function heldRole(user: ResolvedUser, role: string, now: Date): RoleReport {
  const { grants, logged, record, isBehind } = user;
  const grant = grants.find((each) => each.role === role);
  if (grant !== undefined) {
    const isUnverified = grant.source === 'sign-in' && record?.failing !== undefined;
    return { ...grant, state: hasEnded(grant, now) ? 'overdue' : isUnverified ? 'unverified' : 'active' };
  }
  const open = logged.open.find((each) => each.role === role);
  const last = logged.ended.get(role);
  const source = (open?.source ?? (isBehind || last === 'request' ? last : undefined) ?? 'store') as GrantSource;
  return { role, source, until: open?.until, state: source === 'store' ? 'active' : 'overdue' };
}

function sharedWith(facts: AccessFacts, user: ResolvedUser): Owner | undefined {
  if (isOfPortal(user)) return facts.plan?.users.has(user.name) ? 'plan' : undefined;
  const { mergedClaim } = user.logged;
  return mergedClaim !== undefined && isAfterRemoval(user.removal, mergedClaim.at) ? mergedClaim.owner : undefined;
}

/**
 * @param isObserved false if the store could not be read; then the intended roles are listed
 * @returns nothing for names without a user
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
      ...(held ?? []).map((role) => heldRole(user, role, now)),
      ...missing.map((grant): RoleReport => ({ ...grant, state: isObserved ? 'pending' : 'unverified' })),
    ].sort((a, b) => order(a.role) - order(b.role));
    const failingSince = user.record?.failing?.since;
    const other = sharedWith(facts, user);
    return {
      name,
      id: userId(user),
      owner: user.claim?.owner ?? 'store',
      grants,
      ...(failingSince !== undefined && { failingSince }),
      ...(other !== undefined && { sharedWith: other }),
    };
  });
}

/** What sets a role apart from a permanent one of the user's owner: `['approved', 'until 2030-01-31', 'overdue']` */
export const roleRemarks = ({ owner }: Pick<UserReport, 'owner'>, { source, until, state }: RoleReport): string[] => [
  ...(source === owner && source !== 'store'
    ? []
    : [{ plan: 'plan', request: 'approved', 'sign-in': 'group', store: 'direct' }[source]]),
  ...(until === undefined ? [] : [`until ${formatEndDate(until)}`]),
  ...(state === 'active' ? [] : [state]),
];
