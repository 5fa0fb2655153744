// Changes users, roles and permissions in the store to match the caller's target state.

import { ClusterError, type ClusterErrorCode, type EtcdClient, hasServerResponded } from '#cluster';
import { toStoredPermission } from '../members/client/permissions.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { resumeHint, WizardError } from '../util/errors/errors.ts';
import { resumeAfterFailureHint } from '../util/errors/store-hints.ts';
import { beginWork } from '../util/errors/work.ts';
import type { AccessPhase, AccessStep } from './steps.ts';
import { flattenPhases, planUserSteps } from './steps.ts';

type Auth = EtcdClient['auth'];

/** For each kind of step, the error code that means it was already done, by another client or an interrupted run. */
const alreadyDoneCodes: Readonly<Record<AccessStep['does'], ClusterErrorCode | undefined>> = {
  'add-role': 'role-already-exists',
  'delete-role': 'role-not-found',
  grant: undefined,
  revoke: 'permission-not-granted',
  'add-user': 'user-already-exists',
  'delete-user': 'user-not-found',
  'give-role': undefined,
  'take-role': 'role-not-granted',
};

interface TakeStepsOptions {
  readonly auth: Auth;
  readonly phases: readonly AccessPhase[];
  /** The password of a new user; undefined if they sign in with a certificate only. */
  passwordOf(user: string): Promise<string | undefined>;
  /** Called after each step, with the number of steps taken and their total. */
  readonly progress: (taken: number, whole: number) => void;
  readonly signal: AbortSignal;
}

type StepOptions = Pick<TakeStepsOptions, 'auth' | 'passwordOf' | 'signal'>;

/**
 * The timeout for one step. Concurrent steps share one disk sync, and an etcd with thousands of permissions needs tens
 * of milliseconds for each step.
 */
const timeoutMs = 10_000;

/**
 * Runs the phases in order, which guarantees that no user has excess permissions in between. Steps that were taken
 * before an interruption stay in effect, and repeating the call continues after them.
 * @throws {@link WizardError} `cancelled` if it is interrupted, or `not-running` if the connection is lost.
 * @throws {@link ClusterError} if the store rejects a step.
 */
export async function takeSteps(options: TakeStepsOptions): Promise<void> {
  const { phases, progress, signal } = options;
  const whole = flattenPhases(phases).length;
  let taken = 0;
  const follow = async (chain: readonly AccessStep[]): Promise<void> => {
    for (const step of chain) {
      signal.throwIfAborted();
      await takeOnce(options, step);
      taken += 1;
      progress(taken, whole);
    }
  };
  try {
    for (const phase of phases) await mapConcurrent(phase, follow);
  } catch (error) {
    throw interruptedRunError(error, `stopped after ${taken} of ${whole} steps`, signal);
  }
}

/**
 * Deletes a user, which invalidates their tokens. Succeeds if the user is already gone.
 * @throws {@link ClusterError} if the request fails.
 */
export const deleteUser = (auth: Auth, user: string, signal: AbortSignal): Promise<void> =>
  takeOnce({ auth, signal, passwordOf: async () => undefined }, { does: 'delete-user', user });

/**
 * Deletes a user, and adds them again with this password and the same roles.
 * @throws {@link ClusterError} if a request fails.
 */
export async function recreateUser(auth: Auth, user: string, password: string, signal: AbortSignal): Promise<void> {
  const roles = await auth.userGet(user, { signal, timeoutMs });
  for (const step of [{ does: 'delete-user', user } as const, ...planUserSteps(user, undefined, roles)])
    await takeOnce({ auth, signal, passwordOf: async () => password }, step);
}

const connectionLostCodes: readonly ClusterErrorCode[] = [
  'connection-failed',
  'no-leader',
  'leader-changed',
  'stopped',
  'timeout',
  'timeout-leader-failure',
  'timeout-connection-lost',
];

/**
 * Converts an interruption or a lost connection to an error that says how far the run got. Other errors are returned
 * unchanged.
 * @param when - The progress for the message, such as `stopped after 3 of 9 steps`.
 */
export function interruptedRunError(error: unknown, when: string, signal: AbortSignal): unknown {
  if (signal.aborted) return new WizardError('cancelled', when, { hint: resumeHint });
  if (!(error instanceof ClusterError) || !connectionLostCodes.includes(error.code)) return error;
  // A member that reports a timeout or the lack of a leader is waiting for the others to start.
  const isRejected = error.code === 'connection-failed' && hasServerResponded(error);
  const hint = resumeAfterFailureHint(isRejected, 'start the members');
  return new WizardError('not-running', `${when}: ${error.message}`, { hint, cause: error });
}

async function takeOnce(options: StepOptions, step: AccessStep): Promise<void> {
  try {
    await take(options, step);
  } catch (error) {
    if (!(error instanceof ClusterError) || error.code !== alreadyDoneCodes[step.does]) throw error;
  }
}

async function take({ auth, passwordOf, signal }: StepOptions, step: AccessStep): Promise<void> {
  const options = { signal, timeoutMs };
  beginWork();
  switch (step.does) {
    case 'add-role':
      return auth.roleAdd(step.role, options);
    case 'delete-role':
      return auth.roleDelete(step.role, options);
    case 'grant':
      return auth.roleGrantPermission(step.role, toStoredPermission(step.permission), options);
    case 'revoke':
      return auth.roleRevokePermission(step.role, toStoredPermission(step.permission), options);
    case 'add-user':
      return auth.userAdd(step.user, await passwordOf(step.user), options);
    case 'delete-user':
      return auth.userDelete(step.user, options);
    case 'give-role':
      return auth.userGrantRole(step.user, step.role, options);
    case 'take-role':
      return auth.userRevokeRole(step.user, step.role, options);
  }
}
