import { join } from 'node:path';
import { ClusterError, type EtcdClient } from '#cluster';
import { shellArgument } from '#templates';
import { resumeHint, WizardError } from '../errors.js';
import { readPassword } from '../passwords.js';
import { type Plan, type Role, type User, usersOf } from '../plan/plan.js';
import { isAdopted } from '../workspace/adoption.js';
import { kitFiles } from '../workspace/layout.js';
import { hasRestoredAccess, recordAccessReconciled } from '../workspace/restore-record.js';
import { applyAccess } from './apply-access.js';
import { recordAccess } from './history.js';
import { readAccess } from './live.js';
import { differingPasswords, updatePasswords } from './passwords.js';
import { fromStore, permissionOf, toStore } from './rights.js';
import { leaveToPlan } from './signed-in.js';
import { restoreLines, stepLines } from './step-lines.js';
import { accessPhases, roleChange, stepsOf } from './steps.js';
import { restoredTarget, targetAccess } from './target.js';
import { accessOf } from './users-and-roles.js';

interface Bringing {
  readonly client: EtcdClient;
  readonly dir: string;
  readonly signal: AbortSignal;
  /** A line for each step that was taken. */
  readonly done: string[];
}

interface BootstrapOptions {
  /** False leaves auth disabled if it is. */
  readonly enablesAuth?: boolean;
  /** Gets each line; those about users and roles before the change is made, so that an interruption hides none. */
  readonly announce?: (line: string) => void;
}

/**
 * Gives the plan's users and roles what it declares, revokes what it no longer declares, then enables auth. Safe to repeat.
 * See access/target.ts for what is kept.
 * @returns a line for each step that was taken
 */
export async function bootstrap(
  client: EtcdClient,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
  { enablesAuth = true, announce = () => {} }: BootstrapOptions = {},
): Promise<readonly string[]> {
  const { auth } = client;
  const declared = accessOf(plan.access);
  const history = await recordAccess(dir, plan.access);
  const isRestored = await hasRestoredAccess(dir);
  const live = await readAccess(client, signal);
  const target = (isRestored && !(await isAdopted(dir)) ? restoredTarget : targetAccess)(live, declared, history);
  const phases = accessPhases(live, target);
  const passwords = new Map<string, string | undefined>();
  for (const user of usersOf(plan))
    if (!live.users.has(user.name)) passwords.set(user.name, await passwordOf(user, dir));
  const done = [...(isRestored ? restoreLines(live, declared, target) : []), ...stepLines(stepsOf(phases), live)];
  for (const line of done) announce(line);
  await leaveToPlan(client, usersOf(plan));
  await applyAccess({ auth, phases, passwordOf: async (user) => passwords.get(user), progress: () => {}, signal });
  const last: string[] = [];
  if (enablesAuth && !(await auth.status({ signal })).enabled)
    await take({ client, dir, signal, done: last }, 'enabled auth', () => auth.enable({ signal }));
  last.push(
    ...(await updatePasswords(auth, await differingPasswords(auth, plan.access.users, dir, signal), dir, signal)),
  );
  for (const line of last) announce(line);
  if (isRestored) await recordAccessReconciled(dir);
  return [...done, ...last];
}

/** Adds one user of the plan and its roles. Revokes nothing, and leaves auth as it is. */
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
    throw new WizardError('cancelled', how, { hint: resumeHint });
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
