import { join } from 'node:path';
import { earlyRenewalTime, PkiError, readCertificate } from '#pki';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { handlerOf } from '../../artifacts/kinds.ts';
import { portalArtifacts } from '../../artifacts/portal.ts';
import { readPkiState } from '../../artifacts/reference.ts';
import { ArtifactRunContext } from '../../artifacts/run-context.ts';
import { withResource } from '../../util/resources.ts';
import { revokeCertificatesOfRemovedUsers } from '../credentials/revoke.ts';
import type { UpkeepJob } from './task.ts';

/**
 * Renews the portal's CA, which the portal reloads automatically, and records its issued certificates in the ledger.
 */
export async function renewPortalCa({ workspace, did }: UpkeepJob, caExpiry: Date): Promise<void> {
  const { plan, dir, dirState, now, passphrases } = workspace;
  const view = await synchronizePortal(plan, dirState, now());
  const { result } = await revokeCertificatesOfRemovedUsers(workspace, view, now());
  if (result.length > 0)
    did(`revoked certificates that the portal had issued to removed users or devices: ${result.join(', ')}`);
  const authority = portalArtifacts(plan).find(({ kind }) => kind === 'client-authority');
  if (authority === undefined) return;
  const { observe, take, title } = handlerOf(authority);
  const change = (await observe(dir))(await readPkiState(dir, now()));
  if (change !== undefined && change.action !== 'renew') return;
  const present = await readCertificate(join(dir, authority.path));
  if (now() < earlyRenewalTime(present) || present.notAfter >= caExpiry) return;
  return withResource(new ArtifactRunContext({ dir, dirState, now, passphrases }), async (run) => {
    try {
      await take(run, 'renew');
      did(`renewed ${title}`);
    } catch (error) {
      // A missing passphrase is no failure yet, because the CA can be renewed manually once it is due.
      if (change !== undefined || !(error instanceof PkiError && error.code === 'passphrase-needed')) throw error;
    }
  });
}
