// The CA of an adopted cluster is the CA that its members trust for client certificates. A different CA may have signed
// the members' own certificates.

import { KeyObject } from 'node:crypto';
import { type Certificate, isSignedBy, parseCertificates } from '#pki';
import { isAdmitted } from '../../access/probes/admission.ts';
import { membersWithoutClientCertificates, probeMembers } from '../../access/probes/members.ts';
import { confirmRevocations, expectRejection } from '../../access/probes/revocations.ts';
import { confirmed, isRefuted, membersOf, refuted } from '../../access/probes/verification.ts';
import type { SuppliedCa } from '../../certificates/ca.ts';
import { requireAdoptedCa } from '../../dir/adopted-ca.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { withLock } from '../../dir/lock.ts';
import { readAdminTls } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteValue } from '../../util/format.ts';
import { issueTemporaryClient } from './temporary-client.ts';

export const clientCaHint = (): string =>
  `import the CA in the members' --trusted-ca-file (kubeadm: pki/etcd/ca.crt; k3s: tls/etcd/server-ca.crt): ${command('cert ca-import CA-CERTIFICATE CA-KEY')}`;

/** Returns the members that reject a client certificate from this CA, or undefined if no member could be tested. */
async function findRejectingMembers(workspace: Workspace, ca: SuppliedCa, now: Date) {
  if (!(ca.key instanceof KeyObject) || (await membersWithoutClientCertificates(workspace)).length > 0)
    return undefined;
  const tls = { ...(await readAdminTls(workspace.dir)), ...(await issueTemporaryClient(ca, now)) };
  const results = await probeMembers(workspace, [
    {
      statement: { claim: 'root-signs-in', subject: ca.certificates[0].commonName },
      run: async (at) => ((await isAdmitted(at, tls)) ? confirmed : refuted('rejected', '')),
    },
  ]);
  return results.every(({ outcome }) => outcome === 'unverified') ? undefined : membersOf(results.filter(isRefuted));
}

async function hasSignedAdminCertificate(dir: string, ca: Certificate): Promise<boolean> {
  const { cert } = await readAdminTls(dir).catch(() => ({ cert: undefined }));
  return cert !== undefined && isSignedBy(parseCertificates(Buffer.from(cert), dir)[0], ca);
}

/**
 * Checks that an adopted cluster accepts client certificates from `ca`. Call it before importing that CA. If the
 * members can't be tested, the CA is compared with the files that the cluster was adopted with. It throws
 * `authority-differs` if it is not the CA of the cluster's clients.
 */
export async function requireClientCa(workspace: Workspace, ca: SuppliedCa, now: Date): Promise<void> {
  const [certificate] = ca.certificates;
  const rejecting = await findRejectingMembers(workspace, ca, now);
  if (rejecting === undefined) {
    if (!(await hasSignedAdminCertificate(workspace.dir, certificate)))
      await requireAdoptedCa(workspace.dirState, ca.certificates);
    return;
  }
  if (rejecting.length === 0) return;
  const what = `${quoteValue(certificate.commonName)} is not the CA of the adopted cluster's clients: its certificates are rejected at ${rejecting.join(', ')}; nothing was imported`;
  throw new WizardError('authority-differs', what, { hint: clientCaHint() });
}

/**
 * Tests whether the members reject the revoked certificates that were imported with the CA. The members may not read
 * that revocation list, which `status` then reports.
 */
export async function tryImportedRevocations(workspace: Workspace): Promise<void> {
  const { dir, signal, now } = workspace;
  await withLock(dir, { signal }, async () => {
    const revoked = await withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), states: ['revoked'] })]);
    await expectRejection(workspace, revoked);
    await confirmRevocations(workspace, () => true);
  });
}
