import { join } from 'node:path';
import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import { type AdminLogin, adoptedLogin, pendingLogin } from '../dir/admin-login.ts';
import type { DirState } from '../dir/dir-state.ts';
import { kitFiles } from '../dir/layout.ts';
import { recordPassword } from '../dir/password-record.ts';
import { generatePassword, readPassword } from '../dir/passwords.ts';
import { moveToRetired } from '../dir/set-aside.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import { beginWork } from '../util/errors/work.ts';
import { quoteIfNeeded } from '../util/format.ts';
import type { PasswordChanges } from './comparison.ts';
import { recreateUser } from './reconcile.ts';
import { oweInDirAt } from './restarts/in-dir.ts';
import type { DeclaredAccess } from './users-and-roles.ts';

// Compares the passwords in the store with those in the client kits. The store reveals neither passwords nor hashes, so
// the comparison tries to sign in.

type Auth = EtcdClient['auth'];

/** A user whose password in the store differs from the client kit. */
export interface PasswordDifference {
  readonly user: string;
  /**
   * The password to set. Undefined if the password must be removed: the plan allows none, but the kit's still works.
   */
  readonly password: string | undefined;
}

/** Limits concurrency: each password check takes the store 0.1 s. */
const maxConcurrentChecks = 4;
const signInTimeoutMs = 5_000;

/** Whether a user can sign in with this password. Returns undefined while auth is disabled. */
export async function signsIn(
  auth: Auth,
  user: string,
  password: string,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  try {
    await withTimeout(signInTimeoutMs, signal, (late) => auth.authenticate(user, password, { signal: late }));
    return true;
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'auth-failed') return false;
    if (error instanceof ClusterError && error.code === 'auth-not-enabled') return undefined;
    throw error;
  }
}

/**
 * Finds the users whose password in the store does not match the plan and their client kit. It skips users that the
 * store lacks, and finds nothing while auth is disabled.
 * @throws {@link ClusterError} if a request to the store fails.
 */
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
    maxConcurrentChecks,
  );
  return found;
}

export const toPasswordChanges = (differences: readonly PasswordDifference[]): PasswordChanges =>
  new Map(differences.map(({ user, password }) => [user, password === undefined ? 'removed' : 'set']));

/**
 * Sets the passwords in the store to those in the client kits. The earlier passwords stop working.
 * @returns An output line for each change.
 * @throws {@link WizardError} `unverified` if root was created without a password, because it can't get one later.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function updatePasswords(
  auth: Auth,
  differences: readonly PasswordDifference[],
  dirState: DirState,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const done: string[] = [];
  const admin = (await adoptedLogin.read(dirState))?.user;
  // Change the administrator's password last, because that invalidates the login of this connection.
  const ordered = differences.toSorted((a, b) => Number(a.user === admin) - Number(b.user === admin));
  for (const { user, password } of ordered) {
    if (password === undefined) {
      await changeInStore(auth, user, undefined, dirState, signal);
      await moveToRetired(dirState.dir, kitFiles(user).password, new Date());
    } else await setPassword(auth, { user, password, mayRecreate: true }, dirState, signal);
    done.push(`${password === undefined ? 'removed' : 'changed'} the password of user ${user}`);
  }
  return done;
}

/** A long timeout, because a busy member takes seconds to hash a password. */
const changeTimeoutMs = 15_000;

/**
 * Changes a password in the store. If Quorate itself signs in with that password, DIR keeps both the old and the new
 * one until the store has responded.
 * @param password - Undefined removes the password, by setting one that nobody knows.
 */
async function changeInStore(
  auth: Auth,
  user: string,
  password: string | undefined,
  dirState: DirState,
  signal: AbortSignal,
): Promise<void> {
  const { dir } = dirState;
  const login: AdminLogin = { user, password: password ?? generatePassword() };
  const isAdmin = (await adoptedLogin.read(dirState))?.user === user;
  beginWork();
  if (isAdmin) await pendingLogin.write(dirState, login);
  await oweInDirAt({ dir, dirState, signal }, [user], async () => {
    const revision = await auth.userChangePassword(user, login.password, { signal, timeoutMs: changeTimeoutMs });
    await recordPassword(dirState, user, password, revision);
    if (!isAdmin) return;
    await adoptedLogin.write(dirState, login);
    await pendingLogin.write(dirState, undefined);
  });
}

/**
 * Recovers from an interrupted change of the administrator's password, by keeping whichever password works.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function settlePendingLogin(auth: Auth, dirState: DirState, signal: AbortSignal): Promise<void> {
  const login = await pendingLogin.read(dirState);
  if (login === undefined) return;
  if (await signsIn(auth, login.user, login.password, signal)) await adoptedLogin.write(dirState, login);
  await pendingLogin.write(dirState, undefined);
}

interface NewPassword {
  readonly user: string;
  readonly password: string;
  /**
   * Whether the user may be deleted and added again. etcd accepts a password for a user who was created without one,
   * but ignores it until the user is recreated.
   */
  readonly mayRecreate: boolean;
}

/**
 * Sets a user's password, and checks that it works.
 * @throws {@link WizardError} `unverified` if the user was created without a password and can't be recreated.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function setPassword(
  auth: Auth,
  wanted: NewPassword,
  dirState: DirState,
  signal: AbortSignal,
): Promise<void> {
  const { user, password, mayRecreate } = wanted;
  await changeInStore(auth, user, password, dirState, signal);
  // The administrator is known to have a password, and must never be deleted.
  if ((await adoptedLogin.read(dirState))?.user === user) return;
  if ((await signsIn(auth, user, password, signal)) !== false) return;
  if (mayRecreate && user !== rootUserAndRole) return recreateUser(auth, user, password, signal);
  const what = `${quoteIfNeeded(user)} was created without a password, and etcd can't add one later`;
  const hint =
    user === rootUserAndRole
      ? 'give the role root and a password to another user, and remove any "password: true" of root from the plan'
      : 'add the user to the plan with "key: existing", so that the same command can recreate it';
  throw new WizardError('unverified', what, { hint });
}
