// The section `access` of the plan file, as an administrator writes it.
import { never, type Plan } from './model.ts';
import { accessOf, prefixOf } from './words.ts';

interface WrittenUser {
  name: string;
  password?: boolean;
  roles?: string[];
  until?: Record<string, string>;
}

interface WrittenRole {
  name: string;
  owner?: string;
  permissions: { access: string; prefix: string }[];
}

export interface Written {
  users?: WrittenUser[];
  roles?: WrittenRole[];
}

export const permissionsOf = (rights: Iterable<string>): WrittenRole['permissions'] =>
  [...rights].map((right) => ({ access: accessOf(right), prefix: prefixOf(right) }));

export const dateIn = (hours: number): string | undefined =>
  hours === never ? undefined : new Date(Date.now() + hours * 3_600_000).toISOString();

export const writtenAccess = ({ users, roles }: Plan): Required<Written> => ({
  roles: [...roles].map(([name, rights]) => ({ name, permissions: permissionsOf(rights) })),
  users: [...users].map(([name, grants]) => {
    const user: WrittenUser = { name, password: name === 'ann' };
    for (const [role, hours] of grants) giveRole(user, role, dateIn(hours));
    return user;
  }),
});

export function named<Entry extends { name: string }>(entries: Entry[] | undefined, name: string): Entry {
  const entry = entries?.find((each) => each.name === name);
  if (entry === undefined) throw new Error(`the plan file lacks ${name}`);
  return entry;
}

export function dropRole(user: WrittenUser, role: string): void {
  user.roles = user.roles?.filter((each) => each !== role) ?? [];
  delete user.until?.[role];
  if (Object.keys(user.until ?? {}).length === 0) delete user.until;
}

export function giveRole(user: WrittenUser, role: string, until: string | undefined): void {
  if (until === undefined) dropRole(user, role);
  else user.until = { ...user.until, [role]: until };
  user.roles = [...new Set(user.roles).add(role)];
}
