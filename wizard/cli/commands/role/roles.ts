import { shellArgument } from '#templates';
import { liveAccess } from '../../../access/drift.js';
import { type Rights, sameRights } from '../../../access/rights.js';
import { accessOf, roleRights } from '../../../access/users-and-roles.js';
import { rightsLines } from '../../../access/words.js';
import { addRole, grantPermissions, removeRole, revokePermissions } from '../../../operations/roles.js';
import type { PlanPermission } from '../../../plan/permissions.js';
import { type Role, root } from '../../../plan/plan.js';
import { presets } from '../../../plan/presets.js';
import { accesses } from '../../../plan/values.js';
import { printable, quoted } from '../../../shown.js';
import { noSuch, usage, usageOf } from '../../../usage.js';
import { jobOf } from '../apply.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { checkPlanIsThere, readPlan } from '../plan-file.js';
import { sayOpenWatches } from '../user/grant.js';

/** @throws WizardError `usage` */
function roleFrom(given: Options): Role {
  const { name = '', preset } = given;
  if (preset !== undefined && !Object.hasOwn(presets, preset))
    throw usageOf([noSuch('--preset', preset, Object.keys(presets))]);
  const typed = accesses.flatMap((access) => (given[access] ?? []).map((prefix) => ({ access, prefix })));
  const starred = typed.find(({ prefix }) => prefix.includes('*'));
  if (starred !== undefined)
    throw usage(
      `${quoted(starred.prefix)}: etcd has no wildcards`,
      `a prefix covers all keys that begin with it: --${starred.access} ${shellArgument(starred.prefix.split('*')[0] ?? '')}`,
    );
  const permissions: PlanPermission[] = [...(presets[preset ?? '']?.permissions ?? []), ...typed];
  if (permissions.length === 0)
    throw usage('no permission is given', 'add --read PREFIX, --write PREFIX, --readwrite PREFIX or --preset APP');
  return { name, permissions };
}

async function change(context: Context, given: Options, operation: typeof addRole): Promise<void> {
  const role = roleFrom(given);
  await checkPlanIsThere(context);
  const permissions = rightsLines(await operation(jobOf(context), role));
  if (given.json === true) context.terminal.json({ name: role.name, permissions });
  else context.terminal.say(`role ${printable(role.name)}: ${permissions.join(', ') || 'no permissions'}`);
}

/** `quorate role add` */
export async function add(context: Context, given: Options): Promise<void> {
  await change(context, given, addRole);
  const [role, { flag }] = [shellArgument(String(given.name)), context];
  context.terminal.say(
    `to give it to a new user: quorate user add NAME --role ${role}${flag}\nto an existing one: quorate user grant NAME ${role}${flag}`,
  );
}

/** `quorate role grant` */
export const grant = (context: Context, given: Options): Promise<void> => change(context, given, grantPermissions);

/** `quorate role revoke` */
export async function revoke(context: Context, given: Options): Promise<void> {
  await change(context, given, revokePermissions);
  sayOpenWatches(context, await readPlan(context));
}

/** `quorate role remove` */
export async function remove(context: Context, { name = '' }: Options): Promise<void> {
  await removeRole(jobOf(context), await readPlan(context), name);
  context.terminal.say(`removed the role ${printable(name)}`);
}

function storeState(planned: Rights | undefined, stored: Rights | undefined): string {
  if (planned === undefined) return 'not in the plan';
  if (stored === undefined) return 'missing';
  return sameRights(planned, stored) ? 'up to date' : 'differs';
}

const maxUsersShown = 5;

/** `quorate role list` */
export async function list(context: Context, given: Options): Promise<void> {
  const { terminal, dir, flag, signal } = context;
  const plan = await readPlan(context);
  const declared = accessOf(plan.access, context.now());
  const live = await liveAccess(plan, dir, signal);
  const stored = 'unknown' in live ? undefined : live.access;
  const roles = [...new Set([...declared.roles.keys(), ...(stored?.roles.keys() ?? [])])].map((name) => {
    const [planned, actual] = [declared, stored].map((each) =>
      each !== undefined && (name === root || each.roles.has(name)) ? roleRights(each, name) : undefined,
    );
    return {
      name,
      permissions: rightsLines(planned ?? actual ?? { read: [], write: [] }),
      users: [...(stored ?? declared).users].flatMap(([user, held]) => (held.includes(name) ? [user] : [])),
      store: stored === undefined ? 'unknown' : storeState(planned, actual),
    };
  });
  if ('unknown' in live) terminal.say(`the store was not checked: ${live.unknown}`);
  if (given.json === true) return terminal.json({ roles });
  const usersText = (users: readonly string[]): string =>
    users.length > maxUsersShown ? `${users.length} users` : users.map(printable).join(', ') || '-';
  terminal.table([
    ['ROLE', 'STORE', 'USERS', 'PERMISSIONS'],
    ...roles.map(({ name, store, users, permissions }) => [
      printable(name),
      store,
      usersText(users),
      permissions.join(', ') || '-',
    ]),
  ]);
  if (roles.some(({ store }) => ['missing', 'differs'].includes(store)))
    terminal.say(`quorate access plan${flag} shows the differences`);
}
