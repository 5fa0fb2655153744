// What administrators, users and accidents do. Each operation changes the model, and then calls the product as the command does.
// It returns false if it is not possible now.

import assert from 'node:assert';
import { roleRequestObstacle } from '../../../../wizard/access/desired/role-request.js';
import { afterFailedCheck } from '../../../../wizard/access/desired/sign-in.js';
import { isOfPortal, resolveUser } from '../../../../wizard/access/desired/user.js';
import type { DeclaredAccess } from '../../../../wizard/access/users-and-roles.js';
import { rolesOfGroups } from '../../../../wizard/portal/records/people.js';
import { timeAfterRemoval } from '../../../../wizard/portal/records/revocations.js';
import type { Account, ModelUser, Owner } from './model.js';
import type { Party } from './parties.js';
import type { World } from './world.js';

type PlanUser = DeclaredAccess['users'][number];
type Operation = (world: World) => boolean;

const hourMs = 3_600_000;
/** Few, so that they collide. */
const names = ['ann', 'bob', 'cy'];
const groupChoices = [['dev'], ['ops'], ['dev', 'ops'], []];
const issuer = 'https://login.example.org';
/** A user is suspended at the fourth failed check. */
const checkMinutes = 8 * 60;

const iso = (time: number | undefined): string | undefined =>
  time === undefined ? undefined : new Date(time).toISOString();
const pickRole = ({ random, model }: World): string => random.pick(['root', ...model.roles.keys()]);
/** Half an hour from any step, which is more than the clocks differ. */
const pickEnd = ({ random, now }: World): number | undefined =>
  random.chance(0.5) ? undefined : now + random.pick([0.5, 1.5]) * hourMs;

const settled = (world: World, candidates: readonly string[]): string | undefined =>
  world.random.pick(candidates.filter((name) => !world.unsettled.has(name)));

const pickUser = (world: World, ...owners: readonly Owner[]): string | undefined =>
  settled(world, world.model.namesOf(...owners));

const userOf = ({ model }: World, name: string): ModelUser => model.users.get(name) as ModelUser;

function mayLoseRequested(user: ModelUser | undefined, among?: readonly string[]): void {
  for (const [role, { source }] of user?.grants ?? [])
    if (source === 'request' && (among?.includes(role) ?? true)) user?.optional.add(role);
}

function editPlan({ dir, oldPlans }: World, change: Partial<DeclaredAccess>): void {
  oldPlans.push(dir.plan);
  dir.setPlan({ ...dir.plan, ...change });
}

function editUser(world: World, name: string, role: string, until: number | undefined | 'revoked'): void {
  const { users } = world.dir.plan;
  const { roles = [], until: ends = {} } = users.find((user) => user.name === name) ?? {};
  const { [role]: _, ...others } = ends;
  const user: PlanUser = {
    name,
    password: false,
    roles: [...roles.filter((each) => each !== role), ...(until === 'revoked' ? [] : [role])],
    until: typeof until === 'number' ? { ...others, [role]: iso(until) ?? '' } : others,
  };
  editPlan(world, { users: [...users.filter((each) => each.name !== name), user] });
}

/** Whether the product lets a new user have a name. It has to refuse exactly the names that are in use. */
function isFree(world: World, party: Party, name: string): boolean {
  const isTaken = resolveUser(party.facts(), name, () => true).claim !== undefined;
  assert(
    isTaken === world.model.users.has(name),
    isTaken ? 'a free name is refused' : 'a name is given to a second user',
  );
  if (isTaken) world.seen.add('name-refused');
  return !isTaken;
}

/** The portal, or DIR if the portal is stopped or by chance. */
const pickApprover = ({ portal, dir, random }: World): Party => (portal.isRunning && random.chance(0.5) ? portal : dir);

function approve(world: World, party: Party, kind: 'approved' | 'role-approved', user: string, role: string): void {
  const until = pickEnd(world);
  world.model.grant(user, role, { source: 'request', until });
  const at = new Date(timeAfterRemoval(user, world.store.revocations, party.now));
  party.record(
    [
      { kind, user, role, by: 'ada' },
      { kind: 'granted', user, role, until: iso(until), by: 'ada', source: 'request' },
    ],
    at,
  );
  party.publishEndDates();
  world.command(() =>
    party.sync(
      { level: 'add', users: [user], roles: [role] },
      { observes: false, override: { plan: undefined, isLogCurrent: false } },
    ),
  );
}

export function addRole(world: World, role = 'b'): boolean {
  const { model, dir, store } = world;
  if (model.roles.has(role)) return false;
  const prefix = `/${world.newId()}/`;
  model.roles.set(role, prefix);
  editPlan(world, { roles: [...dir.plan.roles, { name: role, permissions: [{ access: 'write', key: prefix }] }] });
  store.roles.set(role, dir.facts().plan?.roles.get(role) ?? []);
  return true;
}

