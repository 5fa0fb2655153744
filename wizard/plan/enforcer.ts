// Decides what ends a role at its end date. Pure.

import { hasHostUpkeep, type Plan, type User } from './plan.ts';
import { compareEnds, endOf, grantExpiry, isForever } from './until.ts';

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

/** When each of a user's roles ends, the earliest first. */
export const roleEnds = (user: User): readonly Temporal.Instant[] =>
  user.roles.map((role) => endOf(grantExpiry(user, role))).sort(compareEnds);

/** The last second in which the user's certificate may be valid. Undefined if no end date limits it. */
export function certificateLimit(plan: Plan, user: User): Date | undefined {
  const end = enforcerOf(plan) === 'certificate' ? roleEnds(user).at(-1) : undefined;
  if (end === undefined || isForever(end)) return undefined;
  return new Date(end.round({ smallestUnit: 'second', roundingMode: 'floor' }).epochMilliseconds - 1000);
}
