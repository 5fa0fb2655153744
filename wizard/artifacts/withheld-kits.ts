// While auth is disabled, etcd lets every certificate of the CA do everything. A user with limited roles therefore gets
// no certificate until auth is enabled: their kit has only its folder, and their password. A kit that exists stays.

import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { pathExists } from '#pki';
import { hasAdminFiles } from '../dir/admin-files.ts';
import { expectsAuth, startsWithAuth } from '../dir/auth-state.ts';
import type { DirState } from '../dir/dir-state.ts';
import { kitFiles, kitFolder } from '../dir/layout.ts';
import { isUnavailable, withRootClient } from '../members/client/client.ts';
import { responseTimeoutMs } from '../members/client/health.ts';
import { readStage } from '../members/runtime/stage.ts';
import type { Workspace } from '../members/workspace.ts';
import { certificateLimit } from '../plan/enforcer.ts';
import { kitUsersOf, type Plan, rootUserAndRole, type User } from '../plan/plan.ts';
import { grantExpiry } from '../plan/until.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { NextStep } from '../util/errors/hints.ts';
import { formatNames } from '../util/format.ts';
import type { Artifact } from './kinds.ts';

/** Whether the user would have more access without auth. The role root limits only by an end date that the store keeps. */
export const isLimited = (plan: Plan, user: User): boolean =>
  !user.roles.includes(rootUserAndRole) ||
  (grantExpiry(user, rootUserAndRole) !== undefined && certificateLimit(plan, user) === undefined);

/** The names of the users with limited roles whose kits have no certificate. */
export async function findUnissuedKits(plan: Plan, dir: string, among?: readonly string[]): Promise<readonly string[]> {
  const users = kitUsersOf(plan).filter((user) => isLimited(plan, user) && (among?.includes(user.name) ?? true));
  const names = await mapConcurrent(users, async ({ name }) =>
    (await pathExists(join(dir, kitFiles(name).certificate))) ? [] : name,
  );
  return names.flat();
}

/**
 * The names of the users whose kits wait for auth.
 * @param authIsOn - What the store has just reported. Without it, DIR's record decides.
 */
export async function findWithheldKits(plan: Plan, dirState: DirState, authIsOn?: boolean): Promise<readonly string[]> {
  return (authIsOn ?? (await expectsAuth(plan, dirState))) ? [] : findUnissuedKits(plan, dirState.dir);
}

/** Returns a plan in which these users have no kits, for listing the files that DIR should have. */
export async function withoutWithheldKits(plan: Plan, dirState: DirState): Promise<Plan> {
  const withheld = new Set(await findWithheldKits(plan, dirState));
  if (withheld.size === 0) return plan;
  const users = plan.access.users.map((user) =>
    withheld.has(user.name) ? { ...user, key: 'existing' as const } : user,
  );
  return { ...plan, access: { ...plan.access, users } };
}

export function omitWithheldKits(artifacts: readonly Artifact[], names: readonly string[]): readonly Artifact[] {
  const folders = new Set(names.map(kitFolder));
  const isWithheld = ({ kind, path }: Artifact): boolean =>
    kind !== 'password' && kind !== 'surplus' && folders.has(path.slice(0, path.lastIndexOf('/')));
  return artifacts.filter((artifact) => !isWithheld(artifact));
}

/** Asks the store whether auth is enabled. Undefined if it does not respond, or has never been started. */
export async function askWhetherAuthIsOn({
  plan,
  dir,
  dirState,
  signal,
  runtime,
}: Workspace): Promise<boolean | undefined> {
  const hasStarted = (await readStage({ dirState, runtime })) === 'started';
  if (!(await hasAdminFiles(dir)) || (!hasStarted && (await startsWithAuth(plan, dirState)))) return undefined;
  try {
    const options = { signal, timeoutMs: responseTimeoutMs };
    return (await withRootClient(plan, dirState, ({ auth }) => auth.status(options))).enabled;
  } catch (error) {
    // A store that rejects root's files is another cluster, or one that a later step has to repair.
    if (signal.aborted || !(isUnavailable(error) || error instanceof ClusterError || error instanceof WizardError))
      throw error;
    return undefined;
  }
}

export const enableAuthStep: NextStep = { text: 'to enable auth, once the members run', command: ['bootstrap'] };

/** Creates the error for a command whose job is to hand out a certificate for these names. */
export const authDisabledError = (names: readonly string[], deliberateWay?: string): WizardError =>
  new WizardError(
    'answer-refused',
    `auth is not enabled yet, so a certificate would give ${formatNames(names)} all permissions`,
    {
      hint: [
        enableAuthStep,
        ...(deliberateWay === undefined
          ? []
          : [{ text: `for a client that has to switch before that, ${deliberateWay}` }]),
      ],
    },
  );
