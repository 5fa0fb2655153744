import type { ClusterError, ClusterErrorCode } from '#cluster';
import { command, completeStoreHint } from './hints.ts';

// Hints for store errors, whose messages come from etcd and have none.

const hints = (): Partial<Record<ClusterErrorCode, string>> => ({
  'user-empty': `auth is enabled: sign in with --cert and --key, or with --user. For an adopted etcd without --client-cert-auth, export QUORATE_PASSWORD and run ${command('adopt --user root')}`,
  'auth-failed': `wrong user name or password; the password is read from QUORATE_PASSWORD. If the one of an adopted etcd has changed: ${command('adopt --user root')}`,
  'permission-denied': 'sign in as a user with the role root: with --endpoints, give its --cert and --key, or --user',
  'invalid-auth-token': 'the login has expired: run the command again',
  unhealthy: `members refuse changes for 5 s after they connect: run the command again, or ${command('doctor')} if it still fails`,
  'no-space': `${command('recover')} frees space and clears the alarm, which stays raised after the quota was increased`,
  'too-many-learners': `another new member is still a learner: ${command('member list')} shows it; start it, or remove it with etcdctl member remove ID`,
});

interface CodedError {
  readonly name?: string;
  readonly code: string;
  readonly hint?: unknown;
}

export function storeErrorHint({ name, code, hint }: CodedError): string | undefined {
  if (typeof hint !== 'string') return hints()[code as ClusterErrorCode];
  return name === 'ClusterError' ? completeStoreHint(hint) : hint;
}

/** The hint for a command that has lost the store, and continues if it is run again. */
export const resumeAfterFailureHint = (isRunning: boolean, start: string): string =>
  `${isRunning ? `find the cause with ${command('doctor')}` : start}, then run the same command again to continue${isRunning ? '' : `; ${command('status')} says how`}`;

// By name, because importing the class would load the client.
export const isStoreError = (error: unknown): error is ClusterError =>
  error instanceof Error && error.name === 'ClusterError';

/** Gives a store error its hint while the caller is known, since it may be reported later. */
export const addStoreHint = (error: unknown): unknown =>
  isStoreError(error) ? Object.assign(error, { hint: storeErrorHint(error) }) : error;

/** Whether the store responded, but rejected the user. etcd 3.5 reports `user-not-found` for an unknown common name. */
export const isAuthError = ({ code }: { readonly code: string }): boolean =>
  ['user-empty', 'user-not-found', 'auth-failed', 'permission-denied', 'invalid-auth-token'].includes(code);
