import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { isAdopted } from '../dir/adoption.js';
import { kitFiles } from '../dir/layout.js';
import { readPassword } from '../dir/passwords.js';
import { hasRestoredAccess, recordAccessReconciled } from '../dir/restore-record.js';
import { resumeHint, WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import { type Plan, type User, usersOf } from '../plan/plan.js';
import { planFacts } from './desired/facts.js';
import { openDirSite } from './dir-site.js';
import { enableAuth, recordAdditions, settleAuth } from './enable-auth.js';
import { recordDeclaredAccess } from './ever-declared.js';
import { findPasswordDifferences, updatePasswords } from './passwords.js';
import { describeRestoredAccess, formatAccessSteps } from './step-lines.js';
import { flattenPhases } from './steps.js';
import { type AccessUpdate, applyAccessUpdate, planAccessUpdate } from './sync.js';

interface BootstrapOptions {
  readonly enablesAuth?: boolean;
  /**
   * Receives each output line. User and role changes are announced before they are made, so an interruption hides none.
   */
  readonly announce?: (line: string) => void;
  /** Receives the lines for the changes of users and roles instead, if the caller summarizes them. */
  readonly announceStep?: (line: string) => void;
}

/**
 * Applies the plan's users and roles, and then enables auth. It grants what the plan declares, and revokes what the
 * plan no longer declares; `AccessFilter` describes what is kept. It is safe to run again.
 * @returns An output line for each step that was taken.
 */
export async function bootstrapUsersAndRoles(
  client: EtcdClient,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
  { enablesAuth = true, announce = () => {}, announceStep = announce }: BootstrapOptions = {},
): Promise<readonly string[]> {
  const { auth } = client;
  await settleAuth(client, { plan, dir, signal });
  const override = { plan: planFacts(plan.access, await recordDeclaredAccess(dir, plan.access)) };
  const isRestored = await hasRestoredAccess(dir);
  const site = await openDirSite(client, { plan, dir, signal, copies: isRestored ? 'all' : 'store', override });
  const change = await planAccessUpdate(site, { level: isRestored && !(await isAdopted(dir)) ? 'restored' : 'update' });
  const passwords = await passwordsOfNewUsers(plan, dir, change);
  const summary = isRestored ? describeRestoredAccess(change) : [];
  const steps = formatAccessSteps(flattenPhases(change.phases), change.facts.store);
  for (const line of summary) announce(line);
  for (const line of steps) announceStep(line);
  const startsAuth = enablesAuth && !(await auth.status({ signal })).enabled;
  if (startsAuth) await recordAdditions(dir, flattenPhases(change.phases));
  await applyAccessUpdate(site, change, passwords);
  const last: string[] = [];
  if (startsAuth) {
    if (signal.aborted) throw new WizardError('cancelled', 'interrupted before auth was enabled', { hint: resumeHint });
    await enableAuth(client, { plan, dir, signal });
    last.push('enabled auth');
  }
  last.push(
    ...(await updatePasswords(auth, await findPasswordDifferences(auth, plan.access.users, dir, signal), dir, signal)),
  );
  for (const line of last) announce(line);
  if (isRestored) await recordAccessReconciled(dir);
  return [...summary, ...steps, ...last];
}

/**
 * Reads the passwords of the users who will be added from their client kits. Call this before the first step, so that a
 * missing file leaves the store unchanged.
 * @throws {@link WizardError} `files-refused` if a password file is missing.
 */
export async function passwordsOfNewUsers(
  plan: Plan,
  dir: string,
  { facts, target }: AccessUpdate,
): Promise<ReadonlyMap<string, string | undefined>> {
  const passwords = new Map<string, string | undefined>();
  for (const user of usersOf(plan))
    if (target.users.has(user.name) && !facts.store.users.has(user.name))
      passwords.set(user.name, await passwordOf(user, dir));
  return passwords;
}

async function passwordOf({ name, password }: User, dir: string): Promise<string | undefined> {
  if (!password) return undefined;
  const path = join(dir, kitFiles(name).password);
  const text = await readPassword(path);
  if (text !== undefined) return text;
  const hint = `${command('apply')} creates one`;
  throw new WizardError('files-refused', `the password file of ${name} is missing: ${path}`, { path, hint });
}
