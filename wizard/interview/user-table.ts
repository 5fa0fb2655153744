import { join } from 'node:path';
import { formatUserAccess } from '../access/format-access.js';
import { findWithheldKits } from '../artifacts/withheld-kits.js';
import type { Context } from '../cli/command.js';
import type { Table } from '../cli/layout.js';
import { kitFolder } from '../dir/layout.js';
import { isFilesOnly, kitUsersOf, type Plan, usersOf } from '../plan/plan.js';

/** Lists every user of a plan with their access and client kit. root comes last. */
export async function userTable({ terminal, dir }: Context, plan: Plan): Promise<Table> {
  const withheld = new Set(await findWithheldKits(plan, dir));
  const withKit = new Set(kitUsersOf(plan).map(({ name }) => name));
  const kitOf = (name: string): string => {
    if (withheld.has(name)) return isFilesOnly(plan) ? 'with the installers' : 'after bootstrap';
    return withKit.has(name) ? terminal.path(join(dir, kitFolder(name))) : '-';
  };
  const users = usersOf(plan);
  return {
    headings: ['USER', 'ACCESS', 'KIT'],
    rows: [...users.slice(1), ...users.slice(0, 1)].map((user) => [
      user.name,
      formatUserAccess(plan, user),
      kitOf(user.name),
    ]),
    wrapped: 1,
  };
}
