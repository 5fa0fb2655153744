import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { ClusterError, messageOf } from '../errors.ts';
import { fileProblem } from '../given-files.ts';
import { cipherMismatch, protocolOptions, type TlsProtocol } from './protocol.ts';
import { CrlSet, readCrls } from './revocation-list.ts';

/** The complete and checked contents of the files. */
export interface TlsPair {
  readonly certificate: X509Certificate;
  /** Trusted CAs; empty when the system's are used. */
  readonly authorities: readonly X509Certificate[];
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  /** Undefined when no revocation list is configured. */
  readonly revocation: CrlSet | undefined;
  /** For change detection: equal strings mean equal file contents. */
  readonly content: string;
}

type Part = keyof TlsFiles;

const refuse = (file: string, reason: string, hint: string, cause?: unknown): ClusterError =>
  new ClusterError('certificate-refused', `${file}: ${reason}`, { file, reason, hint, cause });

/** @throws {@link ClusterError} `certificate-refused` with the file and its problem */
export function readTlsPair(files: TlsFiles, protocol: TlsProtocol): TlsPair {
  const cert = read(files, 'cert');
  const key = read(files, 'key');
  const ca = files.ca === undefined ? undefined : read(files, 'ca');
  const crl = files.crl === undefined ? undefined : read(files, 'crl');
  const [certificate, ...chain] = certificatesOf(files.cert, cert);
  const authorities = files.ca === undefined || ca === undefined ? [] : certificatesOf(files.ca, ca);
  assertUsable(files, key, certificate, protocol);
  const sent = chain.length > 0 ? cert : withRoot(cert, certificate, authorities);
  const options = { cert: sent, key, ...protocolOptions(protocol), ...(ca === undefined ? {} : { ca }) };
  return {
    certificate,
    authorities,
    options,
    context: contextOf(files, options),
    revocation: crl === undefined ? undefined : revocationOf(files.crl, crl, crlIssuers(authorities, chain)),
    content: [cert, key, ca, crl].join(),
  };
}

/**
 * Appends the issuing root to a certificate. OpenSSL sends that root anyway, but without a configured chain it looks
 * the root up and verifies its signature in every handshake. If several issuers match, the choice is left to OpenSSL.
 */
function withRoot(pem: string, certificate: X509Certificate, authorities: readonly X509Certificate[]): string {
  const [issuer, ...others] = authorities.filter((each) => certificate.checkIssued(each));
  if (issuer === undefined || others.length > 0 || issuer.raw.equals(certificate.raw)) return pem;
  return issuer.checkIssued(issuer) ? `${pem}\n${issuer.toString()}` : pem;
}

function assertUsable(files: TlsFiles, key: string, certificate: X509Certificate, protocol: TlsProtocol): void {
  if (!certificate.checkPrivateKey(privateKeyOf(files.key, key))) {
    const reason = `does not belong to the certificate in ${files.cert}`;
    throw refuse(files.key, reason, 'use the key that belongs to the certificate');
  }
  const mismatch = cipherMismatch(protocol, certificate.publicKey);
  if (mismatch?.never)
    throw refuse(files.cert, mismatch.text, 'specify cipher suites for its type of key, or allow TLS 1.3');
}

/**
 * The CAs that may sign revocation lists: the trusted ones, and the intermediates in our own certificate file that lead
 * to them, at any depth and in any order.
 */
function crlIssuers(authorities: readonly X509Certificate[], chain: readonly X509Certificate[]): X509Certificate[] {
  const issuers = new Set(authorities);
  // The loop also visits the certificates that it adds.
  for (const issuer of issuers) {
    for (const each of chain) if (each.checkIssued(issuer) && each.verify(issuer.publicKey)) issuers.add(each);
  }
  return [...issuers];
}

function revocationOf(file: string | undefined, content: string, authorities: readonly X509Certificate[]): CrlSet {
  try {
    return new CrlSet(readCrls(Buffer.from(content, 'latin1'), authorities));
  } catch (error) {
    const reason = messageOf(error);
    const hint = 'create one with your CA: openssl ca -gencrl, or quorate cert crl';
    throw refuse(file ?? '', `contains no usable revocation list: ${reason}`, hint, error);
  }
}

/** File size limit: enough for a revocation list with a million entries. */
const maxBytes = 64 * 1024 ** 2;

function read(files: TlsFiles, part: Part): string {
  const file = files[part] ?? '';
  const problem = fileProblem(file, maxBytes);
  if (problem !== undefined) throw refuse(file, `cannot be read: ${problem}`, 'specify a PEM file');
  try {
    return readFileSync(file, 'latin1');
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    const reason = code === 'ENOENT' ? 'the file does not exist' : `cannot be read (${code})`;
    throw refuse(file, reason, 'the file must be readable by the user that runs the member', error);
  }
}

function certificatesOf(file: string, pem: string): readonly [X509Certificate, ...X509Certificate[]] {
  const blocks = pem.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*-----END [A-Z0-9 ]+-----/g) ?? [];
  const begun = pem.match(/-----BEGIN /g)?.length ?? 0;
  if (blocks.length < begun)
    throw refuse(
      file,
      'contains something other than complete certificates',
      'replace the file atomically: write a temporary file, then rename it',
    );
  const [first, ...rest] = blocks.map((block) => certificateOf(file, block));
  if (first === undefined)
    throw refuse(file, 'contains no certificate', 'a PEM certificate starts with BEGIN CERTIFICATE');
  return [first, ...rest];
}

function certificateOf(file: string, block: string): X509Certificate {
  try {
    return new X509Certificate(block);
  } catch (error) {
    throw refuse(file, 'contains an invalid certificate', 'inspect it with openssl x509 -text', error);
  }
}

function privateKeyOf(file: string, pem: string): KeyObject {
  if (/ENCRYPTED/.test(pem)) throw refuse(file, 'needs a passphrase', 'members need an unencrypted key');
  try {
    return createPrivateKey(pem);
  } catch (error) {
    throw refuse(file, 'contains no valid private key', 'a PEM key starts with BEGIN … PRIVATE KEY', error);
  }
}

// OpenSSL has the final say: it may reject a short key or a weak signature.
function contextOf(files: TlsFiles, options: SecureContextOptions): SecureContext {
  try {
    return createSecureContext(options);
  } catch (error) {
    const reason = messageOf(error);
    throw refuse(
      files.cert,
      reason,
      'issue a new certificate with an RSA key of at least 2048 bits or an elliptic-curve key',
      error,
    );
  }
}

/**
 * Paths of a certificate, its key and the trusted CAs. The files may be replaced at any time. All are PEM except `crl`.
 */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  /** The CAs accepted for the other side's certificate. Default: the system's. */
  readonly ca?: string;
  /** Certificate revocation lists, PEM or DER. Needs `ca`. */
  readonly crl?: string;
}
