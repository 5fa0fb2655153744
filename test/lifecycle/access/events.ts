// What happens beside Quorate: time passes, an administrator uses etcdctl, and users visit the portal.
import { always, combine, when } from '../operations/operation.ts';
import {
  bothPlans,
  canRenew,
  employee,
  endSecrets,
  groups,
  heldBy,
  type Model,
  outsider,
  removeUser,
} from './model.ts';
import { type Event, noEffect } from './operation.ts';
import { users } from './user-commands.ts';
import { isRight, nameIn } from './words.ts';

export const hoursPerWait = 2;

const storeUsers = (model: Model): string[] => [...users(model), ...(model.byHand.has(outsider) ? [outsider] : [])];

/** A role that is given and taken by hand, in either order, is as the plan has it. */
function changeByHand({ byHand }: Model, user: string, role: string, isGranted: boolean): void {
  const roles = byHand.get(user) ?? new Map<string, boolean>();
  if (!roles.delete(role)) roles.set(role, isGranted);
  byHand.set(user, roles);
}

const isPlanned = (model: Model, user: string, role: string): boolean =>
  bothPlans(model).some((plan) => plan.users.get(user)?.has(role));

export const events = {
  wait: {
    weight: 3,
    takesTime: true,
    choices: always,
    effect(model) {
      model.hour += hoursPerWait;
    },
    run: ({ clock }) => clock.advance(hoursPerWait * 3_600_000),
  },
  'hand-grant': {
    weight: 2,
    isByHand: true,
    choices: (model) =>
      when(model.isRunning, combine(storeUsers(model), [...model.applied.roles.keys(), 'root'])).filter(
        ([user = '', role = '']) => !isPlanned(model, user, role) && !heldBy(model, user).has(role),
      ),
    effect: (model, [user = '', role = '']) => changeByHand(model, user, role, true),
    run: (world, [user = '', role = '']) =>
      world.etcdctl('user', 'grant-role', user, nameIn(world.model.applied, role)),
  },
  'hand-revoke': {
    weight: 2,
    isByHand: true,
    choices: (model) =>
      when(
        model.isRunning,
        storeUsers(model).flatMap((user) => combine([user], [...heldBy(model, user).keys()])),
      ).filter(([, grant = '']) => !isRight(grant)),
    effect: (model, [user = '', role = '']) => changeByHand(model, user, role, false),
    run: (world, [user = '', role = '']) =>
      world.etcdctl('user', 'revoke-role', user, nameIn(world.model.applied, role)),
  },
  'hand-add': {
    weight: 2,
    choices: (model) => when(model.isRunning && !model.byHand.has(outsider) && !model.isOutsiderRemoved),
    effect: ({ byHand }) => byHand.set(outsider, new Map()),
    run: (world) => world.setOutsidersPassword('add', world.model.step + 1),
  },
  'hand-passwd': {
    weight: 1,
    isByHand: true,
    choices: ({ isRunning, byHand }) => when(isRunning && byHand.has(outsider)),
    effect: (model) => endSecrets(model, outsider),
    run: (world) => world.setOutsidersPassword('passwd', world.model.step + 1),
  },
  'hand-delete': {
    weight: 1,
    isByHand: true,
    choices: ({ isRunning, byHand }) => when(isRunning && byHand.has(outsider)),
    effect: (model) => removeUser(model, outsider),
    run: (world) => world.etcdctl('user', 'delete', outsider),
  },
  visit: {
    weight: ({ ownKeys }) => (ownKeys.size > 0 ? 12 : 3),
    choices: ({ isRunning, hasPortal }) => when(isRunning && hasPortal),
    effect: noEffect,
    run: ({ portal }) => portal.useEverything(),
  },
  'sign-in': {
    weight: 6,
    takesTime: true,
    choices: ({ isRunning, hasPortal }) => when(isRunning && hasPortal, combine(groups)),
    effect(model, [group = '']) {
      if (model.group !== 'blocked') model.group = group;
      model.approved.delete(group);
    },
    run: ({ portal }, [group = '']) => portal.signIn(group),
  },
  /** The provider takes the employee out of their group. The portal sees that at the next renewal. */
  leave: {
    weight: 4,
    takesTime: true,
    choices: (model) => when(model.isRunning && heldBy(model, employee).size > 0 && canRenew(model)),
    effect(model) {
      model.group = 'none';
      model.approved.clear();
    },
    run: ({ portal }) => portal.leave(),
  },
} satisfies Record<string, Event>;
