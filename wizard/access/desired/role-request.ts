import type { AccessFacts } from './facts.ts';
import { hasEnded, resolveUser } from './user.ts';

/**
 * Returns why an existing user can't get a role through an access request, or undefined if they can. A user may request
 * a role that they already have, to extend an earlier request that has an end date. The function is pure.
 */
export function roleRequestObstacle(facts: AccessFacts, name: string, role: string): string | undefined {
  const { claim, grants } = resolveUser(facts, name, () => true);
  const held = facts.store.users.get(name);
  const active = grants.filter((grant) => !hasEnded(grant, facts.now));
  if (claim === undefined || held === undefined) return `${name} is not a user`;
  // Once a user has no role from a group, the portal stops checking them with the provider, so they get no more roles.
  if (claim.owner === 'sign-in' && !active.some(({ source }) => source === 'sign-in'))
    return `${name} has no access through single sign-on any more`;
  const present = active.find((grant) => grant.role === role);
  const isExtension = present?.source === 'request' && present.until !== undefined;
  return present === undefined || isExtension ? undefined : `${name} has the role ${role} already`;
}
