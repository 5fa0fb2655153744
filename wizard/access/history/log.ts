// Summarises the access history into the current state of each user and role. Other files call this summary "the log".
// The functions are pure.

import { type EffectivePermissions, toEffectivePermissions } from '../../members/client/permissions.ts';
import { endsBefore } from '../../plan/until.ts';
import type { AccessEvent, AccessHistory } from './events.ts';
import { grantsFromHistory, type RoleGrant } from './grants.ts';

/** What decides a user's roles: the plan, an approved access request, or single sign-on. */
export type Owner = 'plan' | 'request' | 'sign-in';

export interface NameClaim {
  readonly owner: Owner;
  readonly at: string;
  /**
   * Identifies the person: the id of the approval event, or the `accountKey` of their single sign-on account. Missing
   * until the portal has added the account to the history.
   */
  readonly account?: string | undefined;
}

export interface LoggedUser {
  /** The latest claim to this user name, which says whether the plan, a request or single sign-on owns it. */
  readonly claim: NameClaim | undefined;
  readonly open: readonly RoleGrant[];
  /** The roles that the user once had and no longer has, each with its last grant. */
  readonly ended: ReadonlyMap<string, RoleGrant>;
  /** The most recently ended grant of a role in `ended`. */
  readonly lastLost?: RoleGrant;
  /** Among the grants that ended at about the same time as `lastLost`, the grant with the latest scheduled end date. */
  readonly lastTemporary?: RoleGrant;
  readonly passwordReplacedAt?: string;
}

export interface LoggedRole {
  readonly permissions: EffectivePermissions;
}

export interface HistorySummary {
  readonly users: ReadonlyMap<string, LoggedUser>;
  readonly roles: ReadonlyMap<string, LoggedRole>;
  readonly removedRoles: ReadonlySet<string>;
}

export const unloggedUser: LoggedUser = { claim: undefined, open: [], ended: new Map() };

function claimAfter(before: NameClaim | undefined, event: AccessEvent): NameClaim | undefined {
  const { id, at, kind, role, source, account } = event;
  if (kind === 'removed') return undefined;
  if (kind === 'approved' && role !== undefined) return { owner: 'request', at, account: id };
  if (kind === 'signed-in') return { owner: 'sign-in', at, account };
  if (source === 'plan') return { owner: 'plan', at };
  const isFirstOfGroup = kind === 'granted' && source === 'sign-in' && before?.account === undefined;
  return isFirstOfGroup && account === undefined ? { owner: 'sign-in', at } : before;
}

interface Draft {
  claim: NameClaim | undefined;
  readonly open: RoleGrant[];
  readonly ended: Map<string, RoleGrant>;
  lastLost?: RoleGrant;
  lastTemporary?: RoleGrant;
  passwordReplacedAt?: string;
}

const newDraft = (): Draft => ({ claim: undefined, open: [], ended: new Map() });

function summarize(history: AccessHistory): HistorySummary {
  const users = new Map<string, Draft>();
  const roles = new Map<string, LoggedRole>();
  const removedRoles = new Set<string>();
  for (const event of history) {
    const { kind, role = '' } = event;
    if (kind === 'role-changed') roles.set(role, { permissions: toEffectivePermissions(event.ranges ?? []) });
    else if (kind === 'role-removed') removedRoles.add(role);
    else noteUserEvent(users, event);
    if (kind === 'granted') removedRoles.delete(role);
  }
  const grants = grantsFromHistory(history);
  noteGrants(users, grants);
  noteLastLosses(users, grants);
  noteLastTemporary(users, grants);
  return { users, roles, removedRoles };
}

function noteUserEvent(users: Map<string, Draft>, event: AccessEvent): void {
  const user = users.get(event.user) ?? newDraft();
  user.claim = claimAfter(user.claim, event);
  if (event.kind === 'password-replaced') user.passwordReplacedAt = event.at;
  users.set(event.user, user);
}

/** Fills in each user's `open` grants and `ended` roles. A role counts as ended if its most recent grant has ended. */
function noteGrants(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  for (const grant of grants) {
    const user = users.get(grant.user);
    user?.ended.delete(grant.role);
    if (grant.to === undefined) user?.open.push(grant);
    else user?.ended.set(grant.role, grant);
  }
}

/** Sets each user's `lastLost`. It must run after `noteGrants`, which fills in `ended`. */
function noteLastLosses(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  for (const grant of grants) {
    const { user: name, role, to = '' } = grant;
    const user = users.get(name);
    if (user?.ended.has(role) && to > (user.lastLost?.to ?? '')) user.lastLost = grant;
  }
}

/**
 * Grants that end within this time of each other count as ending together. One command logs its revocations at slightly
 * different times, and in no particular order.
 */
const togetherMs = 10_000;

/** Sets each user's `lastTemporary`. It must run after `noteLastLosses`, which sets `lastLost`. */
function noteLastTemporary(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  const lastGrants = new Map(grants.map((grant) => [`${grant.user}\0${grant.role}`, grant]));
  for (const grant of lastGrants.values()) {
    const { to, until } = grant;
    const user = users.get(grant.user);
    if (to === undefined || user?.lastLost?.to === undefined) continue;
    const isTogether = Date.parse(user.lastLost.to) - Date.parse(to) < togetherMs;
    const isLater = user.lastTemporary === undefined || endsBefore(user.lastTemporary.until, until);
    if (isTogether && until !== undefined && isLater) user.lastTemporary = grant;
  }
}

const summaries = new WeakMap<AccessHistory, HistorySummary>();

export function summarizeHistory(history: AccessHistory): HistorySummary {
  const log = summaries.get(history) ?? summarize(history);
  summaries.set(history, log);
  return log;
}

/**
 * Returns the users who were created by an approved access request, except those removed or added to the plan since.
 */
export const approvedUsers = (history: AccessHistory): ReadonlyMap<string, NameClaim> =>
  new Map(
    [...summarizeHistory(history).users].flatMap(([name, { claim }]) =>
      claim?.owner === 'request' ? [[name, claim]] : [],
    ),
  );
