// Until an invited user has joined, a new invitation may replace their roles.

import type { AccessFacts } from '../../access/desired/facts.js';
import { reportAccess } from '../../access/desired/report.js';
import type { PortalView } from '../../access/records/synchronize.js';
import { resultingAccess } from '../../access/resulting.js';
import { withDirLedgers } from '../../dir/authority.js';
import type { Session } from '../../dir/session.js';
import { invitedUsersOf, type Plan } from '../../plan/plan.js';
import { reopenWorkspace, type Workspace } from '../../workspace.js';
import { validUserCertificates } from '../credentials/certificates.js';
import { ownRolesOf } from './own-role.js';
import { deleteUnusedRole } from './roles.js';
import { changeUserRole } from './user-roles.js';

/** Those of these users who were invited, and have no credentials yet. None if the store does not respond. */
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

/** What an earlier invitation gave, and the new one does not. */
export interface ReplacedAccess {
  readonly user: string;
  readonly revoked: readonly string[];
  readonly deleted: readonly string[];
  /** The history still has it if an interrupted command has revoked all roles. */
  readonly lastEndDate: string | undefined;
}

/** @param kept the existing roles that the new invitation names */
export function findReplacedAccess(
  plan: Plan,
  facts: AccessFacts,
  user: string,
  kept: readonly string[],
): ReplacedAccess {
  const planned = plan.access.users.find(({ name }) => name === user)?.roles ?? [];
  const grants = reportAccess(facts, true, [user])[0]?.grants ?? [];
  const held = grants.flatMap(({ role, source }) => (source === 'plan' ? role : []));
  const own = ownRolesOf(plan, facts, user).map(({ name }) => name);
  const isReplaced = (role: string): boolean => !kept.includes(role);
  const { proposedUntil, endedAt } = resultingAccess(facts, user);
  return {
    user,
    lastEndDate: proposedUntil ?? endedAt,
    revoked: [...new Set([...planned, ...held])].filter(isReplaced),
    deleted: own.filter(isReplaced),
  };
}

/** Needs DIR's lock. @throws WizardError `not-running` · ClusterError */
export async function endReplacedAccess(session: Session, { user, revoked, deleted }: ReplacedAccess): Promise<void> {
  for (const role of revoked) await changeUserRole(await reopenWorkspace(session), { user, role, kind: 'revoked' });
  for (const role of deleted) await deleteUnusedRole(session, role);
}
