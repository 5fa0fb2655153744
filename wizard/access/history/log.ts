// What the history says about each user and role now. Pure.

import { coversIntervals } from '#cluster';
import { type EffectivePermissions, toEffectivePermissions } from '../../client/permissions.js';
import type { AccessEvent, AccessHistory } from './events.js';
import { grantsFromHistory, type RoleGrant } from './grants.js';

/** What decides a user's roles: the plan, an approved access request, or single sign-on. */
export type Owner = 'plan' | 'request' | 'sign-in';

export interface Claim {
  readonly owner: Owner;
  readonly at: string;
  /** The id of the approval, or the `accountKey` at the provider. Portals before 0.3.0 logged no accounts. */
  readonly account?: string | undefined;
}

export interface LoggedUser {
  /** The latest claim to the name. */
  readonly claim: Claim | undefined;
  /** A claim of the portal that the plan replaced without a removal, which releases before 0.3.0 allowed. */
  readonly mergedClaim: Claim | undefined;
  readonly open: readonly RoleGrant[];
  /** The roles that the user had, and no longer has, with the source of the last grant. */
  readonly ended: ReadonlyMap<string, string>;
  /** The grant that ended last among those. */
  readonly lastLost?: RoleGrant;
  /** Of the grants that ended together with that one, the one with the latest end date. */
  readonly lastTemporary?: RoleGrant;
  /** When certificates with this name were last revoked. */
  readonly revokedAt?: string;
}

export interface LoggedRole {
  readonly permissions: EffectivePermissions;
  /** When it last lost read access to a key. */
  readonly narrowedAt: string | undefined;
}

export interface AccessLog {
  readonly users: ReadonlyMap<string, LoggedUser>;
  readonly roles: ReadonlyMap<string, LoggedRole>;
  readonly removedRoles: ReadonlySet<string>;
}

export const unloggedUser: LoggedUser = { claim: undefined, mergedClaim: undefined, open: [], ended: new Map() };

function claimAfter(before: Claim | undefined, event: AccessEvent): Claim | undefined {
  const { id, at, kind, role, source, account } = event;
  if (kind === 'removed') return undefined;
  if (kind === 'approved' && role !== undefined) return { owner: 'request', at, account: id };
  if (kind === 'signed-in') return { owner: 'sign-in', at, account };
  if (source === 'plan') return { owner: 'plan', at };
  const isFirstOfGroup = kind === 'granted' && source === 'sign-in' && before?.account === undefined;
  return isFirstOfGroup && account === undefined ? { owner: 'sign-in', at } : before;
}

interface Draft {
  claim: Claim | undefined;
  mergedClaim: Claim | undefined;
  readonly open: RoleGrant[];
  readonly ended: Map<string, string>;
  lastLost?: RoleGrant;
  lastTemporary?: RoleGrant;
  revokedAt?: string;
}

const newDraft = (): Draft => ({ claim: undefined, mergedClaim: undefined, open: [], ended: new Map() });

const revokingKinds: readonly string[] = ['certificate-revoked', 'device-revoked', 'removed'];

function roleAfter(before: LoggedRole | undefined, { ranges = [], at }: AccessEvent): LoggedRole {
  const permissions = toEffectivePermissions(ranges);
  const isNarrowed = before !== undefined && !coversIntervals(permissions.read, before.permissions.read);
  return { permissions, narrowedAt: isNarrowed ? at : before?.narrowedAt };
}

function summarize(history: AccessHistory): AccessLog {
  const users = new Map<string, Draft>();
  const roles = new Map<string, LoggedRole>();
  const removedRoles = new Set<string>();
  for (const event of history) {
    const { kind, role = '' } = event;
    if (kind === 'role-changed') roles.set(role, roleAfter(roles.get(role), event));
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
  const claim = claimAfter(user.claim, event);
  if (claim?.owner !== 'plan') user.mergedClaim = undefined;
  else if (user.claim?.owner !== 'plan') user.mergedClaim = user.claim;
  user.claim = claim;
  if (revokingKinds.includes(event.kind)) user.revokedAt = event.at;
  users.set(event.user, user);
}

/** The last grant of a role decides whether it has ended. */
function noteGrants(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  for (const grant of grants) {
    const user = users.get(grant.user);
    user?.ended.delete(grant.role);
    if (grant.to === undefined) user?.open.push(grant);
    else user?.ended.set(grant.role, grant.source);
  }
}

/** Needs the ended roles from `noteGrants`. */
function noteLastLosses(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  for (const grant of grants) {
    const { user: name, role, to = '' } = grant;
    const user = users.get(name);
    if (user?.ended.has(role) && to > (user.lastLost?.to ?? '')) user.lastLost = grant;
  }
}

/** One command logs its revocations at slightly different times, and in no particular order. */
const togetherMs = 10_000;

/** Needs the result of `noteLastLosses`. */
function noteLastTemporary(users: ReadonlyMap<string, Draft>, grants: readonly RoleGrant[]): void {
  const lastGrants = new Map(grants.map((grant) => [`${grant.user}\0${grant.role}`, grant]));
  for (const grant of lastGrants.values()) {
    const { to, until = '' } = grant;
    const user = users.get(grant.user);
    if (to === undefined || user?.lastLost?.to === undefined) continue;
    const isTogether = Date.parse(user.lastLost.to) - Date.parse(to) < togetherMs;
    if (isTogether && until > (user.lastTemporary?.until ?? '')) user.lastTemporary = grant;
  }
}

const summaries = new WeakMap<AccessHistory, AccessLog>();

export function accessLog(history: AccessHistory): AccessLog {
  const log = summaries.get(history) ?? summarize(history);
  summaries.set(history, log);
  return log;
}

/** The users who got access by a request. One who was removed or added to the plan since is not among them. */
export const approvedUsers = (history: AccessHistory): ReadonlyMap<string, Claim> =>
  new Map(
    [...accessLog(history).users].flatMap(([name, { claim }]) => (claim?.owner === 'request' ? [[name, claim]] : [])),
  );
