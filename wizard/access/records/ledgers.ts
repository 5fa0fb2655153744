import { type Ledger, recordIssued } from '#pki';
import { withDirLedger } from '../../dir/authority.ts';
import { readCompromisedKeys } from '../../dir/compromised-keys.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { listCaFolders } from '../../dir/rotation-stage.ts';
import { certificateDeviceId, certificateKeyId } from './devices.ts';
import type { IssuedCertificate } from './invitations.ts';
import type { Revocations } from './revocations.ts';

/**
 * A revoked certificate from the portal. Its device has to be revoked too, or the same key could get a new certificate.
 */
export interface LostDevice {
  readonly issued: IssuedCertificate;
  readonly by: string;
}

interface Revoked extends Pick<Revocations, 'certificates'> {
  readonly lostDevices: readonly LostDevice[];
}

/**
 * Records the portal's certificates in the ledger of every CA in DIR. During a rotation there are several CAs, and all
 * of them certify the portal's key. Certificates from an earlier portal key are not recorded for the newest CA, under
 * which they are invalid.
 * @returns The certificates that the ledgers have revoked for the users in `names`, and the devices to revoke.
 */
export async function updateLedgers(
  dir: string,
  issued: readonly IssuedCertificate[],
  hasPresentKey: (issued: IssuedCertificate) => boolean,
  names: ReadonlySet<string>,
  now: Date,
): Promise<Revoked> {
  const certificates: Revocations['certificates'] = [];
  const lostDevices: LostDevice[] = [];
  for (const folder of await listCaFolders(dir)) {
    const update = async (ledger: Ledger): Promise<void> => {
      await recordIssued(ledger, folder === pkiFolder ? issued.filter(hasPresentKey) : issued, now);
      const revocations = ledger.revocations();
      for (const serial of revocations.keys()) {
        const entry = ledger.find(serial);
        if (entry !== undefined && names.has(entry.subject)) certificates.push({ serial, ends: entry.notAfter });
      }
      for (const each of issued) {
        const revocation = revocations.get(each.serial);
        if (revocation !== undefined && revocation.reason !== 'superseded' && each.ephemeral !== true)
          lostDevices.push({ issued: each, by: revocation.by });
      }
    };
    await withDirLedger({ dir }, update, folder);
  }
  return { certificates, lostDevices };
}

/**
 * Marks the keys of revoked devices as compromised in the ledger, so that the CA rejects them as the portal does.
 * @returns The ids of all keys that the CA rejects, to be sent to the portal.
 */
export async function exchangeCompromisedKeys(
  dir: string,
  devices: readonly string[],
  issued: readonly IssuedCertificate[],
): Promise<ReadonlySet<string>> {
  const revoked = new Set(devices);
  if (revoked.size > 0) {
    const laterKeys = issued.filter((each) => revoked.has(certificateDeviceId(each))).map(certificateKeyId);
    await withDirLedger({ dir }, (ledger) => ledger.addCompromisedKeys([...revoked, ...laterKeys]));
  }
  return readCompromisedKeys(dir, { skipDamaged: true });
}
