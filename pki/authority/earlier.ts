// Records certificates that a CA signed before it was imported, or that another tool signed with the CA's key.

import type { Ledger } from '../ledger/ledger.ts';
import type { Certificate } from '../x509/certificate.ts';
import { derOfPem, ledgerEntry } from './authority.ts';

export interface FoundCertificate {
  readonly certificate: Certificate;
  readonly profile: string;
  /** The file in which the certificate was found. */
  readonly path: string;
}

/**
 * Adds certificates to the ledger. The caller must have verified their signatures. If several have the same serial,
 * only the first is recorded.
 * @returns The certificates that the ledger did not have yet.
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
