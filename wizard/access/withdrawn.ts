// Finds access that was removed from the plan, but that the store still grants. The function is pure.

import { subtractPermissions } from '../client/permissions.js';
import { rootUserAndRole } from '../plan/plan.js';
import { quoteIfNeeded } from '../util/format.js';
import { desiredAccess } from './desired/desired.js';
import type { AccessFacts } from './desired/facts.js';
import { formatPermissions } from './format-keys.js';
import { effectiveUserPermissions } from './users-and-roles.js';

/**
 * Returns a line for each user who has more access in the store than they should, such as `ann (write prefix /app/)`.
 */
export function describeWithdrawnAccess(facts: AccessFacts): readonly string[] {
  const { store } = facts;
  const { target } = desiredAccess(facts, { level: 'exact' });
  return [...store.users].flatMap(([name, roles]) => {
    const losesRoot = roles.includes(rootUserAndRole) && !target.users.get(name)?.includes(rootUserAndRole);
    const surplus = subtractPermissions(effectiveUserPermissions(store, name), effectiveUserPermissions(target, name));
    const kept = losesRoot ? 'role root' : formatPermissions(surplus).join(', ');
    return kept === '' ? [] : `${quoteIfNeeded(name)} (${kept})`;
  });
}
