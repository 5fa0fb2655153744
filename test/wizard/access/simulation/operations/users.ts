import assert from 'node:assert';
import { roleRequestObstacle } from '../../../../../wizard/access/desired/role-request.ts';
import { isOfPortal, resolveUser } from '../../../../../wizard/access/desired/user.ts';
import { timeAfterRemoval } from '../../../../../wizard/access/records/revocations.ts';
import type { DeclaredAccess } from '../../../../../wizard/access/users-and-roles.ts';
import type { Party } from '../parties.ts';
import type { World } from '../world.ts';
import { editPlan, hourMs, isFree, names, type Operation, pickRole, pickUser, settled, userOf } from './common.ts';

type PlanUser = DeclaredAccess['users'][number];

const iso = (time: number | undefined): string | undefined =>
  time === undefined ? undefined : new Date(time).toISOString();
/** Half an hour from any step, which is more than the clocks differ. */
const pickEnd = ({ random, now }: World): number | undefined =>
  random.chance(0.5) ? undefined : now + random.pick([0.5, 1.5]) * hourMs;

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
  world.command(() =>
    party.sync(
      { level: 'add', users: [user], roles: [role] },
      { observes: false, override: { plan: undefined, isLogCurrent: false } },
    ),
  );
}

export const userOperations: Readonly<Record<string, Operation>> = {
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
};
