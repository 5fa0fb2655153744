// Reads a certificate with its key, intermediates and CA.

import type { KeyObject } from 'node:crypto';
import { command } from '../commands.js';
import { PkiError } from '../errors.js';
import { readBytes, readWholeFile } from '../files/read-files.js';
import {
  type Certificate,
  findParsedCertificate,
  isSignedBy,
  keyMatchesCertificate,
  parseCertificate,
} from './certificate.js';
import { describePemItems, type PemItem, parsePemItems } from './contents.js';
import { keyFromPem, keyToPem } from './keys.js';
import { toPem } from './pem.js';

export interface BundlePaths {
  /** The certificate in PEM or DER, optionally followed by intermediates. */
  readonly certificate: string;
  /** Absent if the key is elsewhere. */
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
  /** PKCS#8. Absent for a CA's certificate: trusting a CA does not require its key. */
  readonly keyPem?: string;
}

/** Enough for some thousand certificates. */
const bundleSizeMax = 4_194_304;

/**
 * Reads all certificates of a file, in PEM or DER, in order. Ignores other PEM blocks such as keys.
 * @throws PkiError `certificate-unreadable`, or a file error
 */
export async function readCertificates(path: string): Promise<readonly [Certificate, ...Certificate[]]> {
  return parseCertificates(await readCertificateBytes(path), path);
}

/** @throws PkiError `certificate-unreadable` if the file is too large, or a file error */
export async function readCertificateBytes(path: string): Promise<Buffer> {
  const bytes = await readBytes(path, bundleSizeMax);
  const code = 'certificate-unreadable';
  if (bytes.length > bundleSizeMax) {
    const hint = 'use a file that only contains certificates';
    throw new PkiError(code, `${path} has more than ${bundleSizeMax} bytes`, { where: path, hint });
  }
  return bytes;
}

/** Like readCertificates, for the content of a file. @throws PkiError `certificate-unreadable` */
export function parseCertificates(bytes: Buffer, path: string): readonly [Certificate, ...Certificate[]] {
  const known = findParsedCertificate(bytes.toString('latin1'));
  if (known !== undefined) return [known];
  const code = 'certificate-unreadable';
  const items = parsePemItems(bytes, { code, what: 'certificate', labels: ['CERTIFICATE'], where: path });
  const [first, ...rest] = certificatesFromItems(items, path);
  if (first !== undefined) return [first, ...rest];
  throw new PkiError(code, `${path} contains no certificate, only: ${describePemItems(items)}`, { where: path });
}

/** @throws PkiError `certificate-unreadable` */
export function certificatesFromItems(items: readonly PemItem[], path: string): readonly Certificate[] {
  const parsed = items
    .filter(({ kind }) => kind === 'certificate')
    .map(({ der }) => parseCertificate(toPem('CERTIFICATE', der), path));
  return items.some(({ isUnordered }) => isUnordered) ? leafFirst(parsed) : parsed;
}

/** PKCS #7 has no order: the leaf is the one that signed none of the others. */
function leafFirst(certificates: readonly Certificate[]): readonly Certificate[] {
  const isLeaf = (each: Certificate): boolean =>
    !certificates.some((other) => other !== each && isSignedBy(other, each));
  return [...certificates.filter(isLeaf), ...certificates.filter((each) => !isLeaf(each))];
}

/** Parses the chain that a server presented, in DER. @throws PkiError `certificate-unreadable` */
export function parseServedChain(chain: readonly Buffer[], where: string): readonly [Certificate, ...Certificate[]] {
  const [first, ...rest] = chain.map((der) => parseCertificate(der, where));
  if (first !== undefined) return [first, ...rest];
  throw new PkiError('certificate-unreadable', `${where} presents no certificate`, { where });
}

/**
 * Reads a certificate with its key and chain, and checks that they belong together.
 * @throws PkiError `bundle-refused` with every reason, `certificate-unreadable`, `key-unreadable`, or a file error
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
  keyFromPem((await readWholeFile(path, bundleSizeMax)).toString('utf8'), path);

/** The certificates that clients must trust: those that no other trusted certificate has signed. */
export const trustAnchorsOf = ({ trusted }: Pick<Bundle, 'trusted'>): readonly Certificate[] =>
  trusted.filter((each) => !trusted.some((other) => other !== each && isSignedBy(each, other)));

function refused(reasons: readonly string[], paths: BundlePaths): PkiError {
  const hint = `use files that were issued together (--key, --ca); ${command('cert verify')} checks them`;
  return new PkiError('bundle-refused', reasons.join('; '), { ...paths, reasons, hint });
}

/**
 * Builds the chain from the leaf up, by signatures and not by the order of the file. It ends at a trusted self-signed
 * certificate, or at a trusted one whose issuer is missing: a CA whose root is kept elsewhere.
 */
export function buildChain(
  leaf: Certificate,
  rest: readonly Certificate[],
  trusted: readonly Certificate[],
): Pick<Bundle, 'intermediates' | 'authority'> | undefined {
  const roots = trusted.filter((each) => isSignedBy(each, each));
  const between = [...rest, ...trusted].filter((each) => each.isAuthority && !isSignedBy(each, each));
  const way: Certificate[] = [];
  for (let at = leaf; ; ) {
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
