// The one sequence in which access is written: plan an update, apply it to the store, and record the result. Commands,
// the portal and upkeep differ only in their `AccessSite`, and in the part of `desiredAccess` that they select.

import type { EtcdClient } from '#cluster';
import type { Permission } from '../members/client/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { orderDateSteps } from './date-steps.ts';
import { setsEndDate } from './desired/dates.ts';
import { type DesiredAccess, desiredAccess, usersWithPendingDecisions } from './desired/desired.ts';
import type { AccessFacts, SiteFacts } from './desired/facts.ts';
import type { AccessFilter } from './desired/filter.ts';
import { observedEvents } from './desired/observed.ts';
import { rolesOfNamedUsers } from './desired/roles.ts';
import { isOfPortal, type ResolvedUser } from './desired/user.ts';
import { type AccessHistory, type NewAccessEvent, unknownAuthor } from './history/events.ts';
import { type HistorySummary, summarizeHistory } from './history/log.ts';
import { type AccessQuery, type EarlierAccess, readAccess } from './live.ts';
import { ownLockoutError } from './operator.ts';
import { permissionEventsAfter, permissionEventsBefore } from './permission-log.ts';
import { takeSteps } from './reconcile.ts';
import { type PortalUser, readPortalRecords, replacePortalRecord } from './records/people.ts';
import type { EncryptedStore } from './records/sealed.ts';
import { findLostReads } from './restarts/lost-reads.ts';
import { type AccessPhase, type AccessStep, flattenPhases, orderSteps } from './steps.ts';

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
  readonly earlierAccess?: EarlierAccess | undefined;
  /** The user whom `client` signs in as, if that may be another one than root. No update takes their role root. */
  readonly operator?: string | undefined;
  read(): Promise<SiteFacts>;
  /** Throws if a step would also give access to the holder of another certificate with the same user name. */
  checkSteps?(steps: readonly AccessStep[]): Promise<void>;
  /** Throws if nothing would enforce an end date. It is called only if the update sets one. */
  checkEndDates?(): Promise<void>;
  /**
   * Records that the members owe a restart for the watches of these users, and then makes the change. A site without
   * this method records nothing.
   */
  oweRestart?<Result>(users: readonly string[], change: () => Promise<Result>): Promise<Result>;
  /** Called before an update's first request, once all that it needs is recorded. */
  beforeSteps?(): Promise<void>;
  /** Adds events to the access history, and returns the whole history. */
  record(events: readonly NewAccessEvent[]): Promise<AccessHistory>;
  /**
   * Returns the author to record for a user's changes that follow from the plan. A site without this method records
   * only expiries, and not the other differences between the log and the store.
   */
  authorOf?(user: string, update: AccessUpdate): string;
  /** Returns the passwords of the users whom an update adds. It is called before the first step. */
  passwordsOf?(update: AccessUpdate): Promise<ReadonlyMap<string, string | undefined>>;
  /** Updates what else follows from the history, once an update is recorded. */
  afterUpdate?(outcome: AppliedUpdate): Promise<void>;
}

/** A planned write to the store. */
export interface AccessUpdate extends DesiredAccess {
  readonly facts: AccessFacts;
  /** The users to whom the update is limited. Undefined if it is for all users. */
  readonly named: readonly string[] | undefined;
  /** The users whose roles are compared with the log afterwards. */
  readonly recorded: readonly string[];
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
  users: AccessQuery['users'],
  rolesOf: (known: SiteFacts) => AccessQuery['roles'],
) {
  const { client, store, now, signal } = site;
  const stored = store && (await readPortalRecords(store, users));
  const known = await site.read();
  const live = await readAccess(client, signal, { users, roles: rolesOf(known) }, site.earlierAccess);
  const facts: AccessFacts = { ...known, store: live, records: stored?.records, now };
  return { facts, revisions: stored?.revisions ?? new Map<string, number>() };
}

/**
 * Reads the facts about access for the given users and roles, by default for all.
 * @throws {@link ClusterError} if a request to the store fails.
 * @throws {@link WizardError} `files-refused` if a local file is damaged.
 */
export const readAccessFacts = async (site: AccessSite, { users, roles }: AccessQuery = {}): Promise<AccessFacts> =>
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

const appliesWholePlan = ({ users, level }: AccessFilter): boolean => users === undefined && level !== 'decisions';

/**
 * Returns the users whose roles an update records. Applying the whole plan leaves out those that neither the plan nor
 * the portal manages, because a restore may have brought back removed users, who are deleted next.
 */
export const recordedUsers = (facts: AccessFacts, filter: AccessFilter, users: readonly ResolvedUser[]): string[] =>
  users
    .filter((user) => !appliesWholePlan(filter) || isOfPortal(user) || facts.plan?.users.has(user.name))
    .map(({ name }) => name);

function refuseOwnLockout({ operator }: AccessSite, phases: readonly AccessPhase[]): void {
  const locksOut = (step: AccessStep): boolean =>
    (step.does === 'delete-user' || (step.does === 'take-role' && step.role === rootUserAndRole)) &&
    step.user === operator;
  if (operator !== undefined && flattenPhases(phases).some(locksOut)) throw ownLockoutError(operator);
}

/**
 * Plans the update that a filter selects. It reads only what the filter needs, and changes nothing.
 * @throws {@link ClusterError} if a request to the store fails.
 * @throws {@link WizardError} `files-refused` if a local file is damaged, or `locked-out` if the site's operator would
 *   lose the role root.
 */
