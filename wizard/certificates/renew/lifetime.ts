// A certificate of `cert issue` is renewed for as long as it was valid, unless the expiry of its CA had shortened that.

import { join } from 'node:path';
import { authorityFiles, certificatesOf, dayMs, type LedgerEntry, pathExists, profileName, resolveProfile } from '#pki';
import { withDirLedger } from '../../workspace/authority.js';
import { issuedFolder } from '../../workspace/layout.js';
import { readKnownChains } from '../ca-checks.js';
import type { ManagedCertificate } from './held.js';

/** The validity of a certificate's successor. @throws PkiError `ledger-damaged` */
export async function renewalDays(
  dir: string,
  { artifact, certificate }: ManagedCertificate,
  now: Date,
): Promise<number> {
  const { days, profile, commonName: subject } = artifact.request;
  if (certificate === undefined || !artifact.path.startsWith(issuedFolder(''))) return days;
  const chains = await readKnownChains(dir);
  const caExpiries = new Set(chains.flatMap(certificatesOf).map(({ notAfter }) => notAfter.toISOString()));
  const earlier: LedgerEntry[] = [];
  for (const { folder } of chains) {
    if (!(await pathExists(join(dir, folder, authorityFiles.ledger)))) continue;
    await withDirLedger(
      { dir },
      (ledger) => {
        // The CA's certificate may have been extended since.
        for (const { notAfter } of ledger.select({ now, profiles: ['root', 'intermediate'] })) caExpiries.add(notAfter);
        earlier.push(...ledger.select({ now, subject, profiles: [profileName(profile)] }));
      },
      folder,
    );
  }
  if (!caExpiries.has(certificate.notAfter.toISOString())) return days;
  const [whole] = earlier.filter(({ notAfter }) => !caExpiries.has(notAfter)).sort((a, b) => b.at.localeCompare(a.at));
  const { daysDefault, daysMax } = resolveProfile(profile);
  const intended = whole && Math.round((Date.parse(whole.notAfter) - Date.parse(whole.notBefore)) / dayMs);
  return Math.min(daysMax, Math.max(days, intended ?? daysDefault));
}
