// Prepares the checks of many key pairs. Verifying a P-384 signature costs more than all other checks together, and is
// not needed for the very bytes that the CA recorded when it signed them.

import { PkiError } from '../errors.js';
import type { Ledger } from '../ledger/ledger.js';
import {
  type Certificate,
  certificateKeyType,
  isSignedBy,
  rememberSignedBy,
  toX509Certificate,
} from '../x509/certificate.js';
import { type KeyPairPaths, readExistingKeyPair } from './key-pair.js';

/** In DER, the start of an authorityKeyIdentifier that has only the usual key identifier (RFC 5280 4.2.1.1). */
const keyIdHeader = Buffer.from('0603551d23041830168014', 'hex');
const keyIdLength = 20;

/** Identifies the key that signed `leaf`. Undefined unless it names `ca` as its issuer, and is unchanged since its issuing. */
function recordedSignerOf(leaf: Certificate, ca: Certificate, ledger: Ledger): string | undefined {
  const entry = ledger.find(leaf.serial);
  if (entry?.fingerprint !== leaf.fingerprint || entry.foundAt !== undefined) return undefined;
  const x509 = toX509Certificate(leaf.pem, 'the certificate');
  const at = x509.raw.indexOf(keyIdHeader);
  if (at === -1 || !x509.checkIssued(toX509Certificate(ca.pem, 'the authority'))) return undefined;
  return x509.raw.toString('hex', at, at + keyIdHeader.length + keyIdLength);
}

/**
 * Reports nothing: later checks read the files again, reuse the work for the same content, and verify all other signatures.
 * One signature of each signer is verified here, because `ca` may have been replaced by a namesake with another key.
 */
export async function precheckKeyPairs(pairs: readonly KeyPairPaths[], ca: Certificate, ledger: Ledger): Promise<void> {
  const verifiedSigners = new Set<string>();
  for (const paths of pairs) {
    try {
      const { certificate } = await readExistingKeyPair(paths);
      if (certificate === undefined) continue;
      // Later, OpenSSL would have to parse the certificate again.
      certificateKeyType(certificate);
      const signer = recordedSignerOf(certificate, ca, ledger);
      if (signer !== undefined && verifiedSigners.has(signer)) rememberSignedBy(certificate, ca);
      else if (isSignedBy(certificate, ca) && signer !== undefined) verifiedSigners.add(signer);
    } catch (error) {
      if (!(error instanceof PkiError)) throw error;
    }
  }
}
