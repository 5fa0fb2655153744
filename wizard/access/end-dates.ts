// Ends grants on etcd, which can't do that itself. It needs only root's certificate, because the store has the dates.

import { type ClusterErrorCode, type EndDate, type EtcdClient, hasCode, parseEndDateRole } from '#cluster';
import { mapConcurrent } from '../util/concurrent.js';

/** A date is kept for this long after it has passed, in case a command is still about to grant its role. */
const keptMs = 300_000;
const timeoutMs = 10_000;

const goneCodes: readonly ClusterErrorCode[] = ['user-not-found', 'role-not-found', 'role-not-granted'];

/** Another host, or a command, may have made the same change. */
function unlessGone(error: unknown): false {
  if (goneCodes.some((code) => hasCode(error, code))) return false;
  throw error;
}

/**
 * Revokes the roles whose end date has passed. DIR or the portal adds that to the history later.
 * @returns The grants that it has ended.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function endPassedGrants(
  { auth }: EtcdClient,
  now: Date,
  signal: AbortSignal,
): Promise<readonly EndDate[]> {
  const options = { signal, timeoutMs };
  const revoke = async (name: string, { user, role }: EndDate): Promise<boolean> => {
    // etcd refuses to revoke root's own role, and that error must not stop the other revocations.
    if (user === 'root' || !(await auth.userGet(user, options)).includes(role)) return false;
    // This fails if the grant was renewed since the dates were listed.
    await auth.roleGet(name, options);
    await auth.userRevokeRole(user, role, options);
    return true;
  };
  const passed = (await auth.roleList(options)).flatMap((name) => {
    const date = parseEndDateRole(name);
    return date !== undefined && date.endsAt <= now.getTime() ? { name, date } : [];
  });
  const ended = await mapConcurrent(passed, async ({ name, date }) => {
    const wasHeld = await revoke(name, date).catch(unlessGone);
    if (date.endsAt + keptMs <= now.getTime()) await auth.roleDelete(name, options).catch(unlessGone);
    return wasHeld ? [date] : [];
  });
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
