// One simulated cluster, and the checks of the invariants in docs/reference/guarantees.md against the model.

import assert from 'node:assert';
import type { AccessFilter } from '../../../../wizard/access/desired/filter.ts';
import { reportAccess } from '../../../../wizard/access/desired/report.ts';
import type { AccessStep } from '../../../../wizard/access/steps.ts';
import type { DeclaredAccess } from '../../../../wizard/access/users-and-roles.ts';
import { Random } from '../../members/rollout/random.ts';
import { Model } from './model.ts';
import { FakeDir, FakePortal, type Party, type Surroundings } from './parties.ts';
import { FakeStore } from './store.ts';

class Killed extends Error {}

const skewsMs = [0, 0, 1, -1, 600_000, -600_000];

export class World implements Surroundings {
  readonly random: Random;
  readonly model = new Model();
  readonly portal: FakePortal;
  readonly seen = new Set<string>();
  readonly snapshots: FakeStore[] = [];
  readonly oldPlans: DeclaredAccess[] = [];
  /** `NAME ROLE`, for each use of etcdctl. */
  readonly changedDirectly = new Set<string>();
  store = new FakeStore();
  dir: FakeDir;
  /** The other administrator's, which is outdated until they pull. */
  otherDir: FakeDir;
  groupRoles: Record<string, string[]> = { dev: ['a'], ops: ['a', 'root'] };
  isProviderDown = false;
  /**
   * Names of which a decision is known only to a party that is off. Until it is back, the others act on what they know.
   */
  readonly unsettled = new Set<string>();
  /** After a restore without the portal's journal, users of single sign-on get no role until the portal runs. */
  awaitsPortal = false;
  /** While a command runs with an older plan: the end dates in that plan apply too. */
  olderPlan: DeclaredAccess | undefined;
  #writesLeft = Number.POSITIVE_INFINITY;
  #ids = 0;

  constructor(seed: number) {
    this.random = new Random(seed);
    const { pick, chance } = this.random;
    this.portal = new FakePortal(this, pick(skewsMs));
    const hasJournal = chance(0.5);
    [this.dir, this.otherDir] = [0, 1].map(() => new FakeDir(this, pick(skewsMs), this.portal, hasJournal)) as [
      FakeDir,
      FakeDir,
    ];
  }

  get now(): number {
    return this.model.now;
  }

  /** Ids decide the order of events with the same time. */
  newId = (): string => `${Math.floor(this.random.next() * 1e6)}-${this.#ids++}`;

