// Ends grants on etcd, which can't do that itself. It needs only root's certificate, because the store has the dates.

import {
  type ClusterErrorCode,
  type EndDate,
  type EtcdClient,
  endDateRole,
  hasCode,
  parseEndDateRole,
  withTimeout,
} from '#cluster';
import { hasPassed } from '../plan/until.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { readAccess } from './live.ts';
import { oweInStore } from './restarts/in-store.ts';
import { findLostReads } from './restarts/lost-reads.ts';

/** A date is kept for this long after it has passed, in case a command is still about to grant its role. */
const keptMs = 300_000;
const timeoutMs = 10_000;
const searchTimeoutMs = 60_000;

/** A full store takes roles, but no keys. A date for this role stands for an owed restart until it can be recorded. */
const unrecordedRole = '';

const goneCodes: readonly ClusterErrorCode[] = ['user-not-found', 'role-not-found', 'role-not-granted'];

/** Another host, or a command, may have made the same change. */
function unlessGone(error: unknown): false {
  if (goneCodes.some((code) => hasCode(error, code))) return false;
  throw error;
}

/** Returns the end dates that the store has. */
export const readEndDates = async ({ auth }: EtcdClient, signal: AbortSignal): Promise<readonly EndDate[]> =>
  (await auth.roleList({ signal, timeoutMs })).flatMap((name) => parseEndDateRole(name) ?? []);

/** Returns the passed dates whose role is still held, and the users who will be able to read less without it. */
async function findOverdue(client: EtcdClient, passed: readonly EndDate[], signal: AbortSignal) {
  // etcd refuses to revoke root's own role, and that error must not stop the other revocations.
  const names = [...new Set(passed.map(({ user }) => user))].filter((user) => user !== 'root');
  const before = await readAccess(client, signal, { users: names, roles: [] });
  const overdue = passed.filter(({ user, role }) => before.users.get(user)?.includes(role));
  const isKept = (user: string, role: string) => !overdue.some((date) => date.user === user && date.role === role);
  const users = new Map([...before.users].map(([user, roles]) => [user, roles.filter((role) => isKept(user, role))]));
  const losers = await findLostReads(client, { before, after: { ...before, users }, hasAllUsers: false }, signal);
  return { overdue, losers };
}

/**
 * Revokes the roles whose end date has passed, and records the restart that their watches need. DIR or the portal adds
 * the revocations to the history later.
 * @returns The grants that it has ended.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function endPassedGrants(client: EtcdClient, now: Date, signal: AbortSignal): Promise<readonly EndDate[]> {
  const { auth } = client;
  const options = { signal, timeoutMs };
  const passed = (await readEndDates(client, signal)).filter(({ endsAt }) => hasPassed(endsAt, now));
  if (passed.length === 0) return [];
  const { overdue, losers } = await withTimeout(searchTimeoutMs, signal, (late) => findOverdue(client, passed, late));
  const revoke = async (date: EndDate): Promise<boolean> => {
    // This fails if the grant was renewed since the dates were listed.
    await auth.roleGet(endDateRole(date), options);
    await auth.userRevokeRole(date.user, date.role, options);
    return true;
  };
  const lostAt = new Date(Math.min(now.getTime(), ...overdue.map(({ endsAt }) => endsAt)));
  const unrecorded = passed.filter(({ role }) => role === unrecordedRole);
  const users = [...new Set([...losers, ...unrecorded.map(({ user }) => user)])];
  const ended = await oweInStore(client, { users, lostAt, signal }, () =>
    mapConcurrent(overdue, async (date) => ((await revoke(date).catch(unlessGone)) ? [date] : [])),
  ).catch(async (error: unknown) => {
    if (hasCode(error, 'no-space'))
      await mapConcurrent(losers, (user) =>
        auth.roleAdd(endDateRole({ user, role: unrecordedRole, endsAt: lostAt.getTime() }), options),
      );
    throw error;
  });
  const obsolete = [...unrecorded, ...passed.filter(({ endsAt }) => endsAt + keptMs <= now.getTime())];
  await mapConcurrent(obsolete, (date) => auth.roleDelete(endDateRole(date), options).catch(unlessGone));
  return ended.flat();
}

export const describeEndedGrant = ({
  user,
  role,
}: {
  readonly user: string;
  readonly role?: string | undefined;
}): string => `revoked role ${role} from user ${user}: its end date has passed`;

/** Deletes the end dates of users who have been deleted. */
export async function deleteEndDates(
  { auth }: EtcdClient,
  users: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const options = { signal, timeoutMs };
  const names = (await auth.roleList(options)).filter((name) => users.includes(parseEndDateRole(name)?.user ?? ''));
  await mapConcurrent(names, (name) => auth.roleDelete(name, options).catch(unlessGone));
}
