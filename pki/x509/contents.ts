// Recognises certificates, revocation lists, keys and requests by their content, in any of the usual containers.

import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';
import { contextTag, DerError, derTags, expectTag, readChildren, readOid, readValue } from './der.ts';
import { looksLikeRevocationList } from './fields.ts';
import { type PemBlock, type PemReadOptions, parsePemBlocks } from './pem.ts';

export type PemItemKind = 'certificate' | 'revocation list' | 'key' | 'request' | 'other';

export interface PemItem extends PemBlock {
  readonly kind: PemItemKind;
  /** Whether it came from PKCS #7, which has no order. */
  readonly isUnordered?: true;
}

function kindOf(label: string): PemItemKind {
  if (/^((TRUSTED|X509) )?CERTIFICATE$/.test(label)) return 'certificate';
  if (/^(X509 )?CRL$/.test(label)) return 'revocation list';
  if (label.endsWith('PRIVATE KEY')) return 'key';
  return label.endsWith('CERTIFICATE REQUEST') ? 'request' : 'other';
}

/**
 * Matches a PEM file that is itself encoded in base64, as in Kubernetes Secrets and kubeconfig files. The prefix is
 * `-----BEGIN` in base64. The match continues across a line break after a line of 64 or 76 characters.
 */
const encodedPem = /LS0tLS1CRUdJT(?:[A-Za-z0-9+/]|(?<=^[A-Za-z0-9+/]{64}(?:[A-Za-z0-9+/]{12})?)\r?\n)+={0,2}/gm;

/**
 * Whether the bytes look like PKCS #12, whose first field is the version, the integer 3 (RFC 7292 4). The first field
 * of a certificate is a sequence.
 */
export const isPkcs12 = (bytes: Buffer): boolean =>
  /^30(?:80|8[1-4]..(?:..){0,3}|..)020103/.test(bytes.toString('hex', 0, 9));

/**
 * Returns every item in a file, which may be PEM, DER, PKCS #7 or base64-encoded PEM. Damaged DER is classified as a
 * certificate.
 * @throws {@link PkiError} with the code `wanted.code` if the file is in none of these formats.
 */
export function parsePemItems(bytes: Buffer, wanted: PemReadOptions): PemItem[] {
  const text = bytes.toString('latin1');
  const encoded = text.includes('-----BEGIN ') ? [] : [...text.matchAll(encodedPem)];
  const decoded = encoded.map(([base64]) => `${Buffer.from(base64, 'base64').toString('latin1')}\n`).join('');
  const blocks = parsePemBlocks(encoded.length > 0 ? Buffer.from(decoded, 'latin1') : bytes, wanted);
  if (blocks.length > 0) return blocks.flatMap(unpack);
  const { code, where } = wanted;
  if (isPkcs12(bytes)) {
    const hint = `take its certificates: openssl pkcs12 -nokeys -in ${shellWord(where)} -out NEW; its key: openssl pkcs12 -nocerts -nodes -in ${shellWord(where)} -out NEW`;
    throw new PkiError(code, `${where} is PKCS#12 (.pfx, .p12), not a certificate`, { where, hint });
  }
  return unpack({
    label: unlessDamaged(() => looksLikeRevocationList(bytes)) ? 'X509 CRL' : 'CERTIFICATE',
    der: bytes,
  });
}

function unpack({ label, der }: PemBlock): PemItem[] {
  const kind = label === 'PKCS7' ? 'certificate' : kindOf(label);
  const packed = kind === 'certificate' ? unlessDamaged(() => pkcs7Certificates(der)) : undefined;
  return (
    packed?.map((each) => ({ kind, label: 'CERTIFICATE', der: each, isUnordered: true })) ?? [{ kind, label, der }]
  );
}

function unlessDamaged<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DerError) return undefined;
    throw error;
  }
}

const signedData = '1.2.840.113549.1.7.2';

/**
 * Extracts the certificates from PKCS #7 (RFC 2315), which Windows writes as .p7b. Returns undefined for other DER.
 * @throws {@link DerError} if the data is malformed or has no certificates.
 */
function pkcs7Certificates(der: Buffer): Buffer[] | undefined {
  const [type, content] = readChildren(readValue(der), derTags.sequence, 'the file');
  if (type?.tag !== derTags.oid || readOid(type, 'its type') !== signedData) return undefined;
  const [data] = readChildren(content, contextTag(0, true), 'its content');
  const parts = readChildren(data, derTags.sequence, 'its signed data');
  const certificates = parts.find(({ tag }) => tag === contextTag(0, true));
  if (certificates === undefined) throw new DerError('it contains no certificates');
  return readChildren(certificates, certificates.tag, 'its certificates').map(
    (each) => expectTag(each, derTags.sequence, 'a certificate').whole,
  );
}

/** Lists the kinds of items for a message, such as `private key, certificate request`. */
export const describePemItems = (items: readonly PemItem[]): string =>
  [...new Set(items.map(({ label }) => label.toLowerCase()))].join(', ');