const rolesOf = ({ groupRoles }: World, groups: readonly string[]): string[] => [
  ...new Set(groups.flatMap((group) => groupRoles[group] ?? [])),
];

/** The portal's check of one user. @returns whether it succeeded */
function check(world: World, name: string, hasOtherSucceeded: boolean): boolean {
  const { portal, model } = world;
  const [user, found] = [userOf(world, name), portal.find(name)];
  const account = user.account as Account;
  assert(found?.subject === account.subject, 'the portal has lost an account');
  const { isStale: _, ...person } = found;
  const end = (): void => {
    user.groups = [];
    model.setGroupRoles(name, []);
    world.command(() => portal.applyRoles({ ...person, roles: [], groups: [], failing: undefined }));
  };
  if (world.isProviderDown || account.state === 'failing') {
    const { failing, isSuspended } = afterFailedCheck(person, { hasOtherSucceeded, checkMinutes, now: portal.now });
    assert(!isSuspended || account.state === 'failing', 'an outage has suspended a user');
    if (isSuspended) world.seen.add('suspended');
    if (isSuspended) end();
    else portal.keep({ ...person, failing });
    portal.publish(name);
    return false;
  }
  if (account.state === 'deleted') {
    end();
    return false;
  }
  assert(person.refreshToken === `${account.token}`, 'the portal has sent a used refresh token');
  account.token += 1;
  user.groups = account.groups;
  model.setGroupRoles(name, rolesOf(world, account.groups));
  const roles = rolesOfGroups(name, account.groups, { roles: world.groupRoles });
  world.command(() =>
    portal.applyRoles({
      ...person,
      roles,
      groups: [...account.groups],
      refreshToken: `${account.token}`,
      failing: undefined,
    }),
  );
  return true;
}

/** `quorate access apply` */
export function applyAll(world: World): void {
  world.command(() => {
    world.dir.sync({ level: 'exact' }, { observes: false, override: { isLogCurrent: false } });
    world.dir.reconcile();
  });
}

