// Makes the store, the portal's records and the access history agree with `desiredAccess`. Commands, the portal and
// upkeep all change access through this file.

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
import { takeSteps } from './reconcile.js';
import { type PortalUser, readPortalRecords, replacePortalRecord } from './records/people.js';
import type { EncryptedStore } from './records/sealed.js';
import { type AccessPhase, type AccessStep, flattenPhases, orderSteps } from './steps.js';

/**
 * The place from which access is changed: DIR, the portal or a host. It supplies the facts known there, and records
 * events in its copy of the history.
 */
export interface AccessSite {
  readonly client: EtcdClient;
  /** The portal's encrypted records. Undefined if this site lacks their encryption key. */
  readonly store: EncryptedStore | undefined;
  readonly now: Date;
  readonly signal: AbortSignal;
  readonly earlierUsers?: UsersAtRevision | undefined;
  read(): Promise<Authorities>;
  /** Throws if a step would also give access to the holder of another certificate with the same user name. */
  checkSteps?(steps: readonly AccessStep[]): Promise<void>;
  /** Adds events to the access history, and returns the whole history. */
  record(events: readonly NewAccessEvent[]): Promise<AccessHistory>;
}

export interface AccessUpdate extends DesiredAccess {
  readonly facts: AccessFacts;
  readonly phases: readonly AccessPhase[];
  /** The revision of each of the portal's records when it was read, by user name. */
  readonly revisions: ReadonlyMap<string, number>;
}

/**
 * Reads the portal's records, then the log, then the store's users and roles. A change is logged first, then made, and
 * noted in the user's record last. Reading the record first thus ensures that it is never newer than the rest.
 */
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

/**
 * Reads the facts about access for the given users and roles, by default for all.
 * @throws {@link ClusterError} if a request to the store fails.
 * @throws {@link WizardError} `files-refused` if a local file is damaged.
 */
export const readAccessFacts = async (site: AccessSite, { users, roles }: AccessScope = {}): Promise<AccessFacts> =>
  (await read(site, users, () => roles)).facts;

/**
 * Reads all of the portal's records and the names of the roles, but none of the store's users. This takes only a few
 * requests, however many users there are.
 */
export async function readRecordFacts(site: AccessSite): Promise<AccessFacts> {
  const { client, store, now, signal } = site;
  const records = store && (await readPortalRecords(store, undefined)).records;
  return { ...(await site.read()), store: await readAccess(client, signal, { users: [], roles: [] }), records, now };
}

export const findPendingUsers = async (site: AccessSite): Promise<readonly string[]> =>
  usersWithPendingDecisions(await readRecordFacts(site));

/**
 * Plans the change that a filter selects. It reads only what the filter needs, and changes nothing.
 * @throws {@link ClusterError} if a request to the store fails.
 * @throws {@link WizardError} `files-refused` if a local file is damaged.
 */
export async function planAccessUpdate(site: AccessSite, filter: AccessFilter): Promise<AccessUpdate> {
  const isWhole = filter.users === undefined && filter.level !== 'decisions';
  const { facts, revisions } = await read(site, filter.users, (known) =>
    isWhole ? undefined : rolesOfNamedUsers(known, filter),
  );
  const desired = desiredAccess(facts, filter);
  // Only applying the whole plan may create the role root, so a partial change treats that role as already there.
  const withRoot = <Access extends AccessFacts['store']>(access: Access): Access =>
    isWhole ? access : { ...access, roles: new Map(access.roles).set(rootUserAndRole, []) };
  return { ...desired, facts, revisions, phases: orderSteps(withRoot(facts.store), withRoot(desired.target)) };
}

/**
 * Plans a change to only these roles, whatever the plan says about them.
 * @param change - Gets a role's permissions in the store, and returns its new permissions. In both places, undefined
 *   means that the role does not exist.
 */
export async function planRoleUpdate(
  site: AccessSite,
  names: readonly string[],
  change: (held: readonly Permission[] | undefined, name: string) => readonly Permission[] | undefined,
): Promise<AccessUpdate> {
  const { facts, revisions } = await read(site, [], () => names);
  const roles = new Map(facts.store.roles);
  for (const name of names) {
    const wanted = change(roles.get(name), name);
    if (wanted === undefined) roles.delete(name);
    else roles.set(name, wanted);
  }
  const target = { ...facts.store, roles };
  const phases = orderSteps(facts.store, target);
  return { facts, revisions, target, phases, decisions: [], records: new Map(), users: [] };
}

/** Adds events to the history, and returns the updated log. */
export const logEvents = async (
  site: AccessSite,
  log: AccessLog,
  events: readonly NewAccessEvent[],
): Promise<AccessLog> => (events.length === 0 ? log : accessLog(await site.record(events)));

/**
 * Logs a planned change, makes it in the store, and updates the portal's records. It is safe to interrupt.
 * @param passwords - The passwords of the users who are added.
 * @returns The facts afterwards.
 * @throws {@link WizardError} `cancelled` if it is interrupted, or `not-running` if the connection is lost.
 * @throws {@link ClusterError} if the store rejects a step.
 */
export async function applyAccessUpdate(
  site: AccessSite,
  change: AccessUpdate,
  passwords?: ReadonlyMap<string, string | undefined>,
): Promise<AccessFacts> {
  const { client, store, signal } = site;
  const { facts, phases, decisions, target } = change;
  await site.checkSteps?.(flattenPhases(phases));
  const decided = await logEvents(site, facts.log, [...decisions, ...permissionEventsBefore(facts, phases)]);
  const records = new Map(facts.records);
  const revisions = new Map(change.revisions);
  const write = async (name: string, record: PortalUser | undefined): Promise<void> => {
    // Don't overwrite a record that has changed since it was read, because it may have a new refresh token. It then
    // lags behind the log until the next run.
    const revision = store && (await replacePortalRecord(store, name, record, revisions.get(name) ?? 0));
    if (revision === undefined) return;
    revisions.set(name, revision);
    if (record === undefined) records.delete(name);
    else records.set(name, record);
  };
  await mapConcurrent([...change.records], async ([name, record]) => {
    // Write a new user's record before creating the user, so that the user never appears to be unmanaged.
    if (record === undefined) await write(name, undefined);
    else if (!facts.store.users.has(name)) await write(name, { ...record, roles: [] });
  });
  await takeSteps({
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
  readonly change: AccessUpdate;
  /** The facts after the change. */
  readonly facts: AccessFacts;
  readonly expired: readonly NewAccessEvent[];
}

interface SyncOptions {
  /**
   * If given, every difference between the log and the store is logged, not only expiries. This function returns the
   * author to record for a user's changes that follow from the plan.
   */
  readonly authorOf?: (name: string) => string;
  readonly passwordsOf?: (change: AccessUpdate) => Promise<ReadonlyMap<string, string | undefined>>;
}

/**
 * Plans and applies the change that a filter selects, and logs the grants that have expired.
 * @throws {@link WizardError} `cancelled` if it is interrupted, or `not-running` if the connection is lost.
 * @throws {@link ClusterError} if the store rejects a request.
 */
export async function syncAccess(
  site: AccessSite,
  filter: AccessFilter,
  { authorOf, passwordsOf }: SyncOptions = {},
): Promise<AccessOutcome> {
  const change = await planAccessUpdate(site, filter);
  const facts = await applyAccessUpdate(site, change, await passwordsOf?.(change));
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
