import { createHash, X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, PeerCertificate, TLSSocket, Server as TlsServer } from 'node:tls';
import { type DerValue, derItems, derObjectId, derSequence, derSerial, derTime, readDer } from './der.ts';
import { SignatureCache } from './signatures.ts';

/** Identifies a certificate in revocation lists, and its CA across reissued CA certificates. */
export interface CertificateId {
  /** The issuer's name in DER, as a latin1 string. */
  readonly issuer: string;
  readonly serial: string;
  /** Digest of subject name and public key; equal for reissued certificates of the same CA. */
  readonly holder: string;
  readonly subject: string;
  /** Milliseconds since the Unix epoch. */
  readonly endsAt: number;
  /** The certificate in DER. */
  readonly raw: Buffer;
}

/** @throws Error when the bytes are not a certificate */
function certificateId(raw: Buffer, subject: string): CertificateId {
  const [body] = derSequence(readDer(raw));
  // Version 1 certificates have no version field.
  const fields = derSequence(body).slice(derSequence(body)[0]?.tag === 0xa0 ? 1 : 0);
  const [serial, , issuer, validity, name, publicKey] = fields;
  if (issuer === undefined || name === undefined || publicKey === undefined) throw new Error('it is not a certificate');
  return {
    issuer: issuer.whole.toString('latin1'),
    serial: derSerial(serial),
    holder: createHash('sha256').update(name.whole).update(publicKey.whole).digest('base64'),
    subject,
    endsAt: derTime(derSequence(validity)[1]).getTime(),
    raw,
  };
}

export const toCertificateId = (certificate: X509Certificate): CertificateId =>
  certificateId(certificate.raw, certificate.subject?.replaceAll('\n', ', ') ?? '');

/** The certificate's subject name in DER, as a latin1 string. */
export function subjectNameDer(certificate: X509Certificate): string {
  const [body] = derSequence(readDer(certificate.raw));
  const fields = body === undefined ? [] : derItems(body);
  return fields[fields[0]?.tag === 0xa0 ? 5 : 4]?.whole.toString('latin1') ?? '';
}

// Caches CA certificates by fingerprint: thousands of connections share a few.
const authorityIds = new Map<string, CertificateId>();
const maxAuthorityIds = 1000;

// Does not use `getPeerX509Certificate()`, which removes the certificates it returns from OpenSSL's chain: the next
// call would return a shorter chain, or nothing.

/** The other side's own certificate. Undefined when it sent none or has disconnected. */
export function peerCertificateOf(socket: TLSSocket): X509Certificate | undefined {
  const { raw } = socket.getPeerCertificate() as Partial<PeerCertificate>;
  return raw === undefined ? undefined : new X509Certificate(raw);
}

/** The other side's verified certificates, from its own to the root. Empty when it sent none or has disconnected. */
export function peerChainOf(socket: TLSSocket): readonly CertificateId[] {
  const chain: CertificateId[] = [];
  const seen = new Set<string>();
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && !seen.has(next.fingerprint256)) {
    seen.add(next.fingerprint256);
    chain.push(chain.length === 0 ? idFrom(next) : authorityIdFrom(next));
    next = next.issuerCertificate;
  }
  return chain;
}

const idFrom = (certificate: DetailedPeerCertificate): CertificateId =>
  certificateId(certificate.raw, subjectText(certificate));

function authorityIdFrom(certificate: DetailedPeerCertificate): CertificateId {
  const known = authorityIds.get(certificate.fingerprint256);
  if (known !== undefined) return known;
  if (authorityIds.size >= maxAuthorityIds) authorityIds.clear();
  const id = idFrom(certificate);
  authorityIds.set(certificate.fingerprint256, id);
  return id;
}

const subjectText = ({ subject }: DetailedPeerCertificate): string =>
  Object.entries(subject)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');

// Some Node versions remove a client's issuer certificates from OpenSSL's chain before they report the connection
// (nodejs/node#65579), so a revoked intermediate CA would go unnoticed. On these versions the chain is read during the
// handshake.

/** Versions known to be affected; others are detected when a chain is missing. */
const losesChains = process.version.startsWith('v26.8.');

const keeping = new WeakSet<TlsServer>();
const kept = new WeakMap<TLSSocket, readonly CertificateId[]>();

