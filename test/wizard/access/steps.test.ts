import test from 'ava';
import { desiredAccess as decide } from '../../../wizard/access/desired/desired.ts';
import { declarationOnly } from '../../../wizard/access/desired/facts.ts';
import {
  type AccessPhase,
  type AccessStep,
  flattenPhases,
  orderSteps,
  planUserSteps,
} from '../../../wizard/access/steps.ts';
import { effectiveUserPermissions, type UsersAndRoles } from '../../../wizard/access/users-and-roles.ts';
import {
  arePermissionsEqual,
  coversPermissions,
  type Permission,
  unionPermissions,
} from '../../../wizard/members/client/permissions.ts';
import { fc } from '../../support/fast-check.ts';

const keys = ['a', 'b', 'c', 'd'];
const kind = fc.constantFrom('read', 'write', 'readwrite' as const);
const permission: fc.Arbitrary<Permission> = fc
  .tuple(kind, fc.nat(3), fc.option(fc.integer({ min: 1, max: 4 })))
  .map(([access, at, length]) => {
    const key = keys[at] ?? 'a';
    return { access, key, ...(length === null ? {} : { end: keys[at + length] ?? '\0' }) } as Permission;
  });
const range = ({ key, end }: Permission): string => `${key} ${end}`;
const permissions = fc.uniqueArray(permission, { maxLength: 4, selector: range });
const roles = ['r1', 'r2', 'r3'];
const access: fc.Arbitrary<UsersAndRoles> = fc
  .record({
    roles: fc.dictionary(fc.constantFrom(...roles), permissions, { noNullPrototype: true }),
    users: fc.dictionary(fc.constantFrom('ann', 'bob', 'cy'), fc.uniqueArray(fc.constantFrom(...roles, 'root')), {
      noNullPrototype: true,
    }),
  })
  .map(({ roles: some, users }) => {
    const known = new Set([...Object.keys(some), 'root']);
    return {
      roles: new Map([['root', []], ...Object.entries(some)]),
      users: new Map([
        ['root', ['root']],
        ...Object.entries(users).map(([name, held]) => [name, held.filter((role) => known.has(role))] as const),
      ]),
    };
  });

/** As etcd does it. */
function take(state: UsersAndRoles, step: AccessStep): UsersAndRoles {
  const [nextRoles, nextUsers] = [new Map(state.roles), new Map(state.users)];
  const held = 'user' in step ? (state.users.get(step.user) ?? []) : [];
  const granted = 'role' in step ? (state.roles.get(step.role) ?? []) : [];
  if (step.does === 'add-role') nextRoles.set(step.role, []);
  if (step.does === 'add-user') nextUsers.set(step.user, []);
  if (step.does === 'delete-user') nextUsers.delete(step.user);
  if (step.does === 'give-role') nextUsers.set(step.user, [...held, step.role]);
  if (step.does === 'take-role')
    nextUsers.set(
      step.user,
      held.filter((role) => role !== step.role),
    );
  if (step.does === 'grant' || step.does === 'revoke') {
    const others = granted.filter((permission_) => range(permission_) !== range(step.permission));
    nextRoles.set(step.role, step.does === 'grant' ? [...others, step.permission] : others);
  }
  if (step.does === 'delete-role') {
    nextRoles.delete(step.role);
    for (const [name, theirs] of nextUsers)
      nextUsers.set(
        name,
        theirs.filter((role) => role !== step.role),
      );
  }
  return { roles: nextRoles, users: nextUsers };
}

/** The steps in one of the orders in which they may be taken. */
function inSomeOrder(phases: readonly AccessPhase[], choose: (below: number) => number): AccessStep[] {
  return phases.flatMap((phase) => {
    const left = phase.map((chain) => [...chain]);
    const order: AccessStep[] = [];
    while (left.length > 0) {
      const at = choose(left.length);
      order.push(...(left[at]?.splice(0, 1) ?? []));
      if (left[at]?.length === 0) left.splice(at, 1);
    }
    return order;
  });
}

const names = ['ann', 'bob', 'cy', 'root'];

function desiredAccess(store: UsersAndRoles, { roles, users }: UsersAndRoles, prune: boolean): UsersAndRoles {
  const plan = {
    roles,
    users: new Map([...users].map(([name, held]) => [name, { roles: held }])),
    everDeclared: undefined,
  };
  const facts = { ...declarationOnly({ roles: [], users: [] }), plan, store, records: undefined, now: new Date() };
  return decide(facts, { level: prune ? 'prune' : 'exact' }).target;
}

