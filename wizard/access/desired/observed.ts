// Finds the events that the history lacks by comparing it with the store, which may have been changed with etcdctl or
// by an interrupted command. The functions are pure.

import { hash } from 'node:crypto';
import { type NewAccessEvent, unknownAuthor } from '../history/events.ts';
import type { RoleGrant } from '../history/grants.ts';
import { existsAmong } from './desired.ts';
import type { AccessFacts } from './facts.ts';
import { signInAuthor } from './sign-in.ts';
import { hasEnded, isAfterRemoval, type ResolvedUser, resolveUser } from './user.ts';

/**
 * Builds the event for an expired grant. Its id is derived from the grant, so that DIR and the portal produce the same
 * event if both notice the expiry.
 */
const expiryEvent = ({ user, role, from, until }: RoleGrant): NewAccessEvent => ({
  id: hash('sha256', JSON.stringify([user, role, from]), 'base64url').slice(0, 16),
  kind: 'expired',
  user,
  role,
  until,
  by: 'end date',
});

function losses(user: ResolvedUser, held: readonly string[], author: string, now: Date): NewAccessEvent[] {
  return user.logged.open
    .filter(({ role }) => !held.includes(role))
    .flatMap((open) => {
      const { role } = open;
      const grant = user.grants.find((each) => each.role === role);
      if (hasEnded(open, now) || (grant !== undefined && hasEnded(grant, now))) return expiryEvent(open);
      // This is not a revocation: the store lags behind the log, and has yet to get this role.
      if (grant !== undefined && user.isBehind) return [];
      return { kind: 'revoked', user: user.name, role, by: grant === undefined ? author : unknownAuthor } as const;
    });
}

function gains(
  { name: user, grants, logged, removal }: ResolvedUser,
  held: readonly string[],
  author: string,
): NewAccessEvent[] {
  return held.flatMap((role): NewAccessEvent[] => {
    const open = logged.open.find((each) => each.role === role);
    const grant = grants.find((each) => each.role === role);
    const event = { kind: 'granted', user, role } as const;
    if (grant?.source === 'plan')
      return open?.source === 'plan' && open.until === grant.until && isAfterRemoval(removal, open.from)
        ? []
        : [{ ...event, source: 'plan', by: author, until: grant.until }];
    if (open !== undefined) return [];
    return [
      grant?.source === 'sign-in'
        ? { ...event, source: 'sign-in', by: signInAuthor }
        : { ...event, source: 'store', by: unknownAuthor },
    ];
  });
}

/**
 * Returns the events that make the log match the roles that these users have in the store.
 * @param authorOf - Returns the author to record for a user's changes that follow from the plan.
 */
export function observedEvents(
  facts: AccessFacts,
  names: readonly string[],
  authorOf: (name: string) => string,
): readonly NewAccessEvent[] {
  const exists = existsAmong(facts.store.roles);
  return names.flatMap((name) => {
    const user = resolveUser(facts, name, exists);
    const held = facts.store.users.get(name) ?? [];
    return [...losses(user, held, authorOf(name), facts.now), ...gains(user, held, authorOf(name))];
  });
}
