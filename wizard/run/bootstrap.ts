import { join } from 'node:path';
import { ClusterError, type EtcdClient } from '#cluster';
import { shellArgument } from '#templates';
import { bringPasswords, differingPasswords } from '../access/passwords.js';
import { fromStore, permissionOf, toStore } from '../access/rights.js';
import { leaveToPlan } from '../access/signed-in.js';
import { roleChange } from '../access/steps.js';
import { kitFiles } from '../dir/layout.js';
import { goesOn, WizardError } from '../errors.js';
import { readPassword } from '../passwords.js';
import { type Plan, type Role, root, type User, usersOf } from '../plan/plan.js';

/** First of all: auth can't be enabled without it, and every later step is taken as root. */
const rootRole: Role = { name: root, permissions: [] };

interface Bringing {
  readonly client: EtcdClient;
  readonly dir: string;
  readonly signal: AbortSignal;
  /** A line for each step that was taken. */
  readonly done: string[];
}

/**
 * Adds missing roles, users and permissions, then enables auth. Removes nothing; safe to repeat.
 * @returns a line for each step that was taken
 */
export async function bootstrap(
  client: EtcdClient,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { auth } = client;
  const work: Bringing = { client, dir, signal, done: [] };
  await bring(work, [rootRole, ...plan.access.roles], usersOf(plan));
  const { enabled } = await auth.status({ signal });
  if (!enabled) await take(work, 'enabled auth', () => auth.enable({ signal }));
  const differences = await differingPasswords(auth, plan.access.users, dir, signal);
  return [...work.done, ...(await bringPasswords(auth, differences, dir, signal))];
}

/** The same for one user of the plan and its roles; auth stays as it is. */
export async function bringUser(
  client: EtcdClient,
  plan: Plan,
  user: User,
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const work: Bringing = { client, dir, signal, done: [] };
  const roles = plan.access.roles.filter(({ name }) => user.roles.includes(name));
  await bring(work, roles, [user]);
  return work.done;
}

/** Steps that are done already are skipped. */
async function bring(work: Bringing, roles: readonly Role[], users: readonly User[]): Promise<void> {
  const { client, signal } = work;
  const knownRoles = new Set(await client.auth.roleList({ signal }));
  for (const role of roles) await bringRole(work, role, knownRoles);
  const knownUsers = new Set(await client.auth.userList({ signal }));
  for (const user of users) await bringOne(work, user, knownUsers);
  await leaveToPlan(client, users);
}

async function bringRole(work: Bringing, { name, permissions }: Role, known: ReadonlySet<string>): Promise<void> {
  const { auth } = work.client;
  const options = { signal: work.signal };
  if (!known.has(name)) await take(work, `added role ${name}`, () => auth.roleAdd(name, options));
  if (permissions.length === 0) return;
  const granted = known.has(name) ? (await auth.roleGet(name, options)).map(fromStore) : [];
  // Permissions beyond the plan are kept.
  const wanted = [...granted, ...permissions.map(permissionOf)];
  for (const step of roleChange(name, granted, wanted))
    if (step.does === 'grant')
      await take(work, `granted role ${name} ${step.permission.access}`, () =>
        auth.roleGrantPermission(name, toStore(step.permission), options),
      );
}

async function bringOne(work: Bringing, user: User, known: ReadonlySet<string>): Promise<void> {
  const { name, roles } = user;
  const { auth } = work.client;
  const options = { signal: work.signal };
  if (!known.has(name)) {
    const password = await passwordOf(user, work.dir);
    await take(work, `added user ${name}`, () => auth.userAdd(name, password, options));
  }
  const granted = known.has(name) ? await auth.userGet(name, options) : [];
  for (const role of roles.filter((each) => !granted.includes(each)))
    await take(work, `granted user ${name} role ${role}`, () => auth.userGrantRole(name, role, options));
}

async function passwordOf({ name, password }: User, dir: string): Promise<string | undefined> {
  if (!password) return undefined;
  const path = join(dir, kitFiles(name).password);
  const text = await readPassword(path);
  if (text !== undefined) return text;
  const hint = `quorate apply --dir ${shellArgument(dir)} creates one`;
  throw new WizardError('files-refused', `the password file of ${name} is missing: ${path}`, { path, hint });
}

/** An interrupted run, or a concurrent one, may have taken the step already. */
async function take({ signal, done }: Bringing, what: string, step: () => Promise<void>): Promise<void> {
  if (signal.aborted) {
    const how = `interrupted after ${done.length} steps; enabling auth is the last one`;
    throw new WizardError('cancelled', how, { hint: goesOn });
  }
  try {
    await step();
    done.push(what);
  } catch (error) {
    const isThere =
      error instanceof ClusterError && ['user-already-exists', 'role-already-exists'].includes(error.code);
    if (!isThere) throw error;
  }
}
