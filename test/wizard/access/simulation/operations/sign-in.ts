import assert from 'node:assert';
import { afterFailedCheck } from '../../../../../wizard/access/desired/sign-in.ts';
import { rolesOfGroups } from '../../../../../wizard/access/records/people.ts';
import { timeAfterRemoval } from '../../../../../wizard/access/records/revocations.ts';
import type { Account } from '../model.ts';
import type { World } from '../world.ts';
import { isFree, names, type Operation, pickUser, settled, userOf } from './common.ts';

const groupChoices = [['dev'], ['ops'], ['dev', 'ops'], []];
const issuer = 'https://login.example.org';
/** A user is suspended at the fourth failed check. */
const checkMinutes = 8 * 60;

const rolesOf = ({ groupRoles }: World, groups: readonly string[]): string[] => [
  ...new Set(groups.flatMap((group) => groupRoles[group] ?? [])),
];

/**
 * The portal's check of one user.
 * @returns whether it succeeded
 */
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

export const signInOperations: Readonly<Record<string, Operation>> = {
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
    return signInOperations.check?.(world) ?? false;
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
};
