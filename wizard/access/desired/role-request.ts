import type { AccessFacts } from './facts.js';
import { hasEnded, resolveUser } from './user.js';

/** Why an existing user can't get a role by a request; undefined if they can. A requested role with an end date can be extended. Pure. */
export function roleRequestObstacle(facts: AccessFacts, name: string, role: string): string | undefined {
  const { claim, grants } = resolveUser(facts, name, () => true);
  const held = facts.store.users.get(name);
  const active = grants.filter((grant) => !hasEnded(grant, facts.now));
  if (claim === undefined || held === undefined) return `${name} is not a user`;
  // A user without a group is no longer checked with the provider.
  if (claim.owner === 'sign-in' && !active.some(({ source }) => source === 'sign-in'))
    return `${name} has no access through single sign-on any more`;
  const present = active.find((grant) => grant.role === role);
  const isExtension = present?.source === 'request' && present.until !== undefined;
  return present === undefined || isExtension ? undefined : `${name} has the role ${role} already`;
}
