// Decides which users, roles and passwords restored data gets. A restore rolls back keys, never access. The functions
// are pure.

import { type RecordedPassword, unsetRevision } from '../../dir/password-record.ts';
import {
  coversPermissions,
  intersectPermissions,
  mergePermissionsByRange,
  type Permission,
  subtractPermissions,
  toEffectivePermissions,
} from '../../members/client/permissions.ts';
import { type AccessHistory, unknownAuthor } from '../history/events.ts';
import type { RoleGrant } from '../history/grants.ts';
import type { HistorySummary } from '../history/log.ts';
import { asStale, isFromAccessRequest, type PortalUser } from '../records/people.ts';
import type { UsersAndRoles } from '../users-and-roles.ts';
import { desiredAccess, existsAmong } from './desired.ts';
import { type AccessFacts, byName, type PlanFacts, type Removal, type SiteFacts } from './facts.ts';
import { commonPermissions } from './roles.ts';
import { hasEnded, isAfterRemoval, isOfPortal, type ResolvedUser, resolveUser } from './user.ts';

/** The access in a snapshot, in a running cluster, or in restored data. */
export interface AccessCopy extends UsersAndRoles {
  /** The hashes of the users who have a password. */
  readonly passwords: ReadonlyMap<string, string>;
  /** The portal's user records that can be decrypted. Undefined without a portal. */
  readonly records: ReadonlyMap<string, PortalUser> | undefined;
}

/** Whose snapshot it is. `unknown` means that nothing tells this cluster from another one with the same addresses. */
export type SnapshotOrigin = 'own' | 'unknown' | 'foreign';

export interface RestoreFacts extends SiteFacts {
  readonly plan: PlanFacts;
  readonly history: AccessHistory;
  readonly now: Date;
  readonly origin: SnapshotOrigin;
  /** The snapshot's revision. */
  readonly revision: number;
  /** Whether to keep the snapshot's users whom this cluster does not know. */
  readonly keepsUsers: boolean;
  /** Whether grants and passwords that were set with etcdctl stay on the plan's users, as on an adopted cluster. */
  readonly keepsDirectGrants: boolean;
  /** The hash that each user with a kit should have. It is empty for a kit without a password. */
  readonly kitPasswords: ReadonlyMap<string, string>;
  readonly recordedPasswords: ReadonlyMap<string, RecordedPassword>;
}

export interface RestoredAccess extends AccessCopy {
  /** The snapshot's users who are left out, although DIR has no record of their removal. */
  readonly leftOut: readonly string[];
  /** The users whose password was dropped, because it was replaced by one that DIR does not have. */
  readonly withoutPassword: readonly string[];
  /** The single sign-on users who get their roles only from the portal, since DIR can't tell who has left. */
  readonly awaitingPortal: readonly string[];
}

const filterMap = <Value>(map: ReadonlyMap<string, Value>, keeps: (name: string) => boolean): Map<string, Value> =>
  new Map([...map].filter(([name]) => keeps(name)));

const factsAbout = (facts: RestoreFacts, copy: AccessCopy): AccessFacts => {
  // The history also has the removals of which DIR's roster has not heard.
  const logged = facts.history.flatMap(({ kind, user, at }): [string, Removal][] =>
    kind === 'removed' ? [[user, { name: user, at, fromStore: true }]] : [],
  );
  return { ...facts, removals: new Map([...logged, ...facts.removals]), store: copy, records: copy.records };
};

const isManaged = ({ plan }: RestoreFacts, user: ResolvedUser): boolean =>
  plan.users.has(user.name) || isOfPortal(user);

/** Whether a user outside the plan was removed, and has not been seen in the store since. */
function wasRemoved({ plan, keepsDirectGrants }: RestoreFacts, { name, removal, logged }: ResolvedUser): boolean {
  if (logged.open.some(({ source, from }) => source === 'store' && isAfterRemoval(removal, from))) return false;
  if (keepsDirectGrants) return removal?.fromStore === true;
  return removal !== undefined || plan.everDeclared?.users.has(name) === true;
}

/** Returns the roles that a user of the snapshot keeps before the plan is applied, or undefined to leave them out. */
function rolesKept(facts: RestoreFacts, user: ResolvedUser, held: readonly string[]): readonly string[] | undefined {
  const { open, ended } = user.logged;
  const current = held.filter((role) => !ended.has(role));
  if (isManaged(facts, user)) return current;
  if (wasRemoved(facts, user)) return undefined;
  if (facts.origin === 'own' || facts.keepsUsers) return current;
  return open.length === 0 ? undefined : current.filter((role) => open.some((grant) => grant.role === role));
}

