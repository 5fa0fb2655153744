// Commands that add and remove users, and change their roles.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { GrantOptions } from '../../../wizard/library/types.ts';
import { type Args, combine, when } from '../operations/operation.ts';
import {
  bothPlans,
  canRenew,
  employee,
  type Grants,
  grantableRights,
  grantRole,
  groups,
  heldBy,
  impliedDate,
  type Model,
  never,
  removeUser,
  revokeRole,
  rightsOf,
  userNames,
} from './model.ts';
import type { Command } from './operation.ts';
import {
  accessOf,
  dates,
  hourOf,
  isChangedByHand,
  isRight,
  nameIn,
  oneOrTwo,
  prefixOf,
  rightOptions,
  roleOfGroup,
  untilOption,
} from './words.ts';
import type { World } from './world.ts';

export const users = ({ applied }: Model): string[] => [...applied.users.keys()];
const freeNames = ({ applied }: Model): string[] => userNames.filter((name) => !applied.users.has(name));
const roles = ({ applied }: Model): string[] => [...applied.roles.keys(), 'root'];
const grantsOf = ({ applied }: Model, user: string): Grants => applied.users.get(user) ?? new Map();
/** One or two roles, or one right. */
const grantLists = (model: Model): Args => [...oneOrTwo(roles(model)), ...grantableRights];

const rolesIn = ({ model }: World, list: string): string[] =>
  list.split('+').flatMap((grant) => (isRight(grant) ? [] : nameIn(model.applied, grant)));
const rightsIn = (list: string): string[] => list.split('+').filter(isRight);
const roleOptions = (world: World, list: string): Args => rolesIn(world, list).flatMap((role) => ['--role', role]);

const libraryOptions = (list: string, date = '-'): GrantOptions => ({
  ...Object.fromEntries(rightsIn(list).map((right) => [accessOf(right), [prefixOf(right)]])),
  ...(date !== '-' && { until: date }),
});

function addUser(model: Model, user: string, grants: Iterable<readonly [string, number]>): void {
  for (const plan of bothPlans(model)) if (!plan.users.has(user)) plan.users.set(user, new Map());
  for (const [grant, until] of grants) grantRole(model, user, grant, until);
}

function addUsers(model: Model, [names = '', list = '', date = '']: Args): void {
  const grants = list.split('+').map((grant) => [grant, hourOf(model, date) ?? never] as const);
  for (const user of names.split('+')) addUser(model, user, grants);
}

function addWithOwnKey(model: Model, args: Args): void {
  addUsers(model, args);
  model.ownKeys.add(args[0] ?? '');
}

const granting =
  (dateOf: typeof impliedDate) =>
  (model: Model, [user = '', list = '', date = '']: Args): void => {
    const grants = list.split('+').map((grant) => [grant, hourOf(model, date) ?? dateOf(model, user, grant)] as const);
    for (const [grant, until] of grants) grantRole(model, user, grant, until);
  };

/** A user without roles stays temporary, if the roles that they have lost last were. */
function dateOfSuspended(model: Model, user: string, grant: string): number {
  const grants = grantsOf(model, user);
  const isSuspended = !grants.has(grant) && grants.values().every((until) => until < model.hour);
  return (isSuspended ? model.lostDates.get(user) : undefined) ?? impliedDate(model, user, grant);
}

/** A shared role that has the right is replaced by its other rights, unless it has expired. */
function revokeRight(model: Model, user: string, right: string): void {
  for (const [grant, until] of [...grantsOf(model, user)]) {
    const rights = rightsOf(model.applied, grant);
    if (!rights.includes(right) || (until < model.hour && !isRight(grant))) continue;
    revokeRole(model, user, grant);
    for (const other of rights.filter((each) => each !== right))
      grantRole(model, user, other, Math.max(until, grantsOf(model, user).get(other) ?? 0));
  }
}

function revocations(model: Model, user: string): Args {
  const held = [...new Set([...grantsOf(model, user).keys(), ...heldBy(model, user).keys()])];
  const rights = new Set(held.flatMap((grant) => rightsOf(model.applied, grant)));
  const canSplit = !held.includes('root') && !isChangedByHand(model, user);
  return [...oneOrTwo(held.filter((grant) => !isRight(grant))), ...(canSplit ? rights : [])];
}

