// Keeps former users from gaining the access of new users with the same names.

import { refuseReadmission } from '../../access/probes/readmission.ts';
import { confirmRevocations, expectRejection } from '../../access/probes/revocations.ts';
import { resultingAccess } from '../../access/resulting.ts';
import { requireCa } from '../../artifacts/missing-ca.ts';
import { requireRevocationRecords } from '../../dir/compromised-keys.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Plan, type User, usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { formatNames } from '../../util/format.ts';
import { revokedCertificatesOf } from '../credentials/certificates.ts';
import { printRevokedUsers } from '../credentials/reconcile-report.ts';
import { revokeFormerHolders } from '../credentials/revoke.ts';
import { deliverRevocations } from '../deliver-certificates.ts';
import type { AccessDecision } from './decision.ts';

export function usersWithFirstKit(before: Plan, users: readonly User[]): readonly User[] {
  const withKit = new Set(usersOf(before).flatMap(({ name, key }) => (key === 'existing' ? [] : name)));
  return users.filter(({ name, key }) => key !== 'existing' && !withKit.has(name));
}

/** @param naming - How to give the user these roles on purpose. */
export const inheritedRolesError = (name: string, roles: readonly string[], naming: string): WizardError =>
  new WizardError('answer-refused', `the store already has a user ${name}, with the roles ${formatNames(roles)}`, {
    hint: [
      { text: `choose another name, or ${naming}` },
      { text: 'to take them away first', command: ['user', 'revoke', name, ...roles] },
    ],
  });

/** A first kit would also open the roles that the store's user of that name got with etcdctl, unless they are named. */
export function refuseInheritedRoles({ state, users }: AccessDecision): void {
  const decided = [...users.values()].filter((user) => user !== undefined);
  for (const { name, roles } of usersWithFirstKit(state.plan, decided)) {
    if (!state.facts.store.users.has(name)) continue;
    const others = resultingAccess(state.facts, name).roles.flatMap(({ role, source }) =>
      source === 'store' && !roles.includes(role) ? role : [],
    );
    if (others.length > 0) throw inheritedRolesError(name, others, 'name these roles too with --role');
  }
}

/** Tests that the members reject the revoked certificates with these names. */
async function requireUnusedNames(workspace: Workspace, names: readonly string[], now: Date): Promise<void> {
  const revoked = names.length === 0 ? [] : await revokedCertificatesOf(workspace, names, now);
  if (revoked.length > 0) {
    await expectRejection(workspace, revoked);
    await deliverRevocations(workspace);
    await confirmRevocations(workspace, ({ subject }) => names.includes(subject));
  }
  await refuseReadmission(workspace, names);
}

/**
 * Revokes the credentials that former users have for these names. Call it before the new users are added to the plan.
 * @param issuedBy - With `portal`, certificates from `quorate cert issue` do not count, as in `revokeFormerHolders`.
 */
export async function revokeAccessOfReusedNames(
  workspace: Workspace,
  names: readonly string[],
  issuedBy: 'portal' | 'any',
): Promise<void> {
  const { plan, dir } = workspace;
  const now = workspace.now();
  await requireCa(workspace);
  await requireRevocationRecords(dir);
  for (const revoked of await revokeFormerHolders(workspace, names, issuedBy, now))
    await printRevokedUsers(workspace, revoked, 'earlier users with the same name');
  const known = new Set(usersOf(plan).map(({ name }) => name));
  const added = names.filter((name) => !known.has(name));
  await requireUnusedNames(workspace, added, now);
}