/** Returns a role's last recorded permissions, if the snapshot has any that the role has lost according to the history. */
function permissionsKept({ history }: RestoreFacts, role: string, held: readonly Permission[]): readonly Permission[] {
  const versions = history.flatMap((event) =>
    event.kind === 'role-changed' && event.role === role ? [event.ranges ?? []] : [],
  );
  const latest = versions.at(-1) ?? [];
  const lost = subtractPermissions(toEffectivePermissions(versions.flat()), toEffectivePermissions(latest));
  const revived = intersectPermissions(lost, toEffectivePermissions(held));
  return revived.read.length + revived.write.length > 0 ? latest : held;
}

/** Takes from a snapshot what has ended since, and the users whom this cluster does not know. */
function withoutEndedAccess(facts: RestoreFacts, snapshot: AccessCopy): AccessCopy {
  const { plan, log, origin, keepsUsers } = facts;
  if (origin === 'foreign' && !keepsUsers)
    return { users: new Map(), roles: new Map(), passwords: new Map(), records: snapshot.records && new Map() };
  const about = factsAbout(facts, snapshot);
  const users = new Map(
    [...snapshot.users].flatMap(([name, held]) => {
      const kept = rolesKept(
        facts,
        resolveUser(about, name, () => true),
        held,
      );
      return kept === undefined ? [] : [[name, kept] as const];
    }),
  );
  const inUse = new Set([...users.values()].flat());
  const isRemoved = (role: string): boolean =>
    !plan.roles.has(role) &&
    (log.removedRoles.has(role) || (plan.everDeclared?.roles.has(role) === true && !inUse.has(role)));
  const roles = [...snapshot.roles].flatMap(([role, held]) =>
    isRemoved(role) ? [] : [[role, permissionsKept(facts, role, held)] as const],
  );
  return { ...snapshot, users, roles: new Map(roles) };
}

/** Returns the hash of a user's present password. It is empty for none, and undefined if DIR can't tell. */
function passwordOf(facts: RestoreFacts, { name, logged, removal }: ResolvedUser, stored = ''): string | undefined {
  const ofKit = facts.kitPasswords.get(name);
  if (ofKit !== undefined && (ofKit !== '' || !facts.keepsDirectGrants)) return ofKit;
  const recorded = facts.recordedPasswords.get(name);
  if (recorded !== undefined && isAfterRemoval(removal, recorded.at))
    return facts.origin === 'own' && facts.revision > recorded.revision ? stored : recorded.hash;
  if (removal !== undefined || stored === '') return '';
  return logged.passwordReplacedAt === undefined ? stored : undefined;
}

/** A single sign-on user's record lists only the roles that they hold. The portal then grants what else is due. */
const restoredRecord = (record: PortalUser, held: readonly string[]): PortalUser =>
  isFromAccessRequest(record)
    ? record
    : asStale({ ...record, roles: record.roles.filter((role) => held.includes(role)) });

function leftOutOf(facts: RestoreFacts, snapshot: AccessCopy, result: UsersAndRoles): readonly string[] {
  const about = factsAbout(facts, snapshot);
  return [...snapshot.users.keys()].filter((name) => {
    if (result.users.has(name)) return false;
    const user = resolveUser(about, name, () => true);
    return !isManaged(facts, user) && !wasRemoved(facts, user);
  });
}

/** Returns a snapshot's access, corrected from the applied plan and the history. It is for a cluster that is lost. */
export function correctedAccess(facts: RestoreFacts, snapshot: AccessCopy): RestoredAccess {
  const base = withoutEndedAccess(facts, snapshot);
  const level = facts.keepsDirectGrants ? 'update' : 'exact';
  const desired = desiredAccess(factsAbout(facts, base), { level, removals: true });
  const unconfirmed = desired.users.filter(({ claim }) => claim?.owner === 'sign-in' && !facts.isLogCurrent);
  const users = new Map(desired.target.users);
  for (const { name } of unconfirmed) if (users.has(name)) users.set(name, []);
  const records = [...new Map([...(base.records ?? []), ...desired.records]).values()].flatMap((record) =>
    record === undefined ? [] : restoredRecord(record, users.get(record.name) ?? []),
  );
  const hashes = desired.users
    .filter(({ name }) => users.has(name))
    .map((user) => [user.name, passwordOf(facts, user, base.passwords.get(user.name))] as const);
  const passwords = new Map(hashes.flatMap(([name, hash]) => (hash ? [[name, hash]] : [])));
  const access = { ...desired.target, users, passwords, records: base.records && byName(records) };
  return {
    ...access,
    leftOut: leftOutOf(facts, snapshot, access),
    withoutPassword: hashes.flatMap(([name, hash]) => (hash === undefined ? name : [])),
    awaitingPortal: unconfirmed.flatMap(({ name, grants }) => (grants.length > 0 ? name : [])),
  };
}

