import type { ModelUser } from '../model.ts';
import type { World } from '../world.ts';
import { hourMs, type Operation, pickRole, pickUser, userOf } from './common.ts';

function mayLoseRequested(user: ModelUser | undefined, among?: readonly string[]): void {
  for (const [role, { source }] of user?.grants ?? [])
    if (source === 'request' && (among?.includes(role) ?? true)) user?.optional.add(role);
}

/** `quorate access apply` */
function applyAll(world: World): void {
  world.command(() => {
    world.dir.update({ level: 'exact' });
    world.dir.reconcile();
  });
}

export const clusterOperations: Readonly<Record<string, Operation>> = {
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

  /** `quorate snapshot restore`, while the cluster runs or after it was lost. */
  restore(world) {
    const { dir, portal, random } = world;
    const snapshot = random.pick(world.snapshots);
    if (snapshot === undefined) return false;
    const running = random.chance(0.5) ? world.store : undefined;
    if (running !== undefined) dir.facts();
    world.store = snapshot.snapshot();
    world.noteUnsettled();
    // Someone has first restored it with etcdutl. The portal then corrects its own users.
    if (running === undefined && portal.isRunning && random.chance(0.3)) {
      portal.maintain();
      world.checkPortalUsers(snapshot);
    }
    dir.restoreAccess(running);
    if (running === undefined) {
      world.awaitsPortal = !portal.isRunning && !dir.hasJournal;
      for (const name of world.awaitsPortal ? world.model.namesOf('sign-in') : [])
        mayLoseRequested(userOf(world, name));
      for (const [name, user] of world.model.users) if (!world.unsettled.has(name)) user.direct.clear();
    }
    // The members start on this.
    world.checkStore(running === undefined);
    if (portal.isRunning && random.chance(0.5)) portal.maintain();
    world.command(() => dir.reconcile());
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
      world.dir.update({ level: 'update' });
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
    const { dir, portal, random, store } = world;
    const party = random.pick([dir, portal, store]);
    if (party === portal && !portal.isRunning) return false;
    if (party === dir) dir.update({ level: 'decisions' });
    else if (party === portal) portal.maintain();
    else store.endGrants(world.now, (step) => world.checkStep(step, { level: 'decisions' }));
    world.checkStore(true);
    return true;
  },
};
