// A cluster's identity: a random ID in the name of an empty role, which every snapshot therefore has. Unlike a key, a
// role can be changed only by root, and outlasts the deletion of all keys. Names, addresses and CAs do not identify a
// cluster, because clusters may share them.
//
//     quorate-cluster/5f0c1e9a7b3d2c48

import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { ClusterError, type EtcdClient } from '#cluster';
import type { DirState } from '../dir/dir-state.ts';
import type { Session } from '../dir/session.ts';
import { StateSection } from '../dir/state.ts';
import { identityPrefix } from '../plan/rules.ts';

export const isIdentityRole = (name: string): boolean => name.startsWith(identityPrefix);

const section = new StateSection('identityRole', z.string().refine(isIdentityRole));

/** The role that identifies DIR's cluster. Undefined until `ensureIdentity` has reached the store. */
export const readIdentityRole = (dirState: DirState): Promise<string | undefined> => section.read(dirState);

/**
 * Gives the store DIR's identity. A DIR without one takes the store's, which another administrator may have created.
 * Any other identity came with a snapshot that was restored by hand, and is deleted.
 *
 * A store that rejects the change, for example during an alarm, gets it from the next command.
 */
export async function ensureIdentity(
  { auth }: EtcdClient,
  { dirState, signal, report }: Pick<Session, 'dirState' | 'signal' | 'report'>,
): Promise<void> {
  try {
    const stored = (await auth.roleList({ signal })).filter(isIdentityRole);
    const own = (await readIdentityRole(dirState)) ?? stored[0] ?? identityPrefix + randomBytes(8).toString('hex');
    if (!stored.includes(own)) await auth.roleAdd(own, { signal });
    await section.write(dirState, own);
    for (const role of stored) if (role !== own) await auth.roleDelete(role, { signal });
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    report.detail(`the cluster's identity was not stored: ${error.message}`);
  }
}
