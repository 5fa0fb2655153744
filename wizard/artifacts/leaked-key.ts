import { join } from 'node:path';
import { haveSameKey, type Ledger, readCertificate, renewRevocationList } from '#pki';
import { withDirAuthority, withDirLedgers } from '../workspace/authority.js';
import { listCaFolders } from '../workspace/rotation-stage.js';
import type { ArtifactRunContext } from './run-context.js';

/**
 * Revokes every certificate for the key of a server certificate, in the lists of all CAs. Safe to repeat.
 * @param path of the certificate, relative to DIR
 * @returns false if the certificate can't be read
 */
export async function revokeServerKey(run: ArtifactRunContext, path: string): Promise<boolean> {
  const [dir, now] = [run.dir, run.now()];
  const server = await readCertificate(join(dir, path)).catch(() => undefined);
  if (server === undefined) return false;
  // Renewals and changes of the host name keep the key.
  const serialsIn = (ledger: Ledger): string[] =>
    [...ledger.select({ now, profiles: ['server'], states: ['issued', 'revoked'] })].flatMap(({ serial }) => {
      const pem = ledger.certificateOf(serial);
      return serial === server.serial || (pem !== undefined && haveSameKey({ pem }, server)) ? [serial] : [];
    });
  const { serials, after } = await withDirLedgers(run, (ledgers) => ({
    serials: ledgers.flatMap(serialsIn),
    after: Math.max(...ledgers.map((ledger) => ledger.listState().number)),
  }));
  for (const folder of await listCaFolders(dir))
    await withDirAuthority(run, folder, async (authority) => {
      await authority.ledger.revoke(serials, 'key-compromise', now);
      await renewRevocationList({ authority, folder: join(dir, folder), now, after });
    });
  run.hasNewCrl = true;
  return true;
}
