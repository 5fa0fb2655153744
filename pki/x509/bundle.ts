// Reads a certificate with its key, intermediates and CA.

import type { KeyObject } from 'node:crypto';
import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { readBytes, readWholeFile } from '../files/read-files.ts';
import {
  type Certificate,
  findParsedCertificate,
  isSignedBy,
  keyMatchesCertificate,
  parseCertificate,
  toX509Certificate,
} from './certificate.ts';
import { describePemItems, type PemItem, parsePemItems } from './contents.ts';
import { keyFromPem, keyToPem } from './keys.ts';
import { toPem } from './pem.ts';

export interface BundlePaths {
  /** The certificate in PEM or DER, optionally followed by intermediates. */
  readonly certificate: string;
  /** The private key file. Absent if the key is kept elsewhere. */
  readonly key?: string | undefined;
  /** Trusted CA certificates; several while a CA is being replaced. */
  readonly ca: string;
}

export interface Bundle {
  readonly leaf: Certificate;
  /** The certificates between the leaf and its CA, each signed by the next. */
  readonly intermediates: readonly Certificate[];
  /** The trusted CA at the end of the chain. */
  readonly authority: Certificate;
  /** All trusted certificates in the order of the file, including `authority`. */
  readonly trusted: readonly Certificate[];
  /** The private key in PKCS#8. Absent if no key file was given, or if `leaf` is a CA: trusting a CA needs no key. */
  readonly keyPem?: string;
}

/** The size limit in bytes for certificate and key files. It is enough for a few thousand certificates. */
const maxBundleSize = 4_194_304;

/**
 * Reads all certificates of a PEM or DER file, in order. Ignores other PEM blocks, such as keys.
 * @throws {@link PkiError} `certificate-unreadable` if the file has no valid certificate, or a file error such as
 *   `file-missing`.
 */
export async function readCertificates(path: string): Promise<readonly [Certificate, ...Certificate[]]> {
  return parseCertificates(await readCertificateBytes(path), path);
}

/**
 * Reads a certificate file without parsing it.
 * @throws {@link PkiError} `certificate-unreadable` if the file is too large, or a file error such as `file-missing`.
 */
export async function readCertificateBytes(path: string): Promise<Buffer> {
  const bytes = await readBytes(path, maxBundleSize);
  const code = 'certificate-unreadable';
  if (bytes.length > maxBundleSize) {
    const hint = 'use a file that only contains certificates';
    throw new PkiError(code, `${path} has more than ${maxBundleSize} bytes`, { where: path, hint });
  }
  return bytes;
}

/**
 * Parses all certificates in the content of a PEM or DER file. `path` names the file in messages.
 * @throws {@link PkiError} `certificate-unreadable` if there is no certificate, or one is malformed.
 */
export function parseCertificates(bytes: Buffer, path: string): readonly [Certificate, ...Certificate[]] {
  const known = findParsedCertificate(bytes.toString('latin1'));
  if (known !== undefined) return [known];
  const code = 'certificate-unreadable';
  const items = parsePemItems(bytes, { code, what: 'certificate', labels: ['CERTIFICATE'], where: path });
  const [first, ...rest] = certificatesFromItems(items, path);
  if (first !== undefined) return [first, ...rest];
  throw new PkiError(code, `${path} contains no certificate, only: ${describePemItems(items)}`, { where: path });
}

/**
 * Parses the certificates among the items of a file, and ignores the other items.
 * @throws {@link PkiError} `certificate-unreadable` if a certificate is malformed.
 */
export function certificatesFromItems(items: readonly PemItem[], path: string): readonly Certificate[] {
  const parsed = items
    .filter(({ kind }) => kind === 'certificate')
    .map(({ der }) => parseCertificate(toPem('CERTIFICATE', der), path));
  return items.some(({ isUnordered }) => isUnordered) ? leafFirst(parsed) : parsed;
}

/**
 * Moves the leaf to the front, because PKCS #7 is unordered. A leaf is a certificate that signed none of the others.
 */
function leafFirst(certificates: readonly Certificate[]): readonly Certificate[] {
  const isLeaf = (each: Certificate): boolean =>
    !certificates.some((other) => other !== each && isSignedBy(other, each));
  return [...certificates.filter(isLeaf), ...certificates.filter((each) => !isLeaf(each))];
}

/**
 * Parses the chain of DER certificates that a server presented.
 * @throws {@link PkiError} `certificate-unreadable` if the chain is empty or a certificate is malformed.
 */
