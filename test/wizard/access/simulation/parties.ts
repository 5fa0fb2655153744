// DIR and the portal without their files and connections. Every decision and merge is the product's own.

import { orderDateSteps } from '../../../../wizard/access/date-steps.ts';
import { desiredAccess, existsAmong, usersWithPendingDecisions } from '../../../../wizard/access/desired/desired.ts';
import { type AccessFacts, byName, planFacts, type SiteFacts } from '../../../../wizard/access/desired/facts.ts';
import type { AccessFilter } from '../../../../wizard/access/desired/filter.ts';
import { observedEvents } from '../../../../wizard/access/desired/observed.ts';
import {
  type AccessCopy,
  continuedAccess,
  correctedAccess,
  type RestoreFacts,
} from '../../../../wizard/access/desired/restored.ts';
import { groupRoleEvents, newestAccount } from '../../../../wizard/access/desired/sign-in.ts';
import { resolveUser } from '../../../../wizard/access/desired/user.ts';
import { mergeDeclared } from '../../../../wizard/access/ever-declared.ts';
import {
  type AccessHistory,
  mergeHistories,
  type NewAccessEvent,
  stampEvents,
} from '../../../../wizard/access/history/events.ts';
import { summarizeHistory } from '../../../../wizard/access/history/log.ts';
import { accountKey, isFromAccessRequest, type PortalUser } from '../../../../wizard/access/records/people.ts';
import {
  mergeRevocations,
  noRevocations,
  removalTime,
  timeAfterRemovals,
} from '../../../../wizard/access/records/revocations.ts';
import type { RemovedUser } from '../../../../wizard/access/records/roster.ts';
import { type AccessStep, flattenPhases, orderSteps } from '../../../../wizard/access/steps.ts';
import { recordedUsers } from '../../../../wizard/access/sync.ts';
import { type DeclaredAccess, toUsersAndRoles, type UsersAndRoles } from '../../../../wizard/access/users-and-roles.ts';
import type { FakeStore } from './store.ts';

export interface Surroundings {
  readonly store: FakeStore;
  /** The true time. */
  readonly now: number;
  readonly groupRoles: Readonly<Record<string, string[]>>;
  /** Called before each write. It may throw, as if the process had been killed. */
  beforeWrite(): void;
  checkStep(step: AccessStep, filter: AccessFilter, party: Party): void;
  newId(): string;
}

/** Keeps the same array if nothing is new, so that its summary stays cached. */
function merged(own: AccessHistory, other: AccessHistory): AccessHistory {
  if (own === other) return own;
  const all = mergeHistories(own, other);
  return all.length === own.length ? own : all.length === other.length ? other : all;
}

export abstract class Party {
  history: AccessHistory = [];
  readonly world: Surroundings;
  readonly #skewMs: number;

  constructor(world: Surroundings, skewMs: number) {
    this.world = world;
    this.#skewMs = skewMs;
  }

  get now(): Date {
    return new Date(this.world.now + this.#skewMs);
  }

  /** Also exchanges records with those who can be reached. */
  protected abstract siteFacts(): SiteFacts;

  facts(override: Partial<SiteFacts> = {}): AccessFacts {
    const { store } = this.world;
    const records = new Map(store.records);
    return { ...this.siteFacts(), ...override, store: store.read(), records, now: this.now };
  }

  record(events: readonly NewAccessEvent[], at = this.now): void {
    if (events.length === 0) return;
    this.world.beforeWrite();
    const identified = events.map((event) => ({ id: this.world.newId(), ...event }));
    this.history = merged(this.history, stampEvents(this.history, identified, at));
    this.siteFacts();
  }

  /** The order of `syncAccess`. */
  sync(filter: AccessFilter, { observes = true, override = {} as Partial<SiteFacts> } = {}): void {
    const { world } = this;
    const { store } = world;
    const facts = this.facts(override);
    const { target, decisions, records, users } = desiredAccess(facts, filter);
    const write = (name: string, record: PortalUser | undefined): void => {
      world.beforeWrite();
      if (record === undefined) store.records.delete(name);
      else store.records.set(name, record);
    };
    this.record(decisions);
    for (const [name, record] of records)
      if (record === undefined || !store.users.has(name)) write(name, record && { ...record, roles: [] });
    const { before, after } = orderDateSteps(facts.store, target);
    for (const step of flattenPhases([...before, ...orderSteps(facts.store, target), ...after])) {
      world.beforeWrite();
      world.checkStep(step, filter, this);
      store.take(step);
    }
    for (const [name, record] of records) write(name, record);
    const events = observedEvents(this.facts(override), recordedUsers(facts, filter, users), () => 'ada');
    this.record(observes ? events : events.filter(({ kind }) => kind === 'expired'));
  }
}

export class FakePortal extends Party {
  isRunning = true;
  revocations = noRevocations;
  readonly accounts = new Map<string, PortalUser>();

  protected siteFacts(): SiteFacts {
    const { store } = this.world;
    this.history = store.history = merged(this.history, store.history);
    if (this.revocations !== store.revocations)
      this.revocations = store.revocations = mergeRevocations([this.revocations, store.revocations], this.now);
    return {
      plan: undefined,
      log: summarizeHistory(this.history),
      isLogCurrent: true,
      removals: byName(this.revocations.users),
    };
  }

