import * as z from 'zod';
import type { DirState } from '../dir/dir-state.ts';
import { StateSection } from '../dir/state.ts';
import { mergePermissionsByRange } from '../members/client/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { accessTypes } from '../plan/values.ts';
import { type DeclaredAccess, toUsersAndRoles, type UsersAndRoles } from './users-and-roles.ts';

// Records everything that the plan has ever granted. If the store grants more than the plan, this record shows whether
// the access was removed from the plan or was granted directly in the store. Nothing is ever dropped from it, because
// any snapshot may be restored.

const permission = z.object({ access: z.enum(accessTypes), key: z.string(), end: z.string().exactOptional() });

const shape = z.object({
  roles: z.array(z.object({ name: z.string(), permissions: z.array(permission) })),
  users: z.array(z.object({ name: z.string(), roles: z.array(z.string()) })),
});

type SavedAccess = z.infer<typeof shape>;

const history = new StateSection('accessHistory', shape);

/** The roles that have left the plan, and were then deleted. A later role with such a name is not the plan's. */
const deletedRoles = new StateSection('deletedRoles', z.array(z.string()));

const toSaved = ({ roles, users }: UsersAndRoles): SavedAccess => ({
  roles: [...roles].map(([name, permissions]) => ({ name, permissions: [...permissions] })),
  users: [...users].map(([name, held]) => ({ name, roles: [...held] })),
});

const fromSaved = (saved: SavedAccess | undefined): UsersAndRoles => ({
  roles: new Map(saved?.roles.map(({ name, permissions }) => [name, permissions])),
  users: new Map(saved?.users.map(({ name, roles }) => [name, roles])),
});

export function mergeDeclared(before: UsersAndRoles, added: UsersAndRoles): UsersAndRoles {
  const roles = new Map(before.roles);
  const users = new Map(before.users);
  for (const [name, granted] of added.roles)
    roles.set(name, mergePermissionsByRange([...(roles.get(name) ?? []), ...granted]));
  for (const [name, held] of added.users) users.set(name, [...new Set([...(users.get(name) ?? []), ...held])]);
  return { roles, users };
}

const withExpired = (declared: DeclaredAccess): UsersAndRoles => toUsersAndRoles(declared, new Date(0));

/**
 * Adds what the plan declares now to the record of everything that it has ever granted.
 * @throws {@link WizardError} `files-refused` if DIR's state file is damaged.
 */
export async function recordDeclaredAccess(dirState: DirState, declared: DeclaredAccess): Promise<void> {
  const added = withExpired(declared);
  await history.update(dirState, (saved) => toSaved(mergeDeclared(fromSaved(saved), added)));
  await deletedRoles.update(dirState, (names) => names?.filter((name) => !added.roles.has(name)));
}

export const readDeclaredAccess = async (dirState: DirState): Promise<UsersAndRoles> =>
  fromSaved(await history.read(dirState));

/** Returns the record as `recordDeclaredAccess` would leave it, and writes nothing. */
export const readDeclaredAccessWith = async (dirState: DirState, declared: DeclaredAccess): Promise<UsersAndRoles> =>
  mergeDeclared(await readDeclaredAccess(dirState), withExpired(declared));

/** Returns the roles that have left the plan, and that have not been deleted from the store since. */
export async function readFormerRoles(dirState: DirState, { roles }: DeclaredAccess): Promise<readonly string[]> {
  const others = new Set([
    rootUserAndRole,
    ...roles.map(({ name }) => name),
    ...((await deletedRoles.read(dirState)) ?? []),
  ]);
  return ((await history.read(dirState))?.roles ?? []).flatMap(({ name }) => (others.has(name) ? [] : name));
}

export const recordDeletedRoles = (dirState: DirState, names: readonly string[]): Promise<void> =>
  deletedRoles.update(dirState, (known = []) => [...new Set([...known, ...names])]);
