// Prepares the checks of many key pairs. Parsing a certificate with OpenSSL and verifying its signature cost more than
// all other checks together. Neither is needed for the very bytes that the CA recorded when it signed them.

import { hash } from 'node:crypto';
import { PkiError } from '../errors.js';
import { readText } from '../files/read-files.js';
import type { Ledger } from '../ledger/ledger.js';
import {
  type Certificate,
  certificateKeyType,
  isSignedBy,
  parseCertificate,
  rememberCertificate,
} from '../x509/certificate.js';
import { derTags, readChildren, readValue, tryParseDer } from '../x509/der.js';
import { type EcPublicKey, ecKeyOfPublicDer } from '../x509/ec-encoding.js';
import { readTime, serialOf } from '../x509/fields.js';
import { fromCanonicalPem } from '../x509/pem.js';
import { type KeyPairPaths, readExistingKeyPair } from './key-pair.js';

/** The usual key identifiers of 20 octets (RFC 5280 4.2.1.1, 4.2.1.2), as DER in hexadecimal. */
const authorityKeyId = /0603551d23041830168014.{40}/;
const subjectKeyId = /0603551d0e04160414.{40}/;

/** RFC 5280 4.1.2.2. The ledger can't look up keys of any length. */
const maxSerialOctets = 20;

/** The fields that follow from the issuer and the extensions. */
type SharedField = 'issuer' | 'names' | 'otherNames' | 'extendedUsages' | 'isAuthority';

interface RecordedCertificate {
  /** The issuer's name and all extensions but the subject's key identifier. It identifies the key that signed. */
  readonly template: string;
  readonly fields: Omit<Certificate, SharedField>;
  readonly ecKey: EcPublicKey | undefined;
}

/** Undefined unless the certificate is unchanged since the CA issued it. @throws DerError */
function findRecorded(pem: string, ledger: Ledger): RecordedCertificate | undefined {
  const der = fromCanonicalPem('CERTIFICATE', pem);
  if (der === undefined) return undefined;
  const [signed] = readChildren(readValue(der), derTags.sequence, 'it');
  const [, number, , issuer, validity, , key, extensions] = readChildren(signed, derTags.sequence, 'the signed part');
  if (!number || !issuer || !key || !extensions) return undefined;

  const isValidSerial = number.content.length > 0 && number.content.length <= maxSerialOctets;
  const entry = isValidSerial ? ledger.find(serialOf(number.content)) : undefined;
  if (entry?.fingerprint !== hash('sha256', der) || entry.foundAt !== undefined) return undefined;

  const template = issuer.whole.toString('hex') + extensions.whole.toString('hex').replace(subjectKeyId, '');
  const times = readChildren(validity, derTags.sequence, 'the validity');
  const [notBefore, notAfter] = times.map((time) => readTime(time, 'the validity').date);
  if (!notBefore || !notAfter || !authorityKeyId.test(template)) return undefined;
  const { serial, subject: commonName, organization, fingerprint } = entry;
  const fields = { serial, commonName, organization, notBefore, notAfter, fingerprint, pem };
  return { template, fields, ecKey: ecKeyOfPublicDer(key.whole) };
}

/** Intermediate certificates may follow it. */
function firstBlockOf(text: string): string {
  const next = text.indexOf('-----BEGIN', 1);
  return next === -1 ? text : text.slice(0, next);
}

/**
 * Reports nothing: later checks read the files again, reuse the work for the same content, and examine all other content.
 * One certificate of each template is parsed and verified here, because `ca` may have been replaced by a namesake with another key.
 */
export async function precheckKeyPairs(pairs: readonly KeyPairPaths[], ca: Certificate, ledger: Ledger): Promise<void> {
  const verified = new Map<string, Certificate>();

  async function precheck(paths: KeyPairPaths): Promise<void> {
    const pem = firstBlockOf(await readText(paths.certificate));
    if (!pem.startsWith('-----BEGIN CERTIFICATE')) return;
    const recorded = tryParseDer(() => findRecorded(pem, ledger));
    const sample = recorded && verified.get(recorded.template);
    if (recorded && sample) rememberCertificate({ ...sample, ...recorded.fields }, ca, recorded.ecKey);
    else if (isSignedBy({ pem }, ca) && recorded)
      verified.set(recorded.template, parseCertificate(pem, paths.certificate));
    if (sample && recorded?.ecKey) return;
    // These need OpenSSL, which would later have to parse the certificate again for each.
    await readExistingKeyPair(paths);
    certificateKeyType({ pem });
  }

  for (const paths of pairs) {
    try {
      await precheck(paths);
    } catch (error) {
      if (!(error instanceof PkiError)) throw error;
    }
  }
}