test('the steps reach the declared access, and never grant a permission that a user has neither before nor after', async (t) => {
  await fc.assert(
    fc.property(access, access, fc.boolean(), fc.iterator(fc.nat(9)), (live, declared, prune, numbers) => {
      const wanted = desiredAccess(live, declared, prune);
      const allowed = names.map((name) =>
        unionPermissions(effectiveUserPermissions(live, name), effectiveUserPermissions(wanted, name)),
      );
      let state = live;
      for (const step of inSomeOrder(orderSteps(live, wanted), (below) => (numbers.next().value ?? 0) % below)) {
        state = take(state, step);
        for (const [at, name] of names.entries()) {
          if (!coversPermissions(allowed[at] as never, effectiveUserPermissions(state, name))) return false;
        }
      }
      const reached = names.every((name) =>
        arePermissionsEqual(effectiveUserPermissions(state, name), effectiveUserPermissions(wanted, name)),
      );
      return reached && orderSteps(state, desiredAccess(state, declared, prune)).length === 0;
    }),
    { numRuns: 3000 },
  );
  t.pass();
});

test('a permission that a role has before and after a change is kept at every step', async (t) => {
  await fc.assert(
    fc.property(permissions, permissions, (has, wanted) => {
      const users = new Map([['ann', ['r1']]]);
      const live: UsersAndRoles = { roles: new Map([['r1', has]]), users };
      const goal: UsersAndRoles = { roles: new Map([['r1', wanted]]), users };
      let state = live;
      for (const step of flattenPhases(orderSteps(live, goal))) {
        state = take(state, step);
        const now = effectiveUserPermissions(state, 'ann');
        const lost = [effectiveUserPermissions(live, 'ann'), effectiveUserPermissions(goal, 'ann')];
        for (const key of keys) {
          for (const side of ['read', 'write'] as const) {
            const [was, will] = lost.map((rights) =>
              rights[side].some(({ from, to }) => from <= key && (to === undefined || key < to)),
            );
            const is = now[side].some(({ from, to }) => from <= key && (to === undefined || key < to));
            if (was && will && !is) return false;
          }
        }
      }
      return true;
    }),
    { numRuns: 3000 },
  );
  t.pass();
});

const read = (key: string): Permission => ({ access: 'read', key });
const write = (key: string): Permission => ({ access: 'write', key });

type Described = readonly [roles: Record<string, readonly Permission[]>, users?: Record<string, readonly string[]>];

const accessOf = ([roles, users = {}]: Described): UsersAndRoles => ({
  roles: new Map(Object.entries(roles)),
  users: new Map(Object.entries(users)),
});

const formatStep = (step: AccessStep): string =>
  'permission' in step
    ? `${step.does} ${step.permission.access} ${step.permission.key}`
    : Object.values(step).join(' ');

const examples: Record<string, readonly [live: Described, wanted: Described, steps: string]> = {
  'a role and a user are created before they are used': [
    [{}, { root: ['root'], bob: [] }],
    [{ r1: [read('a')] }, { root: ['root'], bob: [], ann: ['r1'] }],
    'add-role r1, add-user ann, give-role ann r1, grant read a',
  ],
  'the role root is created for its first user': [
    [{}, { root: [] }],
    [{ root: [] }, { root: ['root'] }],
    'add-role root, give-role root root',
  ],
  'the role root is not created if a user already has it': [
    [{}, { root: ['root'], bob: [] }],
    [{ root: [] }, { root: ['root'], bob: [] }],
    '',
  ],
  'a user gets an equal role before losing the old one': [
    [{ r1: [read('a')], r2: [read('a')] }, { ann: ['r1'] }],
    [{ r1: [read('a')], r2: [read('a')] }, { ann: ['r2'] }],
    'give-role ann r2, take-role ann r1',
  ],
  'only a missing permission is granted': [[{ r1: [read('a')] }], [{ r1: [read('a'), read('b')] }], 'grant read b'],
  'a permission that is listed twice is not widened': [[{ r1: [] }], [{ r1: [read('a'), read('a')] }], 'grant read a'],
  'one of two permissions for a range is granted again': [
    [{ r1: [read('a'), write('a')] }],
    [{ r1: [read('a')] }],
    'revoke write a, grant read a',
  ],
};

for (const [title, [live, wanted, steps]] of Object.entries(examples))
  test(title, (t) => {
    t.is(
      flattenPhases(orderSteps(accessOf(live), accessOf(wanted)))
        .map(formatStep)
        .join(', '),
      steps,
    );
  });

test("a single user's steps create the user, or revoke roles before they grant others", (t) => {
  t.deepEqual(planUserSteps('ann', undefined, ['r1']).map(formatStep), ['add-user ann', 'give-role ann r1']);
  t.deepEqual(planUserSteps('ann', ['r1', 'r2'], ['r2', 'r3']).map(formatStep), [
    'take-role ann r1',
    'give-role ann r3',
  ]);
});
