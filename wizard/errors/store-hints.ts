import type { ClusterErrorCode } from '#cluster';
import { command } from './hints.js';

// Hints for store errors, whose messages come from etcd and have none.

const hints = (): Partial<Record<ClusterErrorCode, string>> => ({
  'user-empty': 'auth is enabled: sign in with --cert and --key, or with --user',
  'auth-failed': 'wrong user name or password; the password is read from QUORATE_PASSWORD',
  'permission-denied': 'sign in as a user with the role root',
  'invalid-auth-token': 'the login has expired: run the command again',
  unhealthy: `members refuse changes for 5 s after they connect: run the command again, or ${command('doctor')} if it still fails`,
  'no-space': `${command('recover')} frees space and clears the alarm, which stays raised after the quota was increased`,
  'too-many-learners': `another new member is still a learner: ${command('member list')} shows it; start it, or remove it with etcdctl member remove ID`,
});

export const storeErrorHint = ({
  code,
  hint,
}: {
  readonly code: string;
  readonly hint?: unknown;
}): string | undefined => (typeof hint === 'string' ? hint : hints()[code as ClusterErrorCode]);

/** Whether the store responded, but rejected the user. */
export const isAuthError = ({ code }: { readonly code: string }): boolean =>
  ['user-empty', 'auth-failed', 'permission-denied', 'invalid-auth-token'].includes(code);