export function parseServedChain(chain: readonly Buffer[], where: string): readonly [Certificate, ...Certificate[]] {
  const [first, ...rest] = chain.map((der) => parseCertificate(der, where));
  if (first !== undefined) return [first, ...rest];
  throw new PkiError('certificate-unreadable', `${where} presents no certificate`, { where });
}

/**
 * Reads a certificate with its key and chain, and checks that they belong together.
 * @throws {@link PkiError} `bundle-refused` if they don't. The message lists every reason.
 * @throws {@link PkiError} `certificate-unreadable`, `key-unreadable` or a file error if a file cannot be read.
 */
export async function readBundle(paths: BundlePaths): Promise<Bundle> {
  const [[leaf, ...rest], trusted] = await Promise.all([
    readCertificates(paths.certificate),
    readCertificates(paths.ca),
  ]);
  const key = paths.key === undefined || leaf.isAuthority ? undefined : await readKey(paths.key);
  const chain = buildChain(leaf, rest, trusted);
  const reasons: string[] = [];
  if (key && !keyMatchesCertificate(key, leaf)) reasons.push(`${paths.key} is not the key of ${paths.certificate}`);
  const signer = key && [...rest, ...trusted].find((each) => each.isAuthority && keyMatchesCertificate(key, each));
  if (signer)
    reasons.push(`${paths.key} is the private key of the CA ${signer.commonName}, which must never be exported`);
  if (chain === undefined) {
    reasons.push(`${paths.certificate} was not issued by a CA of ${paths.ca}; its issuer is ${leaf.issuer}`);
  }
  if (chain === undefined || reasons.length > 0) throw refused(reasons, paths);
  return { leaf, ...chain, trusted, ...(key && { keyPem: keyToPem(key) }) };
}

const readKey = async (path: string): Promise<KeyObject> =>
  keyFromPem((await readWholeFile(path, maxBundleSize)).toString('utf8'), path);

/** The certificates that clients must trust: those that no other trusted certificate has signed. */
export const trustAnchorsOf = ({ trusted }: Pick<Bundle, 'trusted'>): readonly Certificate[] =>
  trusted.filter((each) => !trusted.some((other) => other !== each && isSignedBy(each, other)));

/** The trust settings that `openssl x509 -addtrust serverAuth -addtrust clientAuth` appends to a certificate, in DER. */
const tlsTrustSettings = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/** Precedes each marked CA. A file with this line is not checked for the form that etcd needs. */
export const trustAnchorComment = "# For Quorate's included store. etcd and etcdctl can't read this form.\n";

/** Marks a CA as trusted for TLS. OpenSSL then ends chains there, even if it is not a root. Go can't read this form. */
export const toTrustAnchorPem = ({ pem }: Pick<Certificate, 'pem'>): string =>
  trustAnchorComment +
  toPem('TRUSTED CERTIFICATE', Buffer.concat([toX509Certificate(pem, 'the CA').raw, tlsTrustSettings]));

function refused(reasons: readonly string[], paths: BundlePaths): PkiError {
  const hint = `use files that were issued together (--key, --ca); ${command('cert verify')} checks them`;
  return new PkiError('bundle-refused', reasons.join('; '), { ...paths, reasons, hint });
}

/**
 * Builds the chain from the leaf up to a trusted CA, following signatures rather than the order of the file. The chain
 * ends at a trusted self-signed certificate, or else at a trusted CA whose own issuer is kept elsewhere. Returns
 * undefined if the chain reaches no trusted certificate.
 */
export function buildChain(
  leaf: Certificate,
  rest: readonly Certificate[],
  trusted: readonly Certificate[],
): Pick<Bundle, 'intermediates' | 'authority'> | undefined {
  const roots = trusted.filter((each) => isSignedBy(each, each));
  const between = [...rest, ...trusted].filter((each) => each.isAuthority && !isSignedBy(each, each));
  const way: Certificate[] = [];
  for (let at = leaf; ;) {
    const root = roots.find((each) => isSignedBy(at, each));
    if (root !== undefined) return { intermediates: way, authority: root };
    const next = between.find((each) => !way.includes(each) && isSignedBy(at, each));
    if (next === undefined) break;
    way.push(next);
    at = next;
  }
  const last = way.findLastIndex((each) => trusted.some(({ fingerprint }) => fingerprint === each.fingerprint));
  const authority = way[last];
  return authority === undefined ? undefined : { intermediates: way.slice(0, last), authority };
}
