// Members may trust the root, for example because `pki.trustedCas` lists it. They would then accept every intermediate
// CA that a rotation has replaced, so the new CA's revocation list names those.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { replacedCaSerial, toCertificateId } from '#cluster/settings';
import { authorityFiles, type Certificate, haveSameKey, type Ledger, pathExists, rootOf } from '#pki';
import { readSigningCa } from '../../certificates/ca.ts';
import { syncRevocationsBetweenCas } from '../../certificates/revoking.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { readKnownChains } from '../../dir/authority-history.ts';
import { pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';

/**
 * Revokes the earlier CAs under the signing CA's root: by serial number for etcd, and by key for the included store.
 * Safe to repeat.
 * @returns The folders of the revoked CAs.
 */
export async function revokeReplacedCas({
  plan,
  dir,
  dirState,
  passphrases,
  now,
}: Workspace): Promise<readonly string[]> {
  const root = rootOf(await readSigningCa(dir));
  const replaced = (await readKnownChains(dir)).filter(
    (each) => each.folder !== pkiFolder && each.issuers.length > 0 && haveSameKey(rootOf(each), root),
  );
  if (replaced.length === 0) return [];
  for (const { folder, certificate } of replaced) {
    const renewals = (await pathExists(join(dir, folder, authorityFiles.ledger)))
      ? await withDirLedger({ dir }, (ledger) => serialsForKey(ledger, certificate, now()), folder)
      : [];
    const serials = new Set([
      certificate.serial,
      ...renewals,
      replacedCaSerial(toCertificateId(new X509Certificate(certificate.pem))).toLowerCase(),
    ]);
    await withDirLedger({ dir }, (ledger) => ledger.revoke([...serials], 'superseded', now()));
  }
  await syncRevocationsBetweenCas({ plan, dir, dirState, passphrases, now: now() }, false);
  return replaced.map(({ folder }) => folder);
}

/** Returns the serial numbers of all CA certificates with this key. `cert ca-install` may have installed several. */
const serialsForKey = (ledger: Ledger, certificate: Certificate, now: Date): readonly string[] =>
  [...ledger.select({ now, profiles: ['intermediate'] })].flatMap(({ serial }) => {
    const pem = ledger.certificateOf(serial);
    return pem !== undefined && haveSameKey({ pem }, certificate) ? [serial] : [];
  });
