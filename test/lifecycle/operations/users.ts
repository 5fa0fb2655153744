import { hasCommands, type Model, type Role, rolesOf, userNames, usersWhere, without, withUser } from '../model.ts';
import { deployEditsArgs } from '../site.ts';
import type { World } from '../world.ts';
import { combine, type Operation, when } from './operation.ts';

export const inPlan = (model: Model): string[] => usersWhere(model, (user) => user.owner === undefined);

export const freeNames = (model: Model): string[] =>
  userNames.filter((name) => !(name in model.users || model.leavers.includes(name)));

export const withoutUser = (model: Model, name: string): Model => ({
  ...model,
  users: without(model.users, name),
  copy: 'old',
});

const hasValidKit = ({ owner, invited, revoked }: Model['users'][string]): boolean =>
  owner === undefined && !invited && !revoked;

/** The two ways in which an edited plan reaches the store. */
const ways = ['access-apply', 'deploy'];

async function applyAccess({ operator, site }: World, way: string, ...options: readonly string[]): Promise<void> {
  await operator.complete(way === 'deploy' ? deployEditsArgs(site) : ['access', 'apply', '--yes', ...options]);
}

export const userOperations = {
  'add-user': {
    weight: 3,
    duringOutage: 'takes-effect',
    choices: (model) => [
      ...combine(freeNames(model), rolesOf(model)),
      ...when(hasCommands(model), combine(freeNames(model), rolesOf(model), ['password'])),
    ],
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    async run({ operator, clients }, [name = '', role = '', password]) {
      await operator.complete([
        'user',
        'add',
        name,
        '--role',
        role,
        ...(password === undefined ? [] : ['--password']),
        '--yes',
      ]);
      await clients.receiveKit(name);
    },
  },

  passwd: {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) => when(hasCommands(model), combine(usersWhere(model, hasValidKit))),
    next: (model, [name = '']) => withUser(model, name, {}),
    async run({ operator, clients }, [name = '']) {
      await operator.complete(['user', 'passwd', name]);
      await clients.receivePassword(name);
    },
  },

  invite: {
    weight: 4,
    duringOutage: 'takes-effect',
    choices: (model) => [
      ...combine(freeNames(model), rolesOf(model)),
      ...Object.entries(model.users).flatMap(([name, user]) =>
        user.invited && user.revoked ? [[name, user.role]] : [],
      ),
    ],
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role, invited: true, revoked: false }),
    run: (world, [name = '']) => world.enrol(name),
  },

  'remove-user': {
    weight: 4,
    duringOutage: 'takes-effect',
    choices: (model) => combine(usersWhere(model)),
    next: (model, [name = '']) => withoutUser(model, name),
    async run({ operator, clients }, [name = '']) {
      await operator.complete(['user', 'remove', name, '--yes']);
      clients.remove(name);
    },
  },

  /** Deletes the user's entry from the plan. */
  'prune-user': {
    weight: 1,
    duringOutage: 'takes-effect',
    choices: (model) => combine(inPlan(model)),
    next: (model, [name = '']) => withoutUser(model, name),
    async run(world, [name = '']) {
      await world.operator.editPlan(({ access }) => {
        access.users = access.users.filter((user) => user.name !== name);
      });
      await applyAccess(world, 'access-apply', '--prune');
      world.clients.remove(name);
    },
  },

  'set-role': {
    weight: 2,
    duringOutage: 'takes-effect',
    scope: ['version', 'settings'],
    choices: (model) =>
      combine(inPlan(model), rolesOf(model), ways).filter(([name = '', role]) => model.users[name]?.role !== role),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    async run(world, [name = '', role = '', way = '']) {
      await world.operator.editPlan(({ access }) => {
        for (const user of access.users.filter((each) => each.name === name)) {
          user.roles = [role];
          delete user.until;
        }
      });
      await applyAccess(world, way);
    },
  },

  /** Changes what the role `editor` may do. */
  'set-permission': {
    weight: 1,
    duringOutage: 'takes-effect',
    scope: ['version', 'settings'],
    choices: (model) =>
      when(model.editorAccess !== 'removed', combine([model.editorAccess === 'read' ? 'readwrite' : 'read'], ways)),
    next: (model, [access]) => ({ ...model, editorAccess: access as Model['editorAccess'], copy: 'old' }),
    async run(world, [permitted = '', way = '']) {
      await world.operator.editPlan(({ access }) => {
        for (const role of access.roles)
          if (role.name === 'editor') role.permissions = [{ access: permitted, prefix: '/app/' }];
      });
      await applyAccess(world, way);
    },
  },
} satisfies Record<string, Operation>;
