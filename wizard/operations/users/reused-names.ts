// Keeps former users from gaining the access of new users with the same names.

import { requireCa } from '../../artifacts/missing-ca.js';
import { requireRevocationRecords } from '../../dir/compromised-keys.js';
import { usersOf } from '../../plan/plan.js';
import { refuseReadmission } from '../../probes/readmission.js';
import { confirmRevocations, expectRejection } from '../../probes/revocations.js';
import type { Workspace } from '../../workspace.js';
import { revokedCertificatesOf } from '../credentials/certificates.js';
import { printRevokedUsers } from '../credentials/reconcile-report.js';
import { revokeFormerHolders } from '../credentials/revoke.js';
import { deliverRevocations } from '../deliver-certificates.js';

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
