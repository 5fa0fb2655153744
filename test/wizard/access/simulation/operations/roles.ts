import type { World } from '../world.ts';
import { editPlan, type Operation } from './common.ts';

export function addRole(world: World, role = 'b'): boolean {
  const { model, dir, store } = world;
  if (model.roles.has(role)) return false;
  const prefix = `/${world.newId()}/`;
  model.roles.set(role, prefix);
  editPlan(world, { roles: [...dir.plan.roles, { name: role, permissions: [{ access: 'write', key: prefix }] }] });
  store.roles.set(role, dir.facts().plan?.roles.get(role) ?? []);
  return true;
}

export const roleOperations: Readonly<Record<string, Operation>> = {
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
};
