// Makes the store, the portal's records and the log agree with `desiredAccess`. Commands, the portal and upkeep all come here.

import type { EtcdClient } from '#cluster';
import type { Permission } from '../client/permissions.js';
import { rootUserAndRole } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { type DesiredAccess, desiredAccess, usersWithPendingDecisions } from './desired/desired.js';
import type { AccessFacts, Authorities } from './desired/facts.js';
import type { AccessFilter } from './desired/filter.js';
import { observedEvents } from './desired/observed.js';
import { rolesOfNamedUsers } from './desired/roles.js';
import { type AccessHistory, type NewAccessEvent, unknownAuthor } from './history/events.js';
import { type AccessLog, accessLog } from './history/log.js';
import { type AccessScope, readAccess, type UsersAtRevision } from './live.js';
import { permissionEventsAfter, permissionEventsBefore } from './permission-log.js';
import { applyAccess } from './reconcile.js';
import { type PortalUser, readPortalRecords, replacePortalRecord } from './records/people.js';
import type { EncryptedStore } from './records/sealed.js';
import { type AccessPhase, type AccessStep, flattenPhases, planAccessPhases } from './steps.js';

/** What one party knows about access, and where it logs. */
export interface AccessSite {
  readonly client: EtcdClient;
  /** The portal's records; undefined without their key. */
  readonly store: EncryptedStore | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
  readonly earlierUsers?: UsersAtRevision | undefined;
  read(): Promise<Authorities>;
  /** Rejects steps that would give access to the holder of another certificate. */
  checkSteps?(steps: readonly AccessStep[]): Promise<void>;
  /** @returns the whole history */
  record(events: readonly NewAccessEvent[]): Promise<AccessHistory>;
}

export interface AccessChangeSet extends DesiredAccess {
  readonly facts: AccessFacts;
  readonly phases: readonly AccessPhase[];
  /** Of the portal's records when they were read. */
  readonly revisions: ReadonlyMap<string, number>;
}

/** A change is logged, then made, then noted in the user's record. So the record is read first, and is never ahead of the rest. */
async function read(
  site: AccessSite,
  users: AccessScope['users'],
  rolesOf: (known: Authorities) => AccessScope['roles'],
) {
  const { client, store, now, signal } = site;
  const stored = store && (await readPortalRecords(store, users));
  const known = await site.read();
  const live = await readAccess(client, signal, { users, roles: rolesOf(known) }, site.earlierUsers);
  const facts: AccessFacts = { ...known, store: live, records: stored?.records, now };
  return { facts, revisions: stored?.revisions ?? new Map<string, number>() };
}

/** @throws ClusterError · WizardError `files-refused` */
export const readAccessFacts = async (site: AccessSite, { users, roles }: AccessScope = {}): Promise<AccessFacts> =>
  (await read(site, users, () => roles)).facts;

/** Reads all records and the names of the roles, but no user. It takes a few requests however many users there are. */
export async function readRecordFacts(site: AccessSite): Promise<AccessFacts> {
  const { client, store, now, signal } = site;
  const records = store && (await readPortalRecords(store, undefined)).records;
  return { ...(await site.read()), store: await readAccess(client, signal, { users: [], roles: [] }), records, now };
}

export const findPendingUsers = async (site: AccessSite): Promise<readonly string[]> =>
  usersWithPendingDecisions(await readRecordFacts(site));

/** Reads what the filter needs, and changes nothing. @throws like `readAccessFacts` */
export async function planAccessChange(site: AccessSite, filter: AccessFilter): Promise<AccessChangeSet> {
  const isWhole = filter.users === undefined && filter.level !== 'decisions';
  const { facts, revisions } = await read(site, filter.users, (known) =>
    isWhole ? undefined : rolesOfNamedUsers(known, filter),
  );
  const desired = desiredAccess(facts, filter);
  // Only a change of the whole plan creates the role root.
  const withRoot = <Access extends AccessFacts['store']>(access: Access): Access =>
    isWhole ? access : { ...access, roles: new Map(access.roles).set(rootUserAndRole, []) };
  return { ...desired, facts, revisions, phases: planAccessPhases(withRoot(facts.store), withRoot(desired.target)) };
}