export async function planAccessUpdate(site: AccessSite, filter: AccessFilter): Promise<AccessUpdate> {
  const isWhole = appliesWholePlan(filter);
  const { facts, revisions } = await read(site, filter.users, (known) =>
    isWhole ? undefined : rolesOfNamedUsers(known, filter),
  );
  const desired = desiredAccess(facts, filter);
  // Only applying the whole plan may create the role root, so a partial change treats that role as already there.
  const withRoot = <Access extends AccessFacts['store']>(access: Access): Access =>
    isWhole ? access : { ...access, roles: new Map(access.roles).set(rootUserAndRole, []) };
  const phases = orderSteps(withRoot(facts.store), withRoot(desired.target));
  // End dates and recorded removals are enforced in any case.
  if (filter.level !== 'decisions' || filter.revoked !== undefined) refuseOwnLockout(site, phases);
  const recorded = recordedUsers(facts, filter, desired.users);
  return { ...desired, facts, revisions, phases, named: filter.users, recorded };
}

/**
 * Plans an update of only these roles, whatever the plan says about them.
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
  return { facts, revisions, target, phases, decisions: [], records: new Map(), users: [], named: [], recorded: [] };
}

/** Adds events to the history, and returns the updated log. */
export const logEvents = async (
  site: AccessSite,
  log: HistorySummary,
  events: readonly NewAccessEvent[],
): Promise<HistorySummary> => (events.length === 0 ? log : summarizeHistory(await site.record(events)));

/** An update that has been written to the store and recorded. */
export interface AppliedUpdate {
  readonly update: AccessUpdate;
  /** The facts after the update. */
  readonly facts: AccessFacts;
  readonly expired: readonly NewAccessEvent[];
}

export interface UpdateOptions {
  /** Called once the update has passed its checks, and before anything is written. */
  readonly onStart?: () => Promise<void>;
  /** Called after each step, with the number of steps taken and their total. */
  readonly progress?: (taken: number, whole: number) => void;
}

/**
 * Takes an update's steps, and writes the portal's records along with them.
 * @returns The store's users, roles and records afterwards.
 */
async function writeToStore(
  { client, store, signal }: AccessSite,
  update: AccessUpdate,
  passwords: ReadonlyMap<string, string | undefined> | undefined,
  progress: UpdateOptions['progress'] = () => {},
): Promise<Pick<AccessFacts, 'store' | 'records'>> {
  const { facts, phases, target } = update;
  const records = new Map(facts.records);
  const revisions = new Map(update.revisions);
  const write = async (name: string, record: PortalUser | undefined): Promise<void> => {
    // Don't overwrite a record that has changed since it was read, because it may have a new refresh token. It then
    // lags behind the log until the next run.
    const revision = store && (await replacePortalRecord(store, name, record, revisions.get(name) ?? 0));
    if (revision === undefined) return;
    revisions.set(name, revision);
    if (record === undefined) records.delete(name);
    else records.set(name, record);
  };
  await mapConcurrent([...update.records], async ([name, record]) => {
    // Write a new user's record before creating the user, so that the user never appears to be unmanaged.
    if (record === undefined) await write(name, undefined);
    else if (!facts.store.users.has(name)) await write(name, { ...record, roles: [] });
  });
  const options = { auth: client.auth, passwordOf: async (user: string) => passwords?.get(user), signal };
  const { before, after } = orderDateSteps(facts.store, target);
  await takeSteps({ ...options, phases: [...before, ...phases, ...after], progress });
  await mapConcurrent([...update.records], async ([name, record]) => record && write(name, record));
  const people = new Map([...(facts.store.people ?? [])].filter(([name]) => !update.records.has(name)));
  return { store: { ...target, people }, records: facts.records && records };
}

/** Adds to the history what an update has changed: permissions, roles and end dates. */
async function recordUpdate(site: AccessSite, update: AccessUpdate, written: AccessFacts): Promise<AppliedUpdate> {
  const observed = observedEvents(written, update.recorded, (user) => site.authorOf?.(user, update) ?? unknownAuthor);
  const expired = observed.filter(({ kind }) => kind === 'expired');
  const log = await logEvents(site, written.log, [
    ...permissionEventsAfter(update.facts, update.phases, update.target),
    ...(site.authorOf === undefined ? expired : observed),
  ]);
  const outcome = { update, expired, facts: { ...written, log } };
  await site.afterUpdate?.(outcome);
  return outcome;
}

/**
 * Checks a planned update, logs its decisions, applies it to the store, and records the result. It is safe to
 * interrupt.
 * @throws {@link WizardError} `cancelled` if it is interrupted, or `not-running` if the connection is lost.
 * @throws {@link ClusterError} if the store rejects a step.
 */
export async function applyAccessUpdate(
  site: AccessSite,
  update: AccessUpdate,
  { onStart, progress }: UpdateOptions = {},
): Promise<AppliedUpdate> {
  const { facts, phases, decisions } = update;
  await site.checkSteps?.(flattenPhases(phases));
  if (setsEndDate(facts, update.target)) await site.checkEndDates?.();
  const passwords = await site.passwordsOf?.(update);
  const change = { before: facts.store, after: update.target, hasAllUsers: update.named === undefined };
  const losers = site.oweRestart === undefined ? [] : await findLostReads(site.client, change, site.signal);
  await onStart?.();
  const log = await logEvents(site, facts.log, [...decisions, ...permissionEventsBefore(facts, phases)]);
  const write = async () => {
    if (flattenPhases(phases).length + decisions.length > 0) await site.beforeSteps?.();
    return writeToStore(site, update, passwords, progress);
  };
  const stored = await (site.oweRestart !== undefined && losers.length > 0 ? site.oweRestart(losers, write) : write());
  return recordUpdate(site, update, { ...facts, ...stored, log });
}

/** Plans and applies the update that a filter selects. */
export const syncAccess = async (site: AccessSite, filter: AccessFilter): Promise<AppliedUpdate> =>
  applyAccessUpdate(site, await planAccessUpdate(site, filter));
