import { join } from 'node:path';
import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { WizardError } from '../errors/errors.js';
import { rootUserAndRole } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { kitFiles } from '../workspace/layout.js';
import { generatePassword, readPassword } from '../workspace/passwords.js';
import { moveToRetired } from '../workspace/set-aside.js';
import type { AccessChange } from './plan-access.js';
import { recreateUser } from './reconcile.js';
import type { DeclaredAccess } from './users-and-roles.js';

// Compares the passwords in the store with those in the client kits. The store reveals neither passwords nor hashes, so this tries
// to sign in.

type Auth = EtcdClient['auth'];

/** A user whose password in the store differs from the client kit. */
export interface PasswordDifference {
  readonly user: string;
  /** The password to set; undefined if the plan allows none, but the one in the client kit still works. */
  readonly password: string | undefined;
}

/** Limits concurrency: each password check takes the store 0.1 s. */
const atOnce = 4;
const signInTimeoutMs = 5_000;

/** Returns undefined while auth is disabled. */
async function signsIn(auth: Auth, user: string, password: string, signal: AbortSignal): Promise<boolean | undefined> {
  try {
    await withTimeout(signInTimeoutMs, signal, (late) => auth.authenticate(user, password, { signal: late }));
    return true;
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'auth-failed') return false;
    if (error instanceof ClusterError && error.code === 'auth-not-enabled') return undefined;
    throw error;
  }
}

/** Finds differences for users that exist in the store; none while auth is disabled. @throws ClusterError */
export async function findPasswordDifferences(
  auth: Auth,
  users: DeclaredAccess['users'],
  dir: string,
  signal: AbortSignal,
): Promise<readonly PasswordDifference[]> {
  const kits = await Promise.all(
    users.map(async ({ name, password }) => ({
      name,
      isDeclared: password,
      password: await readPassword(join(dir, kitFiles(name).password)),
    })),
  );
  const asked = kits.flatMap(({ password, ...kit }) => (password === undefined ? [] : [{ ...kit, password }]));
  if (asked.length === 0) return [];
  const known = new Set(await auth.userList({ signal }));
  const found: PasswordDifference[] = [];
  await mapConcurrent(
    asked.filter(({ name }) => known.has(name)),
    async ({ name, password, isDeclared }) => {
      const same = await signsIn(auth, name, password, signal);
      if (same === !isDeclared) found.push({ user: name, password: isDeclared ? password : undefined });
    },
    atOnce,
  );
  return found;
}

/** Adds password differences to the changes that are shown. */
export const addPasswordChanges = (
  changes: readonly AccessChange[],
  differences: readonly PasswordDifference[],
): readonly AccessChange[] =>
  changes.map((change) => {
    const found = differences.find(({ user }) => change.kind === 'user' && change.name === user);
    if (found === undefined) return change;
    const [because, line] =
      found.password === undefined
        ? ['the plan allows no password, but the one in the client kit still works', '- password']
        : ['the password in the client kit does not work', '+ password of the client kit'];
    const isKept = change.action === 'keep';
    return { ...change, action: 'change', because: isKept ? because : change.because, diff: [...change.diff, line] };
  });

/**
 * Sets passwords in the store to those in the client kits. Earlier ones stop working.
 * @returns a line for each change
 * @throws WizardError `unverified` for root, which can't get a password later · ClusterError
 */
export async function updatePasswords(
  auth: Auth,
  differences: readonly PasswordDifference[],
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const done: string[] = [];
  for (const { user, password } of differences) {
    await auth.userChangePassword(user, password ?? generatePassword(), { signal });
    if (password === undefined) {
      await moveToRetired(dir, kitFiles(user).password, new Date());
      done.push(`removed the password of user ${user}`);
      continue;
    }
    if ((await signsIn(auth, user, password, signal)) === false) await addAgain(auth, user, password, signal);
    done.push(`changed the password of user ${user}`);
  }
  return done;
}

/** Recreates a user who was created without a password: etcd accepts a new password for such a user, but ignores it. */
async function addAgain(auth: Auth, user: string, password: string, signal: AbortSignal): Promise<void> {
  if (user === rootUserAndRole) {
    const hint = 'remove "password: true" of root from the plan, and give the role root and a password to another user';
    throw new WizardError('unverified', "root was created without a password, and etcd can't add one later", { hint });
  }
  await recreateUser(auth, user, password, signal);
}
