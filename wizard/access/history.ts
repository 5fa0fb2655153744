import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { accesses } from '../plan/values.js';
import { forOwner } from '../workspace/ownership.js';
import { readStateFile, writeStateFile } from '../workspace/state-file.js';
import { onePerRange } from './steps.js';
import { accessOf, type Declared, type UsersAndRoles } from './users-and-roles.js';

// Everything that the plan has ever granted. If the store grants more than the plan, this tells whether the plan was narrowed
// or the permission was granted directly in the store. Nothing is dropped from it, because any snapshot may be restored.

const permission = z.object({ access: z.enum(accesses), key: z.string(), end: z.string().exactOptional() });

const shape = z.object({
  roles: z.array(z.object({ name: z.string(), permissions: z.array(permission) })),
  users: z.array(z.object({ name: z.string(), roles: z.array(z.string()) })),
});

const historyPath = (dir: string): string => join(dir, 'access-history.json');

const remedy = 'delete it, then apply the users and roles of the plan: quorate access apply';

/** Adds what the plan declares to the history. @returns the whole history @throws WizardError `files-refused` */
export async function recordAccess(dir: string, declared: Declared): Promise<UsersAndRoles> {
  const before = await readStateFile(historyPath(dir), shape, remedy);
  const roles = new Map(before?.roles.map(({ name, permissions }) => [name, permissions]));
  const users = new Map(before?.users.map((user) => [user.name, user.roles]));
  const now = accessOf(declared);
  for (const [name, granted] of now.roles) roles.set(name, onePerRange([...(roles.get(name) ?? []), ...granted]));
  for (const [name, held] of now.users) users.set(name, [...new Set([...(users.get(name) ?? []), ...held])]);
  const after = {
    roles: [...roles].map(([name, permissions]) => ({ name, permissions })),
    users: [...users].map(([name, held]) => ({ name, roles: held })),
  };
  if (!isDeepStrictEqual(before, after)) await forOwner(dir, () => writeStateFile(historyPath(dir), after));
  return { roles, users };
}
