import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { findInPath } from '../../find-in-path.js';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.js';
import { kitFiles } from '../../workspace/layout.js';
import { cliInvocationName } from '../typed.js';
import type { Context } from './command.js';

// Suggested next commands.

/** A key that the user may write, when there is one. */
function writableKey(plan: Plan, roles: readonly string[]): string | undefined {
  const permissions = plan.access.roles.filter(({ name }) => roles.includes(name)).flatMap((role) => role.permissions);
  const writable = permissions.find(({ access }) => access !== 'read');
  if (writable === undefined) return undefined;
  return 'prefix' in writable ? `${writable.prefix}hello` : writable.key;
}

/** The user for example commands: the first one with a key in DIR and write permission, or else root. */
export function exampleUser(plan: Plan): { readonly name: string; readonly key: string } {
  for (const user of usersOf(plan)) {
    const key = user.name === rootUserAndRole || user.key === 'elsewhere' ? undefined : writableKey(plan, user.roles);
    if (key !== undefined) return { name: user.name, key };
  }
  return { name: rootUserAndRole, key: 'hello' };
}

/** Example commands for a running cluster, using etcdctl if it is installed. */
export async function exampleCommandLines(plan: Plan, { dir, flag }: Context): Promise<readonly string[]> {
  const { name, key } = exampleUser(plan);
  const put = (await findInPath('etcdctl'))
    ? [`. ${quoteShellIfNeeded(join(dir, kitFiles(name).environment))}`, `etcdctl put ${quoteShellIfNeeded(key)} world`]
    : [`${cliInvocationName()} kv put ${quoteShellIfNeeded(key)} world${flag}`];
  return [...put, `${cliInvocationName()} status${flag}`];
}

/** Suggests `quorate upkeep` when all members were started, unless it has run or has a timer. */
export async function suggestUpkeep(
  { terminal, dir, flag }: Context,
  plan: Plan,
  started: readonly unknown[],
): Promise<void> {
  if (started.length < plan.members.length) return;
  const [{ readUpkeepResults }, { hasTimer }] = await Promise.all([
    import('../../workspace/upkeep-record.js'),
    import('../../operations/upkeep/timer.js'),
  ]);
  if (Object.keys(await readUpkeepResults(dir)).length > 0 || (await hasTimer(plan, dir))) return;
  terminal.say(`for daily backups and renewed certificates: quorate upkeep --install${flag}`);
}
