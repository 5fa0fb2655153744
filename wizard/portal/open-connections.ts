// Finds from the portal what `quorate status` finds from DIR: who may still be served after losing access.

import { readAccess } from '../access/live.ts';
import { readUnfinishedWithdrawals } from '../access/records/dir-report.ts';
import { observeListedMembers, readStoredRestarts } from '../access/restarts/in-store.ts';
import { isPowerless, listOpenConnections, type OpenConnections } from '../access/restarts/open-connections.ts';
import { type Admission, settleEntry } from '../access/restarts/settle.ts';
import { connectedNames, type OwedRestart } from '../dir/owed-restarts.ts';
import type { PortalBase } from './base.ts';

const timeoutMs = 20_000;

export interface RemainingAccess {
  readonly open: readonly OpenConnections[];
  /** The users with a revoked certificate that some member has not been seen to reject. */
  readonly unconfirmed: readonly string[];
}

/** The portal can't test a revoked certificate. DIR records a member's process only once that member has rejected it. */
const recordedAdmission = ({ members }: OwedRestart, member: string): Admission =>
  members?.[member]?.counters === undefined ? 'unknown' : 'rejects';

/**
 * Compares the owed restarts with the members, and changes nothing.
 * @throws {@link ClusterError}
 */
export async function observeRemainingAccess(portal: PortalBase): Promise<RemainingAccess> {
  const { store, tls } = await portal.connection();
  const { client } = store;
  const signal = AbortSignal.timeout(timeoutMs);
  const { owed, unconfirmed } = await readUnfinishedWithdrawals(store);
  const entries = [...owed, ...(await readStoredRestarts(client, signal)).map(({ entry }) => entry)];
  if (entries.length === 0) return { open: [], unconfirmed };

  // A member without a name has never started.
  const members = (await observeListedMembers({ client, tls, signal })).filter(({ member }) => member !== '');
  const left = entries.flatMap(
    (entry) => settleEntry(entry, { members, isComplete: true }, (member) => recordedAdmission(entry, member)) ?? [],
  );
  const names = [...connectedNames(left)];
  const { users: held } = await readAccess(client, signal, { users: names, roles: [] });
  const removed = new Set((await portal.register.revocations()).users.map(({ name }) => name));
  const powerless = new Set(names.filter((name) => isPowerless(name, held, removed)));
  const all = members.map(({ member }) => member);
  return { open: listOpenConnections(left, all, powerless, recordedAdmission), unconfirmed };
}
