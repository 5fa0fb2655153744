// What a CA has signed before it was imported, or with another tool.

import type { Ledger } from '../ledger/ledger.js';
import type { Certificate } from '../x509/certificate.js';
import { derOfPem, ledgerEntry } from './authority.js';

export interface FoundCertificate {
  readonly certificate: Certificate;
  readonly profile: string;
  /** Its file. */
  readonly path: string;
}

/**
 * The caller must have verified their signatures. Of certificates with the same serial number, the first one counts.
 * @returns those that the ledger lacked
 */
export async function recordFound(
  ledger: Ledger,
  found: readonly FoundCertificate[],
  now: Date,
): Promise<readonly FoundCertificate[]> {
  const bySerial = new Map(found.toReversed().map((each) => [each.certificate.serial, each]));
  const added = [...bySerial.values()].filter(({ certificate }) => ledger.find(certificate.serial) === undefined);
  const entries = added.map(({ certificate, profile, path }) => ({
    entry: { ...ledgerEntry(profile, certificate), foundAt: path },
    der: derOfPem(certificate.pem),
  }));
  await ledger.adoptAll(entries, now);
  return added.reverse();
}
