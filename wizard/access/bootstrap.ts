import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { quoteShellIfNeeded } from '#templates';
import { resumeHint, WizardError } from '../errors.js';
import { readPassword } from '../passwords.js';
import { type Plan, rootUserAndRole, type User, usersOf } from '../plan/plan.js';
import { activeRoles } from '../plan/until.js';
import { isAdopted } from '../workspace/adoption.js';
import { kitFiles } from '../workspace/layout.js';
import { hasRestoredAccess, recordAccessReconciled } from '../workspace/restore-record.js';
import { recordDeclaredAccess } from './ever-declared.js';
import { readAccess, readUserAccess } from './live.js';
import { findPasswordDifferences, updatePasswords } from './passwords.js';
import { applyAccess } from './reconcile.js';
import { transferUsersToPlan } from './signed-in.js';
import { describeRestoredAccess, formatAccessSteps } from './step-lines.js';
import { flattenPhases, planAccessPhases } from './steps.js';
import { additiveTarget, targetAfterRestore, targetKeepingDirectGrants } from './target.js';
import { toUsersAndRoles } from './users-and-roles.js';

interface BootstrapOptions {
  /** If false, auth is not enabled. */
  readonly enablesAuth?: boolean;
  /**
   * Receives each output line. User and role changes are announced before they are made, so an interruption hides none.
   */
  readonly announce?: (line: string) => void;
}

/**
 * Gives the plan's users and roles what it declares, revokes what it no longer declares, then enables auth. Safe to repeat.
 * See access/target.ts for what is kept.
 * @returns a line for each step that was taken
 */
export async function bootstrapUsersAndRoles(
  client: EtcdClient,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
  { enablesAuth = true, announce = () => {} }: BootstrapOptions = {},
): Promise<readonly string[]> {
  const { auth } = client;
  const declared = toUsersAndRoles(plan.access);
  const history = await recordDeclaredAccess(dir, plan.access);
  const isRestored = await hasRestoredAccess(dir);
  const live = await readAccess(client, signal);
  const target = (isRestored && !(await isAdopted(dir)) ? targetAfterRestore : targetKeepingDirectGrants)(
    live,
    declared,
    history,
  );
  const phases = planAccessPhases(live, target);
  const passwords = new Map<string, string | undefined>();
  for (const user of usersOf(plan))
    if (!live.users.has(user.name)) passwords.set(user.name, await passwordOf(user, dir));
  const done = [
    ...(isRestored ? describeRestoredAccess(live, declared, target) : []),
    ...formatAccessSteps(flattenPhases(phases), live),
  ];
  for (const line of done) announce(line);
  await transferUsersToPlan(client, usersOf(plan));
  await applyAccess({ auth, phases, passwordOf: async (user) => passwords.get(user), progress: () => {}, signal });
  const last: string[] = [];
  if (enablesAuth && !(await auth.status({ signal })).enabled) {
    if (signal.aborted) throw new WizardError('cancelled', 'interrupted before auth was enabled', { hint: resumeHint });
    await auth.enable({ signal });
    last.push('enabled auth');
  }
  last.push(
    ...(await updatePasswords(auth, await findPasswordDifferences(auth, plan.access.users, dir, signal), dir, signal)),
  );
  for (const line of last) announce(line);
  if (isRestored) await recordAccessReconciled(dir);
  return [...done, ...last];
}

/** Adds one user and their roles. Revokes nothing, and leaves auth as it is. @returns a line for each step */
export async function addUserAccess(
  client: EtcdClient,
  plan: Plan,
  user: User,
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const live = await readUserAccess(client, user.name, user.roles, signal);
  const roles = plan.access.roles.filter(({ name }) => user.roles.includes(name));
  const { roles: declared } = toUsersAndRoles({ roles, users: [] });
  const target = additiveTarget(live, {
    roles: new Map([...declared].filter(([name]) => name !== rootUserAndRole)),
    users: new Map([[user.name, activeRoles(user, new Date())]]),
  });
  const phases = planAccessPhases(live, target);
  const password = live.users.has(user.name) ? undefined : await passwordOf(user, dir);
  await applyAccess({ auth: client.auth, phases, passwordOf: async () => password, progress: () => {}, signal });
  if (plan.access.users.some(({ name }) => name === user.name)) await transferUsersToPlan(client, [user]);
  return formatAccessSteps(flattenPhases(phases), live);
}

async function passwordOf({ name, password }: User, dir: string): Promise<string | undefined> {
  if (!password) return undefined;
  const path = join(dir, kitFiles(name).password);
  const text = await readPassword(path);
  if (text !== undefined) return text;
  const hint = `quorate apply --dir ${quoteShellIfNeeded(dir)} creates one`;
  throw new WizardError('files-refused', `the password file of ${name} is missing: ${path}`, { path, hint });
}