export const operations: Readonly<Record<string, Operation>> = {
  'add-user'(world) {
    const { dir, model } = world;
    const [name, role, until] = [settled(world, names), pickRole(world), pickEnd(world)];
    if (name === undefined || !isFree(world, dir, name)) return false;
    model.add(name, 'plan');
    model.grant(name, role, { source: 'plan', until });
    editUser(world, name, role, until);
    world.command(() => dir.update({ level: 'add', users: [name], removals: true }));
    return true;
  },

  /** A line is written into the plan by hand, for a name that the portal has given out. */
  'take-name'(world) {
    const { dir } = world;
    const name = pickUser(world, 'request', 'sign-in');
    if (name === undefined) return false;
    const { plan } = dir;
    dir.plan = { ...plan, users: [...plan.users, { name, roles: ['root'], password: false }] };
    assert(isOfPortal(resolveUser(dir.facts(), name, () => true)), 'the plan has taken over a user');
    dir.update({ level: 'update' });
    dir.plan = plan;
    return true;
  },

  'add-device'(world) {
    const name = pickUser(world, 'plan', 'request');
    if (name === undefined) return false;
    world.dir.record([{ kind: 'invited', user: name, by: 'ada' }]);
    world.dir.update({ level: userOf(world, name).owner === 'plan' ? 'add' : 'decisions', users: [name] });
    return true;
  },

  grant(world) {
    const { dir, model } = world;
    const [name, role, until] = [pickUser(world, 'plan', 'request'), pickRole(world), pickEnd(world)];
    if (name === undefined) return false;
    const source = userOf(world, name).owner;
    model.grant(name, role, { source, until });
    if (source === 'plan') editUser(world, name, role, until);
    else {
      dir.facts();
      dir.record([{ kind: 'granted', user: name, role, until: iso(until), by: 'ada', source }]);
    }
    world.command(() => dir.update({ level: 'add', users: [name], roles: [role] }));
    return true;
  },

  revoke(world) {
    const { dir, random } = world;
    const name = pickUser(world, 'plan', 'request', 'sign-in');
    if (name === undefined) return false;
    const user = userOf(world, name);
    const role = random.pick([...user.grants].flatMap(([each, { source }]) => (source === 'sign-in' ? [] : each)));
    if (role === undefined) return false;
    user.grants.delete(role);
    user.direct.delete(role);
    if (user.owner === 'plan') editUser(world, name, role, 'revoked');
    const open = dir
      .facts()
      .log.users.get(name)
      ?.open.find((grant) => grant.role === role);
    if (open?.source === 'request') dir.record([{ kind: 'revoked', user: name, role, by: 'ada', source: 'request' }]);
    world.command(() => dir.update({ level: 'exact', users: [name], roles: [role] }));
    return true;
  },

  'remove-user'(world) {
    const { dir, store } = world;
    const name = pickUser(world, 'plan', 'request', 'sign-in');
    if (name === undefined) return false;
    world.model.users.delete(name);
    dir.recordRemoval(name, true);
    store.records.delete(name);
    store.users.delete(name);
    editPlan(world, { users: dir.plan.users.filter((user) => user.name !== name) });
    return true;
  },

  request(world) {
    const [name, party] = [settled(world, names), pickApprover(world)];
    if (name === undefined || !isFree(world, party, name)) return false;
    world.model.add(name, 'request');
    approve(world, party, 'approved', name, pickRole(world));
    return true;
  },

  'request-role'(world) {
    const [name, role, party] = [pickUser(world, 'plan', 'request', 'sign-in'), pickRole(world), pickApprover(world)];
    if (name === undefined || roleRequestObstacle(party.facts({ plan: undefined }), name, role) !== undefined)
      return false;
    const { owner, grants, optional } = userOf(world, name);
    const isOwn = world.model.isGranted(name, role) && grants.get(role)?.source !== 'request';
    // The history no longer has a role that was revoked with etcdctl.
    if (isOwn && optional.has(role)) return false;
    assert(!isOwn, 'a request replaces a grant of the owner');
    assert(
      owner !== 'sign-in' || [...grants.values()].some(({ source }) => source === 'sign-in'),
      'a leaver has requested a role',
    );
    approve(world, party, 'role-approved', name, role);
    return true;
  },

  'sign-in'(world) {
    const { portal, model, random } = world;
    const name = settled(world, names);
    if (name === undefined || !portal.isRunning || world.isProviderDown || !isFree(world, portal, name)) return false;
    const account: Account = {
      subject: world.newId(),
      groups: [random.pick(['dev', 'ops'])],
      state: 'active',
      token: 0,
    };
    Object.assign(model.add(name, 'sign-in'), { account, groups: account.groups });
    model.setGroupRoles(name, rolesOf(world, account.groups));
    const roles = rolesOfGroups(name, account.groups, { roles: world.groupRoles });
    const at = timeAfterRemoval(name, portal.revocations, portal.now);
    world.command(() =>
      portal.applyRoles({
        name,
        issuer,
        subject: account.subject,
        at,
        roles,
        groups: [...account.groups],
        refreshToken: '0',
      }),
    );
    return true;
  },

  'change-account'(world) {
    const account = world.model.users.get(pickUser(world, 'sign-in') ?? '')?.account;
    if (account?.state !== 'active') return false;
    if (world.random.chance(0.5)) account.groups = world.random.pick(groupChoices);
    else account.state = world.random.pick(['deleted', 'failing'] as const);
    return operations.check?.(world) ?? false;
  },

  check(world) {
    const users = world.model.namesOf('sign-in').filter((name) => !world.unsettled.has(name));
    if (!world.portal.isRunning || users.length === 0) return false;
    let hasSucceeded = false;
    const rounds = world.random.pick([1, 5]);
    for (let round = 0; round < rounds; round += 1)
      for (const name of users) hasSucceeded = check(world, name, hasSucceeded) || hasSucceeded;
    for (const name of users) {
      const isDue = rounds === 5 && hasSucceeded && userOf(world, name).account?.state === 'failing';
      assert(
        !isDue || world.model.activeRoles(name).length === 0,
        'a user whose checks keep failing was not suspended',
      );
    }
    return true;
  },

  'toggle-provider'(world) {
    world.isProviderDown = !world.isProviderDown;
    return true;
  },

  /** Changes `portal.signIn.roles`. A user whose groups DIR does not know gets the change at their next check. */
  'map-groups'(world) {
    const { model, portal, random } = world;
    if (!portal.isRunning || world.unsettled.size > 0) return false;
    portal.maintain();
    world.groupRoles = { dev: random.pick([['a'], ['root']]), ops: random.pick([['a', 'root'], ['a']]) };
    for (const name of model.namesOf('sign-in')) {
      const { groups = [], grants, optional } = userOf(world, name);
      const lost = [...optional].filter((role) => grants.has(role));
      model.setGroupRoles(name, rolesOf(world, groups));
      for (const role of lost) optional.add(role);
    }
    world.dir.reconcile();
    return true;
  },

  'add-role': (world) => addRole(world),

  'remove-role'(world) {
    const { model, dir, store } = world;
    const isHeld =
      [...store.users.values()].some((roles) => roles.includes('b')) ||
      dir.plan.users.some(({ roles }) => roles.includes('b'));
    if (!model.roles.has('b') || isHeld || world.unsettled.size > 0) return false;
    model.roles.delete('b');
    for (const user of model.users.values()) for (const each of [user.grants, user.direct]) each.delete('b');
    const holders = [...dir.facts().log.users].filter(([, { open }]) => open.some(({ role }) => role === 'b'));
    editPlan(world, { roles: dir.plan.roles.filter(({ name }) => name !== 'b') });
    dir.record([
      ...holders.map(([user]) => ({ kind: 'revoked', user, role: 'b', by: 'ada' }) as const),
      { kind: 'role-removed', user: '', role: 'b', by: 'ada' },
    ]);
    store.take({ does: 'delete-role', role: 'b' });
    return true;
  },

  etcdctl(world) {
    const [name, role] = [pickUser(world, 'plan', 'request', 'sign-in'), pickRole(world)];
    const held = world.store.users.get(name ?? '');
    if (name === undefined || held === undefined) return false;
    world.changedDirectly.add(`${name} ${role}`);
    userOf(world, name)[held.includes(role) ? 'optional' : 'direct'].add(role);
    world.store.take({ does: held.includes(role) ? 'take-role' : 'give-role', user: name, role });
    return true;
  },

  snapshot(world) {
    world.snapshots.push(world.store.snapshot());
    return true;
  },

  restore(world) {
    const { dir, portal, random } = world;
    const snapshot = random.pick(world.snapshots);
    if (snapshot === undefined) return false;
    world.store = snapshot.snapshot();
    world.noteUnsettled();
    world.awaitsPortal = !portal.isRunning && !dir.hasJournal;
    for (const name of world.awaitsPortal ? world.model.namesOf('sign-in') : []) mayLoseRequested(userOf(world, name));
    if (portal.isRunning && random.chance(0.5)) {
      portal.maintain();
      world.checkPortalUsers(snapshot);
    }
    world.command(() => dir.sync({ level: 'restored' }, { observes: false }));
    world.command(() => dir.reconcile());
    for (const [name, user] of world.model.users) if (!world.unsettled.has(name)) user.direct.clear();
    return true;
  },

  wipe(world) {
    world.store.deleteKeys();
    // A user without a record is granted nothing, so a role that is still due arrives with the next check.
    for (const name of world.awaitsPortal ? world.model.namesOf('sign-in') : [])
      for (const role of world.model.activeRoles(name)) userOf(world, name).optional.add(role);
    world.noteUnsettled();
    if (world.portal.isRunning) world.portal.maintain();
    return true;
  },

  'toggle-portal'(world) {
    const { portal } = world;
    portal.isRunning = !portal.isRunning;
    if (!portal.isRunning) return true;
    portal.maintain();
    world.awaitsPortal = false;
    if (world.unsettled.size === 0) return true;
    world.seen.add('unsettled');
    world.dir.reconcile();
    applyAll(world);
    portal.maintain();
    world.unsettled.clear();
    return true;
  },

  /** The other administrator pulls, and takes over. */
  'switch-dir'(world) {
    [world.dir, world.otherDir] = [world.otherDir.copyFrom(world.dir), world.dir];
    return true;
  },

  /** Upkeep runs with an older plan, or in the outdated copy of DIR, until an administrator notices. */
  'older-plan'(world) {
    const { dir, otherDir, random } = world;
    const { plan } = dir;
    const party = random.pick([dir, otherDir]);
    if (world.unsettled.size > 0) return false;
    dir.reconcile();
    if (party === dir) dir.plan = random.pick(world.oldPlans);
    world.olderPlan = party.plan;
    // A role that the plan lists is the plan's, and ends when the current plan is back.
    for (const { name, roles } of party.plan.users) mayLoseRequested(world.model.users.get(name), roles);
    party.update({ level: 'decisions' });
    world.olderPlan = undefined;
    dir.plan = plan;
    applyAll(world);
    return true;
  },

  up(world) {
    world.command(() => {
      world.dir.sync({ level: 'update' }, { observes: false, override: { isLogCurrent: false } });
      world.dir.reconcile();
    });
    world.checkStore(true);
    return true;
  },

  'access-apply'(world) {
    applyAll(world);
    return true;
  },

  wait(world) {
    world.model.now += hourMs;
    return true;
  },

  /** One of those who enforce end dates runs. */
  enforce(world) {
    const { dir, portal, host, random, store } = world;
    const party = random.pick([dir, portal, host]);
    if (party === portal && !portal.isRunning) return false;
    // The hosts' copy is missing after the keys were deleted, until DIR or the portal runs.
    if (party === host && store.endDates.length === 0) return false;
    if (party === dir) dir.update({ level: 'decisions' });
    else if (party === portal) portal.maintain();
    else host.sync({ level: 'decisions' });
    world.checkStore(true);
    return true;
  },
};
