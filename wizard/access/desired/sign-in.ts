// Decides the roles of single sign-on users. The functions are pure.

import type { SignInSettings } from '../../plan/plan.ts';
import type { NewAccessEvent } from '../history/events.ts';
import { unloggedUser } from '../history/log.ts';
import { accountKey, type PortalUser, rolesOfGroups } from '../records/people.ts';
import type { AccessFacts } from './facts.ts';
import { isAfterRemoval, type ResolvedUser } from './user.ts';

export const signInAuthor = 'single sign-on';

/**
 * Returns the events that give a user exactly these roles through their groups. If `roles` is empty, the user also
 * loses the roles that they got through access requests.
 * @param account - The `accountKey` that identifies the user from now on.
 */
export function groupRoleEvents(
  { name: user, claim, logged }: Pick<ResolvedUser, 'name' | 'claim' | 'logged'>,
  account: string | undefined,
  roles: readonly string[],
  reason?: string,
): readonly NewAccessEvent[] {
  const common = { user, by: signInAuthor, source: 'sign-in', reason } as const;
  const isFormer = claim === undefined;
  const lost = logged.open.filter(
    ({ role, source }) => isFormer || roles.length === 0 || (source === 'sign-in' && !roles.includes(role)),
  );
  const isHeld = (role: string): boolean =>
    !isFormer && logged.open.some((grant) => grant.role === role && grant.source === 'sign-in');
  return [
    ...lost.map(({ role }) => ({ ...common, kind: 'revoked', role }) as const),
    ...(claim?.account === account ? [] : [{ user, by: signInAuthor, kind: 'signed-in', account } as const]),
    ...roles.filter((role) => !isHeld(role)).map((role) => ({ ...common, kind: 'granted', role, account }) as const),
  ];
}

/**
 * Returns the roles that a user's last known groups give them. If the groups are unknown, the user keeps their recorded
 * roles, except those that no group gives any more.
 */
export function rolesOfRecord(
  { name, groups, roles }: PortalUser,
  settings: Pick<SignInSettings, 'roles' | 'blocked'>,
): readonly string[] {
  if (groups !== undefined || settings.blocked?.includes(name)) return rolesOfGroups(name, groups ?? [], settings);
  const offered = new Set(Object.values(settings.roles).flat());
  return roles.filter((role) => offered.has(role));
}

const suspendAfterMinutes = 24 * 60;
const minStrikes = 3;

/**
 * Counts a failed check of a user with the OIDC provider, and decides whether to suspend the user. Some providers
 * return a server error for a deleted account. That differs from an outage only in that other users' checks succeed.
 * @param hasOtherSucceeded - Whether another user's check has succeeded since this user's previous check.
 */
export function afterFailedCheck(
  { failing }: Pick<PortalUser, 'failing'>,
  { hasOtherSucceeded, checkMinutes, now }: { hasOtherSucceeded: boolean; checkMinutes: number; now: Date },
): { readonly failing: NonNullable<PortalUser['failing']>; readonly isSuspended: boolean } {
  // The first failure is not a strike, because it may be the start of an outage.
  const strikes = failing === undefined ? 0 : failing.strikes + (hasOtherSucceeded ? 1 : 0);
  return {
    failing: { since: failing?.since ?? now.toISOString(), strikes },
    isSuspended: strikes >= minStrikes && strikes * checkMinutes >= suspendAfterMinutes,
  };
}

/**
 * Chooses the newer of a user's two records: `stored` from the store, and `kept` from the portal's journal.
 * @returns That record, with the roles that the log has for the account.
 */
export function newestAccount(
  { log, removals }: Pick<AccessFacts, 'log' | 'removals'>,
  stored: PortalUser | undefined,
  kept: PortalUser | undefined,
): PortalUser | undefined {
  const name = (stored ?? kept)?.name ?? '';
  const { claim, open } = log.users.get(name) ?? unloggedUser;
  const storedKey = stored && accountKey(stored);
  const owner = claim?.account ?? (claim?.owner === 'plan' ? undefined : storedKey);
  const isUsable = kept !== undefined && accountKey(kept) === owner && isAfterRemoval(removals.get(name), kept.at);
  const newest = isUsable && (storedKey !== owner || (stored?.version ?? 0) <= (kept.version ?? 0)) ? kept : stored;
  if (newest === undefined) return undefined;
  if (claim?.account !== accountKey(newest)) return { ...newest, roles: stored?.roles ?? [] };
  return { ...newest, roles: open.flatMap(({ role, source }) => (source === 'sign-in' ? role : [])).sort() };
}