  beforeWrite(): void {
    if (this.#writesLeft-- <= 0) throw new Killed();
  }

  /** Sometimes kills the command, and runs it again. */
  command(run: () => void): void {
    this.#writesLeft = this.random.chance(0.2) ? Math.floor(this.random.next() * 5) : Number.POSITIVE_INFINITY;
    try {
      run();
    } catch (error) {
      if (!(error instanceof Killed)) throw error;
      this.seen.add('killed');
      this.#writesLeft = Number.POSITIVE_INFINITY;
      run();
    }
    this.#writesLeft = Number.POSITIVE_INFINITY;
  }

  /** After the store has lost its copy of the history. */
  noteUnsettled(): void {
    if (this.portal.isRunning) return;
    const [ofDir, ofPortal] = [this.dir, this.portal].map(({ history }) => new Set(history.map(({ id }) => id)));
    for (const { id, user } of [...this.dir.history, ...this.portal.history])
      if (!ofDir?.has(id) || !ofPortal?.has(id)) this.unsettled.add(user);
    for (const name of this.unsettled)
      for (const [role, { source }] of this.model.users.get(name)?.grants ?? [])
        if (source !== 'plan') this.model.users.get(name)?.optional.add(role);
  }

  /** Checks least access, for each request to the store. */
  checkStep(step: AccessStep, filter: AccessFilter, party?: Party): void {
    if (!('user' in step)) return;
    const actor = party?.constructor.name ?? 'the store';
    const { model } = this;
    const { user: name } = step;
    assert(filter.users?.includes(name) ?? true, 'a command changed a user that it was not asked to');
    const isUnsettled = this.unsettled.has(name);
    // DIR knows when it lacks the portal's journal.
    const mayBeMisled = isUnsettled && (party === this.portal || model.users.get(name)?.owner !== 'sign-in');
    if (step.does === 'give-role')
      assert(
        model.isGranted(name, step.role) || (mayBeMisled && model.everGranted.has(`${name} ${step.role}`)),
        `${actor} granted a role without a grant`,
      );
    if (step.does === 'delete-user') assert(isUnsettled || !model.users.has(name), 'a current user was deleted');
    if (step.does !== 'take-role' || isUnsettled || !model.isGranted(name, step.role)) return;
    const olderEnd = this.olderPlan?.users.find((user) => user.name === name)?.until?.[step.role];
    const isExcused = model.users.get(name)?.optional.has(step.role) || Date.parse(olderEnd ?? '') <= this.now;
    assert(isExcused, `${actor} revoked a role that is granted`);
    model.users.get(name)?.optional.add(step.role);
  }

  /**
   * Checks permanent revocation and continuous access: the store has the granted roles, and no others.
   * @param isEnforced - whether end dates were just enforced
   */
  checkStore(isEnforced: boolean): void {
    const { model, store } = this;
    for (const name of new Set([...store.users.keys(), ...model.users.keys()]))
      if (name !== 'root' && !this.unsettled.has(name)) this.#checkRolesOf(name, isEnforced);
    const prefixes = [...store.roles].flatMap(([role, permissions]) => permissions.map(({ key }) => `${role} ${key}`));
    assert.deepEqual(prefixes.sort(), [...model.roles].map((role) => role.join(' ')).sort(), 'the roles differ');
  }

  #checkRolesOf(name: string, isEnforced: boolean): void {
    const { model, store } = this;
    const user = model.users.get(name);
    assert(user !== undefined, 'a removed user is in the store');
    const held = store.users.get(name) ?? [];
    for (const role of held.filter((each) => !user.direct.has(each))) {
      if (isEnforced) assert(model.isGranted(name, role), 'a role outlived its end');
      else assert(user.grants.has(role), 'a user holds a role without a grant');
    }
    if (this.awaitsPortal && user.owner === 'sign-in') return;
    for (const role of model.activeRoles(name))
      assert(held.includes(role) || user.optional.has(role), 'a user lacks a granted role');
  }

  /** The portal restores the roles of its own users without DIR, as after a restore with other tools. */
  checkPortalUsers(snapshot: FakeStore): void {
    for (const [name, { owner, grants, optional }] of this.model.users) {
      if (owner === 'plan' || !snapshot.records.has(name) || this.unsettled.has(name)) continue;
      const wasComplete = snapshot.records.get(name)?.roles.every((role) => snapshot.users.get(name)?.includes(role));
      for (const role of wasComplete ? this.model.activeRoles(name).filter((each) => snapshot.roles.has(each)) : []) {
        if (grants.get(role)?.source !== owner || optional.has(role) || this.changedDirectly.has(`${name} ${role}`))
          continue;
        assert(this.store.users.get(name)?.includes(role), 'the portal has not restored a role');
      }
    }
  }

  /**
   * Checks that reports are true. It reads through a copy of DIR, because a report that synchronizes would hide what
   * the others miss.
   */
  checkReport(): void {
    const { model, store, portal } = this;
    const before = [store.history, portal.history] as const;
    const reports = reportAccess(new FakeDir(this, 0, portal, true).copyFrom(this.dir).facts());
    [store.history, portal.history] = before;
    const listed = new Map(reports.map((report) => [report.name, report]));
    for (const [name, held] of store.users) {
      const [report, user] = [listed.get(name), model.users.get(name)];
      const shown = report?.grants.filter(({ state }) => state !== 'pending') ?? [];
      assert(
        report !== undefined &&
          shown
            .map(({ role }) => role)
            .sort()
            .join() === held.join(),
        'the report has other roles than the store',
      );
      if (user === undefined || this.unsettled.has(name)) continue;
      assert(report.owner === user.owner && report.sharedWith === undefined, 'the report has another owner');
      for (const { role, source, until, state } of shown) {
        const grant = user.grants.get(role);
        if (grant === undefined || user.direct.has(role) || user.optional.has(role)) continue;
        assert(source === grant.source && (until && Date.parse(until)) === grant.until, 'the report has other terms');
        assert((state === 'overdue') !== model.isGranted(name, role), 'the report is wrong about an overdue role');
        if (state !== 'active') this.seen.add(state);
      }
    }
  }
}
