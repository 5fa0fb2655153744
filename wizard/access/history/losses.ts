// Finds in the history what a user has lost, but may still use on a connection that was open then. Pure.

import { coversIntervals } from '#cluster';
import type { RoleGrant } from './grants.js';
import type { HistorySummary, LoggedUser } from './log.js';

export interface Loss {
  /** A revoked certificate leaves `connections`. A lost permission or password leaves only `watches`. */
  readonly kind: 'connections' | 'watches';
  readonly at: string;
  /** Set if a role has ended by its date or through single sign-on. */
  readonly isUnattended?: boolean;
}

/** Whether another role reads all that a lost one did. That is unknown if the lost one was narrowed meanwhile. */
function isStillReadable({ roles }: HistorySummary, { open }: LoggedUser, { role, from }: RoleGrant): boolean {
  const lost = roles.get(role);
  if (lost === undefined || role === 'root' || (lost.narrowedAt ?? '') > from) return false;
  const kept = open.map((grant) => roles.get(grant.role)?.permissions.read ?? []);
  return [[], ...kept].some((read) => coversIntervals(read, lost.permissions.read));
}

function lostRole(log: HistorySummary, user: LoggedUser): Loss[] {
  const { lastLost } = user;
  if (lastLost?.to === undefined || isStillReadable(log, user, lastLost)) return [];
  const { to, until, source } = lastLost;
  const hasExpired = until !== undefined && Date.parse(until) <= Date.parse(to);
  return [{ kind: 'watches', at: to, isUnattended: hasExpired || source === 'sign-in' }];
}

/** The history has an expiry only once a command has noticed it. */
function overdueRoles(log: HistorySummary, user: LoggedUser, now: Date): Loss[] {
  const hasEnded = ({ until }: RoleGrant): boolean => until !== undefined && Date.parse(until) <= now.getTime();
  const rest = { ...user, open: user.open.filter((grant) => !hasEnded(grant)) };
  return user.open
    .filter((grant) => hasEnded(grant) && !isStillReadable(log, rest, grant))
    .map(({ until = '' }) => ({ kind: 'watches', at: until, isUnattended: true }));
}

/** @param hasAccess - Whether a connection under the user's name may still send requests. */
export function findLossesOf(log: HistorySummary, user: LoggedUser, hasAccess: boolean, now: Date): readonly Loss[] {
  const { revokedAt, passwordReplacedAt, open } = user;
  const narrowed = open.flatMap(({ role, from }) => {
    const at = log.roles.get(role)?.narrowedAt;
    return at !== undefined && at > from ? at : [];
  });
  return [
    ...(revokedAt === undefined ? [] : [{ kind: hasAccess ? 'connections' : 'watches', at: revokedAt } as const]),
    ...[...narrowed, passwordReplacedAt ?? []].flat().map((at): Loss => ({ kind: 'watches', at })),
    ...lostRole(log, user),
    ...overdueRoles(log, user, now),
  ];
}
