// Decides what ends a role at its end date. Pure.

import { hasHostUpkeep, type Plan, type User } from './plan.ts';
import { grantExpiry, parseExpiry } from './until.ts';

/**
 * - `store`: the leader of the included store
 * - `process`: a background process beside local members of etcd
 * - `hosts`: a timer on each host of etcd
 * - `portal`
 * - `certificate`: nothing runs at the date, so the user's certificate has to expire then
 */
export type Enforcer = 'store' | 'process' | 'hosts' | 'portal' | 'certificate';

export function enforcerOf(plan: Plan): Enforcer {
  if (plan.cluster.engine === 'included') return 'store';
  if (plan.cluster.run === 'local') return 'process';
  if (hasHostUpkeep(plan)) return 'hosts';
  return plan.portal === undefined ? 'certificate' : 'portal';
}

/** When each of a user's roles ends, in Unix milliseconds. Infinity stands for a permanent role. */
export const roleEnds = (user: User): readonly number[] =>
  user.roles.map((role) => {
    const until = grantExpiry(user, role);
    return until === undefined ? Number.POSITIVE_INFINITY : parseExpiry(until);
  });

/** The last second in which the user's certificate may be valid. Undefined if no end date limits it. */
export function certificateLimit(plan: Plan, user: User): Date | undefined {
  const end = Math.max(...roleEnds(user));
  return enforcerOf(plan) === 'certificate' && Number.isFinite(end)
    ? new Date(Math.floor(end / 1000) * 1000 - 1000)
    : undefined;
}
