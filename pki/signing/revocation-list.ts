// Creates revocation lists (RFC 5280 5).
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  Extension as Asn1Extension,
  CertificateList,
  CRLNumber,
  CRLReason,
  id_ce_cRLNumber,
  id_ce_cRLReasons,
  RevokedCertificate,
  Time,
} from '@peculiar/asn1-x509';
import type { Extension } from '@peculiar/x509';
import type { CrlValidity, Revocation } from '../ledger/revocations.ts';
import { toPem } from '../x509/pem.ts';
import { reasonCodes } from '../x509/revocation-reasons.ts';
import { truncateToSeconds } from './certificate.ts';
import type { Signer } from './signer.ts';
import { x509 } from './x509.ts';

/** A revocation list in both encodings. etcd up to 3.5 reads PEM, and etcd from 3.6 on reads only DER. */
export interface RevocationList {
  readonly pem: string;
  readonly der: Uint8Array;
}

/**
 * Creates and signs a revocation list. By default, callers make it valid until the CA expires, because verifiers reject
 * all connections once a list is overdue, and the lists of an offline CA are not renewed.
 * @param number - The CRL number, which must increase with each list (RFC 5280 5.2.3). At most 2^53 - 1.
 */
export async function buildCrl(
  signer: Signer,
  revocations: readonly Revocation[],
  number: number,
  { thisUpdate, nextUpdate }: CrlValidity,
): Promise<RevocationList> {
  const empty = await x509.X509CrlGenerator.create(
    {
      issuer: signer.certificate.subjectName,
      thisUpdate: truncateToSeconds(thisUpdate),
      nextUpdate: truncateToSeconds(nextUpdate),
      extensions: [signer.authorityKeyId, crlNumber(number)],
      signingKey: signer.key,
      signingAlgorithm: signer.algorithm,
    },
    signer.crypto,
  );
  const der =
    revocations.length === 0 ? new Uint8Array(empty.rawData) : await addEntries(empty.rawData, revocations, signer);
  // Encode the PEM here, because the library uses the label `CRL`, which OpenSSL does not read (RFC 7468 6).
  return { der, pem: toPem('X509 CRL', der) };
}

/**
 * Adds the entries to an empty revocation list, and signs it again. The library's generator is not used for the
 * entries, for two reasons. It writes an empty list of extensions for an entry without a reason, which is invalid (RFC
 * 5280 5.1). It also compares each serial with all previous ones, which is slow.
 */
async function addEntries(
  empty: ArrayBuffer,
  revocations: readonly Revocation[],
  { crypto, algorithm, key }: Signer,
): Promise<Uint8Array> {
  const list = AsnConvert.parse(empty, CertificateList);
  list.tbsCertList.revokedCertificates = revocations.map(entryOf);
  const signature = await crypto.subtle.sign(algorithm, key, AsnConvert.serialize(list.tbsCertList));
  // X.509 encodes ECDSA signatures differently from WebCrypto (RFC 3279 2.2.3).
  list.signature = new x509.AsnEcSignatureFormatter().toAsnSignature(algorithm, signature) ?? signature;
  return new Uint8Array(AsnConvert.serialize(list));
}

/** Builds one entry of a revocation list. The reason `unspecified` is left out, as RFC 5280 5.3.1 recommends. */
function entryOf({ serial, revokedAt, reason }: Revocation): RevokedCertificate {
  const octets = Buffer.from(serial.replace(/^(00)+(?=.)/, ''), 'hex');
  // Serials of imported CAs may need a sign octet; ours do not.
  const userCertificate = new Uint8Array((octets[0] ?? 0) & 0x80 ? [0, ...octets] : octets).buffer;
  const entry = new RevokedCertificate({ userCertificate, revocationDate: new Time(truncateToSeconds(revokedAt)) });
  if (reason === 'unspecified') return entry;
  const extnValue = new OctetString(AsnConvert.serialize(new CRLReason(reasonCodes[reason])));
  entry.crlEntryExtensions = [new Asn1Extension({ extnID: id_ce_cRLReasons, critical: false, extnValue })];
  return entry;
}

const crlNumber = (number: number): Extension =>
  new x509.Extension(id_ce_cRLNumber, false, AsnConvert.serialize(new CRLNumber(number)));
