import { join } from 'node:path';
import { formatUserAccess } from '../access/format-access.js';
import type { Context } from '../cli/command.js';
import type { Table } from '../cli/layout.js';
import { kitFolder } from '../dir/layout.js';
import { kitUsersOf, type Plan, usersOf } from '../plan/plan.js';

/** Lists every user of a plan with their access and client kit. root comes last. */
export function userTable({ terminal, dir }: Context, plan: Plan): Table {
  const withKit = new Set(kitUsersOf(plan).map(({ name }) => name));
  const users = usersOf(plan);
  return {
    headings: ['USER', 'ACCESS', 'KIT'],
    rows: [...users.slice(1), ...users.slice(0, 1)].map((user) => [
      user.name,
      formatUserAccess(plan, user),
      withKit.has(user.name) ? terminal.path(join(dir, kitFolder(user.name))) : '-',
    ]),
    wrapped: 1,
  };
}
