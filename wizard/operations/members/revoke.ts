// Revokes the certificates of members that are removed or replaced.

import { join } from 'node:path';
import { type Ledger, type LedgerEntry, readCertificate, stateOf } from '#pki';
import { expectRejection } from '../../access/probes/revocations.ts';
import { hostAdminUri } from '../../artifacts/members.ts';
import { revokeInAllCas } from '../../certificates/revoking.ts';
import { readSparedSerials } from '../../dir/abandoned-hosts.ts';
import { portalFiles, portalFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isFilesOnly, rootUserAndRole } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { manualPath } from '../../version.ts';

function validCertificates(ledger: Ledger, name: string, now: Date): readonly LedgerEntry[] {
  const profiles = ['server', 'peer'];
  const own = [...ledger.select({ now, subject: name })].filter(({ profile }) => profiles.includes(profile));
  const ofHost = [...ledger.select({ now, subject: rootUserAndRole })].filter(({ names }) =>
    names.includes(hostAdminUri(name)),
  );
  return [...own, ...ofHost].filter((entry) => stateOf(entry, now) === 'issued');
}

/** Revokes the certificates of a member of a new cluster. The others start with the revocation list. */
export async function revokeUnusedCertificates(workspace: Workspace, name: string): Promise<readonly string[]> {
  const now = workspace.now();
  return (await revokeInAllCas({ ...workspace, now }, (ledger) => validCertificates(ledger, name, now))).result;
}

/**
 * Revokes the certificates of the named members, except the peer certificates of abandoned hosts. Without those, hosts
 * that return can't learn of their removal, and may form a second cluster.
 * @param abandoned - The members that are being abandoned now. Members abandoned earlier are recorded in DIR.
 */
export async function revokeMemberCertificates(
  workspace: Workspace,
  names: readonly string[],
  abandoned: readonly string[] = [],
): Promise<{ readonly revoked: readonly string[]; readonly spared: readonly LedgerEntry[] }> {
  const now = workspace.now();
  const sparedEarlier = await readSparedSerials(workspace.plan, workspace.dirState, now);
  const isSpared = ({ profile, subject, serial }: LedgerEntry): boolean =>
    (profile === 'peer' && abandoned.includes(subject)) || sparedEarlier.includes(serial);
  const spared: LedgerEntry[] = [];
  const chosen: LedgerEntry[] = [];
  const { result: revoked } = await revokeInAllCas({ ...workspace, now }, (ledger) => {
    const entries = names.flatMap((name) => validCertificates(ledger, name, now));
    spared.push(...entries.filter(isSpared));
    const own = entries.filter((entry) => !isSpared(entry));
    chosen.push(...own);
    return own;
  });
  const { plan, dir, runtime } = workspace;
  if (revoked.length > 0 && isFilesOnly(plan)) {
    // Record the revocations as unconfirmed, so that `status` and `plan` keep reporting them.
    await expectRejection(workspace, chosen);
    leaveStep(
      workspace.report,
      `the other members accept the old certificates of ${names.join(', ')} until they have the new revocation list: ${runtime.texts.deliver(dir)}`,
    );
  }
  if (spared.length > 0) {
    const owners = names.filter((name) => spared.some(({ subject }) => subject === name));
    const serials = spared.map(({ serial }) => serial);
    workspace.report.say(
      `the peer certificates on the abandoned hosts of ${owners.join(', ')} stay valid: ${serials.join(', ')}`,
    );
    workspace.report.say(`revoke them with ${command('cert revoke')} once those hosts are wiped`);
  }
  return { revoked, spared };
}

/**
 * Warns if an abandoned host has the key of the portal's CA. The portal keeps that CA when it moves, because a new CA
 * would lock out every invited user.
 */
export async function warnOfLostPortalKey(
  { plan, dir, report }: Workspace,
  abandoned: readonly string[],
): Promise<void> {
  const member = plan.portal?.member;
  if (member === undefined || !abandoned.includes(member)) return;
  const ca = await readCertificate(join(dir, portalFolder(member), portalFiles.authority)).catch(() => undefined);
  if (ca === undefined) return;
  report.warn(
    `the old host of ${member} has the key of the portal's CA, which can sign in as any user. If you can't wipe it, revoke ${ca.serial} as in ${manualPath('reference/security')}`,
  );
}