/**
 * Changes only these roles, whatever the plan says about them.
 * @param change gets a role's permissions in the store, and returns its new ones; undefined stands for no role
 */
export async function planRoleChange(
  site: AccessSite,
  names: readonly string[],
  change: (held: readonly Permission[] | undefined, name: string) => readonly Permission[] | undefined,
): Promise<AccessChangeSet> {
  const { facts, revisions } = await read(site, [], () => names);
  const roles = new Map(facts.store.roles);
  for (const name of names) {
    const wanted = change(roles.get(name), name);
    if (wanted === undefined) roles.delete(name);
    else roles.set(name, wanted);
  }
  const target = { ...facts.store, roles };
  const phases = planAccessPhases(facts.store, target);
  return { facts, revisions, target, phases, decisions: [], records: new Map(), users: [] };
}

/** @returns the log afterwards */
export const logEvents = async (
  site: AccessSite,
  log: AccessLog,
  events: readonly NewAccessEvent[],
): Promise<AccessLog> => (events.length === 0 ? log : accessLog(await site.record(events)));

/**
 * Safe to interrupt. @param passwords of the users who are added
 * @returns the facts afterwards @throws like `applyAccess`
 */
export async function applyAccessChange(
  site: AccessSite,
  change: AccessChangeSet,
  passwords?: ReadonlyMap<string, string | undefined>,
): Promise<AccessFacts> {
  const { client, store, signal } = site;
  const { facts, phases, decisions, target } = change;
  await site.checkSteps?.(flattenPhases(phases));
  const decided = await logEvents(site, facts.log, [...decisions, ...permissionEventsBefore(facts, phases)]);
  const records = new Map(facts.records);
  const revisions = new Map(change.revisions);
  const write = async (name: string, record: PortalUser | undefined): Promise<void> => {
    // A record that was changed meanwhile may have a new refresh token. It stays behind the log until the next run.
    const revision = store && (await replacePortalRecord(store, name, record, revisions.get(name) ?? 0));
    if (revision === undefined) return;
    revisions.set(name, revision);
    if (record === undefined) records.delete(name);
    else records.set(name, record);
  };
  await mapConcurrent([...change.records], async ([name, record]) => {
    // A new user's record comes first, so that the user is never taken for one without an owner.
    if (record === undefined) await write(name, undefined);
    else if (!facts.store.users.has(name)) await write(name, { ...record, roles: [] });
  });
  await applyAccess({
    auth: client.auth,
    phases,
    passwordOf: async (user) => passwords?.get(user),
    progress: () => {},
    signal,
  });
  await mapConcurrent([...change.records], async ([name, record]) => record && write(name, record));
  const log = await logEvents(site, decided, permissionEventsAfter(facts, phases, target));
  const people = new Map([...(facts.store.people ?? [])].filter(([name]) => !change.records.has(name)));
  return { ...facts, log, store: { ...target, people }, records: facts.records && records };
}

export interface AccessOutcome {
  readonly change: AccessChangeSet;
  /** Afterwards. */
  readonly facts: AccessFacts;
  readonly expired: readonly NewAccessEvent[];
}

interface SyncOptions {
  /** If given, all differences between log and store are logged, with this author for those that the plan explains. */
  readonly authorOf?: (name: string) => string;
  readonly passwordsOf?: (change: AccessChangeSet) => Promise<ReadonlyMap<string, string | undefined>>;
}

/** Applies a filter, and logs the expiries. @throws like `applyAccessChange` */
export async function syncAccess(
  site: AccessSite,
  filter: AccessFilter,
  { authorOf, passwordsOf }: SyncOptions = {},
): Promise<AccessOutcome> {
  const change = await planAccessChange(site, filter);
  const facts = await applyAccessChange(site, change, await passwordsOf?.(change));
  const names = change.users.map(({ name }) => name);
  const observed = observedEvents(facts, names, authorOf ?? (() => unknownAuthor));
  const expired = observed.filter(({ kind }) => kind === 'expired');
  const events = authorOf === undefined ? expired : observed;
  return {
    change,
    expired,
    facts: { ...facts, log: await logEvents(site, facts.log, events) },
  };
}
