import { join } from 'node:path';
import { loadKitLine, quoteShellIfNeeded } from '#templates';
import { kitFolder } from '../../../dir/layout.ts';
import { usesMlDsa } from '../../../plan/ml-dsa-checks.ts';
import type { PlanPermission } from '../../../plan/permissions.ts';
import { kitUsersOf, type Plan, rootUserAndRole, type User } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { findInPath } from '../../../util/find-in-path.ts';
import type { Context } from '../command.ts';

// Suggested next commands.

const writePermissions = ({ access }: Plan, { roles }: Pick<User, 'roles'>): readonly PlanPermission[] =>
  access.roles
    .flatMap(({ name, permissions }) => (roles.includes(name) ? permissions : []))
    .filter((permission) => permission.access !== 'read');

/** The user for example commands: the first one with a key in DIR and write permission, or else root. */
export const exampleUser = (plan: Plan): Pick<User, 'name' | 'roles'> =>
  kitUsersOf(plan).find(
    (user) => user.name !== rootUserAndRole && user.key !== 'elsewhere' && writePermissions(plan, user).length > 0,
  ) ?? { name: rootUserAndRole, roles: [rootUserAndRole] };

/** Returns an example key that is safe to overwrite. Keys that a permission names may hold an application's data. */
function exampleKey(plan: Plan, user: Pick<User, 'name' | 'roles'>): string | undefined {
  const named = plan.access.roles.flatMap(({ permissions }) =>
    permissions.map((each) => ('prefix' in each ? each.prefix : each.key)),
  );
  const prefixes = user.roles.includes(rootUserAndRole)
    ? ['']
    : writePermissions(plan, user).flatMap((each) => ('prefix' in each ? each.prefix : []));
  return prefixes.map((prefix) => `${prefix}hello`).find((key) => !named.includes(key));
}

/**
 * Returns example commands for a running cluster. They use etcdctl if it is installed, supports the plan's key type and
 * needs no tunnel, and `quorate kv` otherwise.
 */
export async function exampleCommandLines(
  plan: Plan,
  { dir, terminal, environment }: Context,
  isDirect = true,
): Promise<readonly string[]> {
  const user = exampleUser(plan);
  const key = exampleKey(plan, user);
  const put = key === undefined ? undefined : `put ${quoteShellIfNeeded(key)} world`;
  const status = command('status');
  if (isDirect && !usesMlDsa(plan) && (await findInPath('etcdctl')))
    return [
      loadKitLine(terminal.resultPath(join(dir, kitFolder(user.name))), `${user.name}.env`),
      `etcdctl ${put ?? 'endpoint health'}`,
      status,
    ];
  // Without `--as`, `kv` would write to the cluster of the kit that the shell has loaded.
  const asUser = environment.ETCDCTL_ENDPOINTS ? ['--as', user.name] : [];
  return key === undefined ? [status] : [command('kv put', key, 'world', ...asUser), status];
}

/** Returns a request with which a user can test their kit. Undefined if none of their prefixes is safe to use. */
function exampleRequest(plan: Plan, user: Pick<User, 'name' | 'roles'>): readonly string[] | undefined {
  const key = exampleKey(plan, user);
  if (key !== undefined) return ['put', key, 'world'];
  const [prefix] = plan.access.roles
    .flatMap(({ name, permissions }) => (user.roles.includes(name) ? permissions : []))
    .flatMap((each) => (each.access !== 'write' && 'prefix' in each ? each.prefix : []));
  return prefix === undefined ? undefined : ['get', '--prefix', '--keys-only', prefix];
}

/** Returns example commands that use a new kit. */
export async function kitExampleLines(
  plan: Plan,
  { dir, terminal }: Context,
  user: User,
  isDirect = true,
): Promise<readonly string[]> {
  const load = loadKitLine(terminal.path(join(dir, kitFolder(user.name))), `${user.name}.env`);
  const request = exampleRequest(plan, user);
  if (request === undefined) return [load];
  if (isDirect && !usesMlDsa(plan) && (await findInPath('etcdctl')))
    return [load, ['etcdctl', ...request].map(quoteShellIfNeeded).join(' ')];
  const [verb, ...words] = [...request, '--as', user.name];
  return [verb === 'put' ? command('kv put', ...words) : command('kv get', ...words)];
}

/** Suggests installing the upkeep timer after all members were started, unless upkeep has run or is scheduled. */
export async function suggestUpkeep(
  { terminal, dir, dirState }: Context,
  plan: Plan,
  started: readonly unknown[],
): Promise<void> {
  if (started.length < plan.members.length) return;
  const [{ readUpkeepResults }, { hasTimer }] = await Promise.all([
    import('../../../dir/upkeep-record.ts'),
    import('../../../operations/timer/timer.ts'),
  ]);
  if (Object.keys(await readUpkeepResults(dirState)).length > 0 || (await hasTimer(plan, dir))) return;
  terminal.next('for daily backups and renewed certificates', command('upkeep --install'));
}
