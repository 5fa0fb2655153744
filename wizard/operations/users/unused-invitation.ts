// Until an invited user has joined, a new invitation may replace their roles.

import type { PortalView } from '../../access/records/synchronize.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import type { Workspace } from '../../members/workspace.ts';
import { invitedUsersOf } from '../../plan/plan.ts';
import { validUserCertificates } from '../credentials/certificates.ts';

/**
 * Returns the users in `among` who were invited but have no credentials yet. The set is empty if the store does not
 * respond.
 */
export async function findUnjoinedUsers(
  { plan, dir, now }: Workspace,
  { store, history, renewable }: PortalView,
  among: readonly string[],
): Promise<ReadonlySet<string>> {
  if (store === undefined) return new Set();
  const states = new Map<string, 'invited' | 'joined'>();
  for (const { user, kind } of history) {
    if (kind === 'removed') states.delete(user);
    if (kind === 'invited' && !states.has(user)) states.set(user, 'invited');
    if (kind === 'device-added') states.set(user, 'joined');
  }
  for (const { name } of renewable) states.set(name, 'joined');
  const names = invitedUsersOf(plan)
    .filter(({ name, password }) => !password && states.get(name) === 'invited' && among.includes(name))
    .map(({ name }) => name);
  if (names.length === 0) return new Set();
  return withDirLedgers({ dir }, (ledgers) => {
    const hasCertificate = (name: string): boolean =>
      ledgers.some((ledger) => validUserCertificates(ledger, { name, plan }, now()).length > 0);
    return new Set(names.filter((name) => !hasCertificate(name)));
  });
}