  override record(events: readonly NewAccessEvent[]): void {
    super.record(events, timeAfterRemovals(events, this.revocations, this.now));
  }

  find = (name: string): PortalUser | undefined =>
    newestAccount(this.siteFacts(), this.world.store.records.get(name), this.accounts.get(name));

  keep(account: PortalUser): void {
    const version = Math.max(account.version ?? 0, this.accounts.get(account.name)?.version ?? 0) + 1;
    this.accounts.set(account.name, { ...account, version });
  }

  publish(name: string): void {
    const { records } = this.world.store;
    const [account, stored] = [this.find(name), records.get(name)];
    if (account === undefined || isFromAccessRequest(account)) return;
    records.set(name, { ...account, roles: stored && accountKey(stored) === accountKey(account) ? stored.roles : [] });
  }

  applyRoles(person: PortalUser): void {
    const { name } = person;
    const facts = this.facts();
    const user = resolveUser(facts, name, existsAmong(facts.store.roles));
    this.keep(person);
    this.record(groupRoleEvents(user, accountKey(person), person.roles));
    this.publish(name);
    this.sync({ level: 'exact', users: [name] });
    this.publish(name);
  }

  maintain(): void {
    const users = usersWithPendingDecisions(this.facts());
    if (users.length > 0) this.sync({ level: 'decisions', users }, { observes: false });
    for (const name of this.accounts.keys()) this.publish(name);
  }
}

export class FakeDir extends Party {
  plan: DeclaredAccess = { roles: [], users: [] };
  removed: readonly RemovedUser[] = [];
  everDeclared: UsersAndRoles = { roles: new Map(), users: new Map() };
  readonly #portal: FakePortal;
  /** Whether the portal's journal is in this DIR. */
  readonly hasJournal: boolean;

  constructor(world: Surroundings, skewMs: number, portal: FakePortal, hasJournal: boolean) {
    super(world, skewMs);
    this.#portal = portal;
    this.hasJournal = hasJournal;
  }

  protected siteFacts(): SiteFacts {
    const [{ store }, portal] = [this.world, this.#portal];
    const isLogCurrent = portal.isRunning || this.hasJournal;
    this.history = store.history = merged(
      merged(this.history, store.history),
      isLogCurrent ? portal.history : this.history,
    );
    if (portal.isRunning) portal.history = this.history;
    return {
      plan: planFacts(this.plan, this.everDeclared),
      log: summarizeHistory(this.history),
      isLogCurrent,
      removals: byName(this.removed),
    };
  }

  /** `quorate pull`, which takes the other administrator's files. */
  copyFrom({ plan, removed, everDeclared, history }: FakeDir): this {
    return Object.assign(this, { plan, removed, everDeclared, history });
  }

  setPlan(plan: DeclaredAccess): void {
    this.plan = plan;
    this.everDeclared = mergeDeclared(this.everDeclared, toUsersAndRoles(plan, new Date(0)));
  }

  sendRemovals(): void {
    const [{ store }, portal] = [this.world, this.#portal];
    store.revocations = mergeRevocations([store.revocations, { ...noRevocations, users: [...this.removed] }], this.now);
    if (portal.isRunning) portal.revocations = mergeRevocations([portal.revocations, store.revocations], this.now);
  }

  recordRemoval(name: string, fromStore: boolean): void {
    this.siteFacts();
    const { records } = this.world.store;
    const former = [...this.plan.users, ...this.removed, ...records.values()].filter((each) => each.name === name);
    const at = removalTime(name, this.history, [...this.removed, ...records.values()], this.now);
    const removal = { name, at, roles: [...new Set(former.flatMap(({ roles }) => roles))], password: false, fromStore };
    this.removed = [...this.removed.filter((each) => each.name !== name), removal];
    if (fromStore) this.record([{ kind: 'removed', user: name, by: 'ada' }]);
    this.sendRemovals();
  }

  /** `syncAccessFromDir` */
  update(filter: AccessFilter, override: Partial<SiteFacts> = {}): void {
    this.sync(filter, { override });
  }

  /** `findPresentAccess`, for the snapshot that has become the store. */
  restoreAccess(running: FakeStore | undefined): void {
    const { store } = this.world;
    const copyOf = (each: FakeStore): AccessCopy => ({ ...each.read(), records: each.records, passwords: new Map() });
    const facts: RestoreFacts = {
      ...this.siteFacts(),
      plan: planFacts(this.plan, this.everDeclared),
      history: this.history,
      now: this.now,
      origin: 'own',
      revision: 1,
      keepsUsers: false,
      keepsDirectGrants: false,
      kitPasswords: new Map(),
      recordedPasswords: new Map(),
    };
    const { users, roles, dates, records } = running
      ? continuedAccess(facts, copyOf(store), copyOf(running))
      : correctedAccess(facts, copyOf(store));
    const sorted = new Map([...users].map(([name, held]) => [name, held.toSorted()]));
    Object.assign(store, { users: sorted, roles: new Map(roles), dates, records: new Map(records) });
  }

  /** `reconcileUsers` */
  reconcile(): void {
    this.sendRemovals();
    const override = { groupRoles: { roles: this.world.groupRoles }, redated: new Map() };
    this.update({ level: 'decisions', removals: true }, override);
  }
}
