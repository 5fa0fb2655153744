// Access that the plan has withdrawn, and that the store still grants. Pure.

import { subtractPermissions } from '../client/permissions.js';
import { rootUserAndRole } from '../plan/plan.js';
import { quoteIfNeeded } from '../util/format.js';
import { desiredAccess } from './desired/desired.js';
import type { AccessFacts } from './desired/facts.js';
import { formatPermissions } from './format-keys.js';
import { effectiveUserPermissions } from './users-and-roles.js';

/** For each such user: `ann (write prefix /app/)`. */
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
