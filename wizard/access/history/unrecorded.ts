// Completes the access history with the changes that only the store has so far, such as those made with etcdctl. The
// functions are pure, and record nothing.

import type { Permission } from '../../members/client/permissions.ts';
import { hasPassed } from '../../plan/until.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import { type AccessHistory, mergeHistories, type NewAccessEvent, stampEvents, unknownAuthor } from './events.ts';
import type { RoleGrant } from './grants.ts';
import { summarizeHistory } from './log.ts';
import { unloggedPermissions } from './permissions.ts';

interface StoredAccess {
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  readonly users: ReadonlyMap<string, readonly string[]>;
}

export interface ObservedHistory {
  /** The recorded events, and one by `unknownAuthor` for each difference from the store. */
  readonly history: AccessHistory;
  /** Names the users and roles that differ. Undefined if none does, other than by an expiry. */
  readonly warning: string | undefined;
}

function unloggedGrants(
  user: string,
  open: readonly RoleGrant[],
  held: readonly string[],
  now: Date,
): NewAccessEvent[] {
  const by = unknownAuthor;
  const lost = open.filter(({ role }) => !held.includes(role));
  const gained = held.filter((role) => !open.some((grant) => grant.role === role));
  return [
    ...lost.map(({ role, until }): NewAccessEvent => {
      return hasPassed(until, now) ? { kind: 'expired', user, role, until, by } : { kind: 'revoked', user, role, by };
    }),
    ...gained.map((role): NewAccessEvent => ({ kind: 'granted', user, role, source: 'store', by })),
  ];
}

/** Returns a history whose present grants and permissions are those of the store. */
export function withUnrecordedChanges(
  history: AccessHistory,
  { roles, users }: StoredAccess,
  now: Date,
): ObservedHistory {
  const log = summarizeHistory(history);
  const events = [
    ...[...new Set([...roles.keys(), ...log.roles.keys()])].flatMap((role) =>
      unloggedPermissions(log, role, roles.get(role), unknownAuthor),
    ),
    ...[...new Set([...users.keys(), ...log.users.keys()])].flatMap((user) =>
      unloggedGrants(user, log.users.get(user)?.open ?? [], users.get(user) ?? [], now),
    ),
  ];
  if (events.length === 0) return { history, warning: undefined };
  // The history has announced an expiry, with the grant's end date.
  const names = [...new Set(events.flatMap(({ kind, user, role = '' }) => (kind === 'expired' ? [] : user || role)))];
  const warning = `the history lacks changes in the store to ${formatNames(names)}; ${command('upkeep')} records them`;
  return {
    history: mergeHistories(history, stampEvents(history, events, now)),
    warning: names.length === 0 ? undefined : warning,
  };
}