/** Returns the roles of `wanted`, without the roles and permissions that have left the store behind Quorate's back. */
function rolesStillThere(facts: RestoreFacts, stopped: AccessCopy, wanted: AccessCopy): AccessCopy['roles'] {
  const roles = [...wanted.roles].flatMap(([role, permissions]) => {
    const held = stopped.roles.get(role);
    const logged = facts.log.removedRoles.has(role) ? undefined : facts.log.roles.get(role)?.permissions;
    if (held === undefined && logged !== undefined) return [];
    const isNew = (each: Permission): boolean =>
      logged === undefined ? held === undefined : !coversPermissions(logged, toEffectivePermissions([each]));
    const kept = [...commonPermissions(permissions, held ?? []), ...permissions.filter(isNew)];
    return [[role, mergePermissionsByRange(kept)] as const];
  });
  return new Map(roles);
}

/**
 * Whether a role that the data lacks was revoked with etcdctl: the history has its grant, and neither an administrator
 * nor its date has ended it.
 */
function wasRevokedDirectly({ logged, removal }: ResolvedUser, role: string, now: Date): boolean {
  const last = logged.open.find((grant) => grant.role === role) ?? logged.ended.get(role);
  if (last === undefined || !isAfterRemoval(removal, last.from)) return false;
  return last.to === undefined ? !hasEnded(last, now) : last.endedBy === unknownAuthor;
}

/**
 * Returns the log without the changes that only a running store gets: the removal of a role, and the end of a grant
 * from etcdctl. If the latest data has such a role or grant, etcdctl has given it back since.
 */
function withoutStoreChanges({ log, removals }: AccessFacts): HistorySummary {
  const users = [...log.users].map(([name, user]) => {
    // The portal logs first, and a removal ends every grant.
    const hasReachedStore = ({ source, from }: RoleGrant): boolean =>
      source === 'store' && user.claim?.owner !== 'sign-in' && isAfterRemoval(removals.get(name), from);
    return [name, { ...user, ended: new Map([...user.ended].filter(([, grant]) => !hasReachedStore(grant))) }] as const;
  });
  return { ...log, users: new Map(users), removedRoles: new Set() };
}

/**
 * Returns the access of a stopped cluster, with the changes that DIR has got since it stopped.
 *
 * What DIR has withdrawn is withdrawn. What the plan has and the data lacks is added only if the history says that
 * Quorate has yet to write it. Otherwise it was taken away with etcdctl, and stays so, as in a running cluster.
 * @param droppedPasswords - The users whose password the plan has taken away, and the store may still have.
 */
export function stoppedAccess(
  facts: RestoreFacts,
  stopped: AccessCopy,
  droppedPasswords: readonly string[] = [],
): RestoredAccess {
  const about = factsAbout(facts, stopped);
  const wanted = correctedAccess({ ...facts, log: withoutStoreChanges(about), keepsDirectGrants: true }, stopped);
  const roles = rolesStillThere(facts, stopped, wanted);
  const users = new Map<string, readonly string[]>();
  const passwords = new Map<string, string>();
  for (const [name, granted] of wanted.users) {
    const user = resolveUser(about, name, () => true);
    const { logged, removal } = user;
    if (removal !== undefined && !isManaged(facts, user) && wasRemoved(facts, user)) continue;
    const isWritten = logged.open.some(({ from }) => isAfterRemoval(removal, from));
    const held = stopped.users.get(name);
    const isNew = !isWritten && (removal !== undefined || (held === undefined && logged.ended.size === 0));
    if (held === undefined && !isNew) continue;
    const isKept = (role: string): boolean =>
      isNew || held?.includes(role) === true || !wasRevokedDirectly(user, role, facts.now);
    users.set(name, granted.filter(existsAmong(roles)).filter(isKept));
    const stored = stopped.passwords.get(name);
    const isReplaced = isNew || stored === undefined || facts.recordedPasswords.get(name)?.revision === unsetRevision;
    const hash = isReplaced ? wanted.passwords.get(name) : stored;
    if (hash !== undefined && !droppedPasswords.includes(name)) passwords.set(name, hash);
  }
  const dates = (wanted.dates ?? []).filter(({ user, role }) => users.get(user)?.includes(role));
  return { ...wanted, users, roles, dates, passwords, withoutPassword: [] };
}

/** Returns the access that the cluster has now. With `keepsUsers`, the snapshot's other users and roles are added. */
export function continuedAccess(facts: RestoreFacts, snapshot: AccessCopy, present: AccessCopy): RestoredAccess {
  const others = leftOutOf(facts, snapshot, present);
  if (!facts.keepsUsers) return { ...present, leftOut: others, withoutPassword: [], awaitingPortal: [] };
  const corrected = correctedAccess(facts, snapshot);
  const isAdded = (name: string): boolean => others.includes(name);
  const added = filterMap(corrected.users, isAdded);
  return {
    users: new Map([...present.users, ...added]),
    roles: new Map([...corrected.roles, ...present.roles]),
    dates: [...(present.dates ?? []), ...(corrected.dates ?? []).filter(({ user }) => isAdded(user))],
    passwords: new Map([...present.passwords, ...filterMap(corrected.passwords, isAdded)]),
    records: present.records,
    leftOut: [],
    withoutPassword: corrected.withoutPassword.filter(isAdded),
    awaitingPortal: [],
  };
}
