// Finds the users whose roles give them no access, because they have nothing to sign in with.

import { hasPortal, synchronizePortal } from '../../access/records/synchronize.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { mayBeUnrecorded } from '../../certificates/user-certificates.ts';
import { currentAdoptedUsers } from '../../dir/adoption.ts';
import { readUnconfirmedRevocations } from '../../dir/unconfirmed-revocations.ts';
import type { Workspace } from '../../members/workspace.ts';
import { usersOf } from '../../plan/plan.ts';
import { listCredentials } from './list.ts';
import { ownersOutsidePlan } from './name-owner.ts';

/**
 * Returns those of the named users who are known to have no credential. That is never known of a user whom Quorate has
 * not created, nor of any while the portal's records can't be read. An open invitation does not count as a credential.
 */
export async function findUsersWithoutCredential(
  workspace: Workspace,
  names: readonly string[],
): Promise<ReadonlySet<string>> {
  const { plan, dir, dirState, now } = workspace;
  if (await needsCaImport(plan, dirState)) return new Set();
  const view = await synchronizePortal(plan, dirState, now());
  if (view.store === undefined && (await hasPortal(plan, dir))) return new Set();
  const adopted = new Set(await currentAdoptedUsers(dirState));
  const planned = usersOf(plan).filter(({ name, key }) => !mayBeUnrecorded({ name, key: key ?? 'here' }, adopted));
  const known = new Set([...planned.map(({ name }) => name), ...ownersOutsidePlan(plan, view).keys()]);
  const candidates = known.intersection(new Set(names));
  const credentials = await listCredentials(workspace, [...candidates], view);
  const holders = [
    ...credentials.flatMap(({ kind, user }) => (kind === 'invitation' || kind === 'request' ? [] : user)),
    ...(await readUnconfirmedRevocations(dirState, now())).map(({ subject }) => subject),
  ];
  return candidates.difference(new Set(holders));
}