/**
 * Caches the chains of all later connections. `keylog` is used because it is the first event that provides the socket.
 * The logged keys are ignored.
 */
export function cachePeerChains(server: TlsServer): void {
  if (keeping.has(server)) return;
  keeping.add(server);
  server.on('keylog', (_, socket) => {
    if (kept.has(socket)) return;
    kept.set(socket, []);
    // Runs before Node's own listener.
    socket.prependOnceListener('secure', () => kept.set(socket, peerChainOf(socket)));
  });
}

export function cachePeerChainsIfNeeded(server: TlsServer): void {
  if (losesChains) cachePeerChains(server);
}

/** Like `peerChainOf`, or the chain as it was during the handshake. */
export function cachedPeerChain(socket: TLSSocket): readonly CertificateId[] {
  const chain = kept.get(socket) ?? [];
  return chain.length > 0 ? chain : peerChainOf(socket);
}

/** nsComment: free text that is ignored in verification. quorate stores the profile of a certificate in it. */
const commentId = '2.16.840.1.113730.1.13';
const extensionsTag = 0xa3;

/** The profile with which quorate issued a certificate; undefined for certificates of other tools. */
export function profileOf({ raw }: X509Certificate): string | undefined {
  const [body] = derSequence(readDer(raw));
  const field = derSequence(body).find(({ tag }) => tag === extensionsTag);
  const extensions = field === undefined ? [] : derSequence(derItems(field)[0]);
  const comment = extensions.map(derSequence).find(([id]) => derObjectId(id) === commentId);
  return /^issued by quorate as ([a-z0-9-]+)$/.exec(textIn(comment?.at(-1)))?.[1];
}

const serverAuth = '1.3.6.1.5.5.7.3.1';
const clientAuth = '1.3.6.1.5.5.7.3.2';

/**
 * Whether a member may use this certificate, judged by its profile. A certificate without a profile usually comes from
 * another tool, where only the CA matters as in etcd. It is refused only if it is for client use alone and this
 * member's own certificate has a profile.
 */
export function mayBeMemberCertificate(certificate: X509Certificate, own: X509Certificate): boolean {
  const profile = profileOf(certificate);
  if (profile !== undefined) return profile === 'peer';
  return !isForClients(certificate) || profileOf(own) === undefined;
}

function isForClients(certificate: X509Certificate): boolean {
  // Undefined without the extension, despite Node's types; the certificate is then valid for any use.
  const usages: readonly string[] = certificate.keyUsage ?? [];
  return usages.includes(clientAuth) && !usages.includes(serverAuth);
}

/** Whether a chain leads to a trusted CA without passing through a CA for clients, such as the portal's. */
export function isMemberChain(chain: readonly CertificateId[], authorities: readonly X509Certificate[]): boolean {
  if (chain.slice(1).some(({ raw }) => isForClients(new X509Certificate(raw)))) return false;
  return isSignedChain(
    chain,
    authorities.filter((each) => !isForClients(each)),
  );
}

const signatures = new SignatureCache();

/**
 * Verifies the signatures up to a trusted CA again: Node reports a chain by names alone, so the other side could send a
 * decoy that hides the CA which OpenSSL has verified.
 */
export function isSignedChain(chain: readonly CertificateId[], authorities: readonly X509Certificate[]): boolean {
  for (const [at, { raw }] of chain.entries()) {
    if (authorities.some((each) => signatures.isSignedBy(raw, each.raw) || each.raw.equals(raw))) return true;
    const next = chain[at + 1];
    if (next === undefined || !new X509Certificate(next.raw).ca || !signatures.isSignedBy(raw, next.raw)) return false;
  }
  return false;
}

/** `Quor` in ASCII. */
export const replacedCaPrefix = '51756F72';

/**
 * The serial number under which a revocation list names a CA that its issuer has replaced. The CA's real serial number
 * can't be used: only the root could revoke it, and it may be too short to be unique.
 */
export const replacedCaSerial = ({ holder }: CertificateId): string =>
  replacedCaPrefix + Buffer.from(holder, 'base64').toString('hex', 0, 16).toUpperCase();

/** An extension's value is DER inside an OCTET STRING. */
const textIn = (value: DerValue | undefined): string =>
  value === undefined ? '' : readDer(value.content).content.toString('latin1');
