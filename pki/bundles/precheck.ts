// Does the expensive part of the checks of a key pair in advance, with the signature on another thread.

import { verify } from 'node:crypto';
import { promisify } from 'node:util';
import { PkiError } from '../errors.js';
import {
  type Certificate,
  certificateKeyType,
  isSignatureKnown,
  publicKeyOf,
  rememberSignedBy,
  toX509Certificate,
} from '../x509/certificate.js';
import { contextTag, readValue, tryParseDer } from '../x509/der.js';
import { readSignedFields } from '../x509/fields.js';
import { signatureAlgorithms } from '../x509/signature-algorithms.js';
import { type KeyPairPaths, readExistingKeyPair } from './key-pair.js';

const verifyOnThread = promisify(verify);

/** True only if `isSignedBy` would be. Leaves all but ECDSA in a certificate of version 3 to that function. */
async function hasEcdsaSignatureOf(leaf: Certificate, ca: Certificate): Promise<boolean> {
  const subject = toX509Certificate(leaf.pem, 'the certificate');
  const fields = tryParseDer(() => readSignedFields(readValue(subject.raw)));
  const key = publicKeyOf(ca);
  if (fields === undefined || key?.asymmetricKeyType !== 'ec') return false;
  const { inner, algorithm, signed, signature } = fields;
  const [version, , innerAlgorithm] = inner;
  const [keyType, digest] = signatureAlgorithms[algorithm.oid] ?? [];
  if (keyType !== 'ec' || version?.tag !== contextTag(0, true)) return false;
  // RFC 5280 4.1.1.2
  if (innerAlgorithm?.whole.equals(algorithm.whole) !== true) return false;
  if (!subject.checkIssued(toX509Certificate(ca.pem, 'the authority'))) return false;
  return verifyOnThread(digest, signed, key, signature).catch(() => false);
}

/** Changes no result: later checks read the files again, report what is wrong, and reuse the work for the same content. */
export async function precheckKeyPair(paths: KeyPairPaths, ca: Certificate): Promise<void> {
  try {
    const { certificate } = await readExistingKeyPair(paths);
    if (certificate === undefined || isSignatureKnown(certificate, ca)) return;
    certificateKeyType(certificate);
    if (await hasEcdsaSignatureOf(certificate, ca)) rememberSignedBy(certificate, ca);
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
  }
}
