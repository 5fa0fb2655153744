// Which of the observed certificates are revoked.

import { join } from 'node:path';
import { authorityFiles, isSignedBy, readCertificate, readRevocationList } from '#pki';
import { withDirLedger } from '../../dir/authority.ts';
import { pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type InventoryEntry, needsRenewal } from '../due.ts';
import { unobserved } from './unobserved.ts';

/**
 * The ledger stands in for a list that can't be read. If both fail, the inventory has an unknown entry for the ledger.
 */
export async function readRevokedSerials({ dir, now }: Workspace): Promise<ReadonlySet<string>> {
  const found = await readRevocationList(join(dir, pkiFolder, authorityFiles.crlPem))
    .then(({ revoked = [] }) => revoked)
    .catch(() => withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), states: ['revoked'] })]))
    .catch(unobserved);
  return new Set('reason' in found ? [] : found.map(({ serial }) => serial));
}

/** Marks the revoked certificates that servers present. Another CA may have used the same serial number. */
export async function markRevokedServers(
  entries: readonly InventoryEntry[],
  workspace: Workspace,
): Promise<readonly InventoryEntry[]> {
  const pemOf = ({ kind, certificate }: InventoryEntry) => (kind === 'served' ? certificate?.pem : undefined);
  if (!entries.some(pemOf)) return entries;
  const ca = await readCertificate(join(workspace.dir, pkiFolder, authorityFiles.certificate)).catch(unobserved);
  if ('reason' in ca) return entries;
  const revoked = await readRevokedSerials(workspace);
  return entries.map((entry) => {
    const pem = pemOf(entry);
    if (pem === undefined || !revoked.has(entry.certificate?.serial ?? '') || !isSignedBy({ pem }, ca)) return entry;
    return { ...entry, reason: 'revoked', standing: needsRenewal(entry) ? entry.standing : 'revoked' };
  });
}
