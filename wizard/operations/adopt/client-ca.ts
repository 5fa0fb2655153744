// The CA of an adopted cluster is the one whose certificates its members accept from clients. It may not be the one
// that has signed the members' own.

import { KeyObject } from 'node:crypto';
import { type Certificate, isSignedBy, parseCertificates } from '#pki';
import type { SuppliedCa } from '../../certificates/ca.js';
import { readAdminTls } from '../../client/client.js';
import { requireAdoptedCa } from '../../dir/adopted-ca.js';
import { withDirLedger } from '../../dir/authority.js';
import { withLock } from '../../dir/lock.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { isAdmitted } from '../../probes/admission.js';
import { membersWithoutClientCertificates, type ProbeTarget, probeMembers } from '../../probes/members.js';
import { confirmRevocations, expectRejection } from '../../probes/revocations.js';
import { confirmed, isRefuted, membersOf, refuted } from '../../probes/verification.js';
import { quoteValue } from '../../util/format.js';
import type { Workspace } from '../../workspace.js';
import { issueTemporaryClient } from './temporary-client.js';

export const clientCaHint = (): string =>
  `import the CA in the members' --trusted-ca-file (kubeadm: pki/etcd/ca.crt; k3s: tls/etcd/server-ca.crt): ${command('cert ca-import CA-CERTIFICATE CA-KEY')}`;

/** @returns the members that reject a client of this CA; undefined if none could be tried */
async function findRejectingMembers(target: ProbeTarget, ca: SuppliedCa, now: Date) {
  if (!(ca.key instanceof KeyObject) || (await membersWithoutClientCertificates(target)).length > 0) return undefined;
  const tls = { ...(await readAdminTls(target.dir)), ...(await issueTemporaryClient(ca, now)) };
  const results = await probeMembers(target, [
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
 * Call it before a CA is imported for an adopted cluster. If the members can't be tried, it is compared with the files
 * of the adoption.
 * @throws WizardError `authority-differs`
 */
export async function requireClientCa(target: ProbeTarget, ca: SuppliedCa, now: Date): Promise<void> {
  const [certificate] = ca.certificates;
  const rejecting = await findRejectingMembers(target, ca, now);
  if (rejecting === undefined) {
    if (!(await hasSignedAdminCertificate(target.dir, certificate)))
      await requireAdoptedCa(target.dir, ca.certificates);
    return;
  }
  if (rejecting.length === 0) return;
  const what = `${quoteValue(certificate.commonName)} is not the CA of the adopted cluster's clients: its certificates are rejected at ${rejecting.join(', ')}; nothing was imported`;
  throw new WizardError('authority-differs', what, { hint: clientCaHint() });
}

/** A list that was imported with the CA may be one that the members do not read. `status` then reports that. */
export async function tryImportedRevocations(workspace: Workspace): Promise<void> {
  const { plan, dir, signal, now } = workspace;
  await withLock(dir, { signal }, async () => {
    const revoked = await withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), states: ['revoked'] })]);
    await expectRejection(workspace, plan, revoked);
    await confirmRevocations(workspace, () => true);
  });
}