export const userCommands = {
  add: {
    weight: 5,
    writes: 15,
    variants: ['library'],
    choices: (model) => combine(freeNames(model), grantLists(model), dates),
    effect: addUsers,
    line: (world, [user = '', list = '', date = '']) => [
      ...['user', 'add', user, ...roleOptions(world, list), ...rightOptions(rightsIn(list)), ...untilOption(date)],
      ...(user === 'ann' ? ['--password'] : []),
    ],
    call: (cluster, world, [user = '', list = '', date]) =>
      cluster.addUser(user, { ...libraryOptions(list, date), roles: rolesIn(world, list) }),
  },
  'add-like': {
    weight: 3,
    writes: 15,
    choices: (model) =>
      combine(
        freeNames(model),
        users(model).filter((user) => heldBy(model, user).size > 0 && !isChangedByHand(model, user)),
        dates,
      ),
    effect(model, [user = '', other = '', date = '']) {
      const limit = hourOf(model, date) ?? never;
      for (const grant of heldBy(model, other).keys()) if (isRight(grant)) model.copiedRights.add(grant);
      addUser(
        model,
        user,
        [...heldBy(model, other)].map(([grant, until]) => [grant, Math.min(until, limit)]),
      );
    },
    line: (_, [user = '', other = '', date = '']) => ['user', 'add', user, '--like', other, ...untilOption(date)],
  },
  'add-from': {
    weight: 3,
    writes: 18,
    // A list adds no user again who was removed.
    choices: (model) =>
      combine(oneOrTwo(freeNames(model).filter((name) => !model.ended.has(`invitation ${name}`))), roles(model), dates),
    effect: addUsers,
    async line(world, [names = '', role = '', date = '']) {
      const file = join(world.folder, 'users.csv');
      const rows = names.split('+').map((name) => `${name},${rolesIn(world, role)},${date === '-' ? '' : date}\n`);
      await writeFile(file, `name,role,until\n${rows.join('')}`);
      return ['user', 'add', '--from', file];
    },
  },
  invite: {
    weight: 5,
    writes: 14,
    choices: (model) => when(model.hasPortal, combine(freeNames(model), oneOrTwo(roles(model)), dates)),
    effect: addWithOwnKey,
    line: (world, [user = '', list = '', date = '']) => [
      'invite',
      user,
      ...roleOptions(world, list),
      ...untilOption(date),
    ],
    handOver: (world, [user = ''], printed) => world.portal.keepInvitation(user, printed),
  },
  approve: {
    weight: 1,
    writes: 13,
    choices: (model) => combine(freeNames(model), roles(model), dates),
    effect: addWithOwnKey,
    async line(world, [user = '', role = '', date = '']) {
      return [
        'user',
        'approve',
        await world.requestCertificate(user),
        ...roleOptions(world, role),
        ...untilOption(date),
      ];
    },
  },
  /** The employee requests the role of another group, and the administrator approves that. */
  'approve-role': {
    weight: 12,
    writes: 6,
    choices: (model) =>
      when(
        model.isRunning && canRenew(model) && heldBy(model, employee).size === 1,
        combine(
          groups.filter((group) => group !== model.group),
          ['1h', '3h'],
        ),
      ),
    effect: (model, [group = '', date = '']) => model.approved.set(group, hourOf(model, date) ?? never),
    async line({ portal }, [group = '', date = '']) {
      await portal.requestRole(roleOfGroup(group), date);
      return ['user', 'approve', employee];
    },
  },
  'revoke-approved': {
    weight: 5,
    writes: 6,
    endsAccess: true,
    variants: ['no-restart'],
    choices: (model) => combine([...model.approved.keys()].filter((group) => heldBy(model, employee).has(group))),
    effect: ({ approved }, [group = '']) => approved.delete(group),
    line: (_, [group = '']) => ['user', 'revoke', employee, roleOfGroup(group)],
  },
  grant: {
    weight: 10,
    writes: 11,
    variants: ['library'],
    choices: (model) => combine(users(model), grantLists(model), dates),
    effect: granting(impliedDate),
    otherEffect(model, args) {
      const [user = '', list = ''] = args;
      const shared = model.copiedRights.has(list) ? grantsOf(model, user).get(list) : undefined;
      granting(dateOfSuspended)(model, args);
      if (shared !== undefined && shared > (grantsOf(model, user).get(list) ?? never))
        grantRole(model, user, list, shared);
    },
    mayRefuse: (model, [user = '', list = '', date]) =>
      date === '-' &&
      list.split('+').some((grant) => [impliedDate, dateOfSuspended].some((of) => of(model, user, grant) < model.hour)),
    line: (world, [user = '', list = '', date = '']) => [
      ...['user', 'grant', user, ...rolesIn(world, list)],
      ...rightOptions(rightsIn(list)),
      ...untilOption(date),
    ],
    call: (cluster, _, [user = '', list = '', date]) => cluster.grant(user, libraryOptions(list, date)),
    canCall: ([, list = '']) => isRight(list),
  },
  revoke: {
    weight: 7,
    writes: 9,
    endsAccess: true,
    variants: ['library', 'no-restart', 'unconfirmed', 'silent'],
    choices: (model) => users(model).flatMap((user) => combine([user], revocations(model, user))),
    effect(model, [user = '', list = '']) {
      if (isRight(list)) revokeRight(model, user, list);
      else for (const role of list.split('+')) revokeRole(model, user, role);
    },
    line: (world, [user = '', list = '']) => [
      ...['user', 'revoke', user, ...rolesIn(world, list)],
      ...rightOptions(rightsIn(list)),
    ],
    call: (cluster, _, [user = '', list = '']) => cluster.revoke(user, libraryOptions(list)),
    canCall: ([, list = '']) => isRight(list),
  },
  remove: {
    weight: 4,
    writes: 18,
    endsAccess: true,
    variants: ['library', 'no-restart', 'silent'],
    choices: (model) => combine(users(model)),
    effect: (model, [user = '']) => removeUser(model, user),
    line: (_, [user = '']) => ['user', 'remove', user],
    call: (cluster, _, [user = '']) => cluster.removeUser(user),
  },
} satisfies Record<string, Command>;
