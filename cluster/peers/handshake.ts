import type { X509Certificate } from 'node:crypto';
import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request as requestHttp } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { parseAddress } from '../address.ts';
import { ClusterError, messageOf, parseErrorCode } from '../errors.ts';
import { type ClusterId, formatHexId, type MemberId, memberId, parseHexId } from '../numbers.ts';
import { type AllowedNames, type CertificateRules, commonNameOf, hasAllowedName } from '../tls/certificate-rules.ts';
import type { Peer } from './network.ts';

export interface PeerIdentity {
  readonly clusterId: ClusterId;
  readonly self: Peer;
  readonly rules?: CertificateRules;
}

/** Increased when members of different versions would misunderstand each other. */
const protocolVersion = '2';

/** The headers that open a stream: protocol, cluster, sender and receiver. */
export const helloHeaders = ({ clusterId, self }: PeerIdentity, to: MemberId): OutgoingHttpHeaders => ({
  'quorate-protocol': protocolVersion,
  'quorate-cluster': formatHexId(clusterId),
  'quorate-from': formatHexId(self.id),
  'quorate-to': formatHexId(to),
  'quorate-urls': self.urls.join(),
});

const maxUrlsBytes = 4096;

/** The peer that opens a stream, according to its handshake headers. */
export function peerFromHeaders(headers: IncomingHttpHeaders): Peer {
  const { 'quorate-from': from, 'quorate-urls': urls } = headers;
  const isUsable = typeof urls === 'string' && urls.length <= maxUrlsBytes;
  return { id: idOf(from), name: '', urls: isUsable ? urls.split(',').filter((url) => URL.canParse(url)) : [] };
}

const refuseCluster = (message: string, details: Readonly<Record<string, unknown>>, hint: string): never => {
  throw new ClusterError('wrong-cluster', message, { ...details, hint });
};

/**
 * Checks whether a stream comes from the member that it claims, and returns that member. `certificate` is the
 * connection's verified certificate. It is undefined in a cluster without TLS, where senders cannot be verified.
 * @throws {@link ClusterError} `wrong-cluster`, `member-removed`, `member-not-found`, `certificate-refused`
 */
export function authenticatePeer(
  headers: IncomingHttpHeaders,
  { clusterId, self, rules }: PeerIdentity,
  peers: ReadonlyMap<MemberId, Peer>,
  certificate: X509Certificate | undefined,
  isRemoved: (id: MemberId) => boolean = () => false,
): Peer {
  const { 'quorate-protocol': protocol, 'quorate-cluster': cluster, 'quorate-to': to } = headers;
  if (protocol !== protocolVersion) {
    const message = `this member uses peer protocol version ${protocolVersion}, the other one ${protocol ?? 'none'}`;
    refuseCluster(message, { protocol }, sameVersion);
  }
  if (cluster !== formatHexId(clusterId)) {
    const hint =
      'compare --initial-cluster and --initial-cluster-token of both members, or remove the data directory of an older cluster';
    refuseCluster(`this is cluster ${formatHexId(clusterId)}, not ${cluster}`, { cluster }, hint);
  }
  const id = idOf(headers['quorate-from']);
  // A recovery gives this member a new ID, of which the members that it has removed know nothing.
  if (isRemoved(id)) throw removed(id);
  if (to !== formatHexId(self.id)) {
    const hint = 'the peer URL in --initial-cluster belongs to another member';
    refuseCluster(`this is member ${formatHexId(self.id)} (${self.name}), not ${to}`, { to }, hint);
  }
  const peer = peers.get(id);
  if (peer === undefined) {
    const from = headers['quorate-from'];
    throw new ClusterError('member-not-found', `member ${from} does not belong to this cluster`, { from });
  }
  if (certificate !== undefined) assertPeerCertificate(certificate, peer, [...peers.values(), self], rules);
  return peer;
}

const removed = (id: MemberId): ClusterError =>
  new ClusterError('member-removed', `member ${formatHexId(id)} was removed from the cluster`, { id: formatHexId(id) });

/**
 * @throws {@link ClusterError} `certificate-refused` when the certificate does not belong to `peer`, or not only to it
 */
export function assertPeerCertificate(
  certificate: X509Certificate,
  peer: Peer,
  all: readonly Peer[],
  rules: CertificateRules | undefined,
): void {
  if (certificateMatchesPeer(certificate, peer, all, rules?.allowed)) return;
  const subject = certificate.subject?.replaceAll('\n', ', ') ?? 'without a subject';
  throw new ClusterError('certificate-refused', `certificate "${subject}" does not belong to member ${peer.name}`, {
    member: peer.id,
    name: peer.name,
    subject,
    names: certificate.subjectAltName,
    hint: `a member's certificate must have its name as CN or DNS SAN: ${peer.name}; to share one between members, use --peer-cert-allowed-cn`,
  });
}

const idOf = (text: string | string[] | undefined): MemberId => memberId(parseHexId(text) ?? 0n);

// Opens a stream between two members: an HTTP/1.1 upgrade request (RFC 9110 7.8) with the hello in its headers, and a
// response that accepts it. After that the connection carries frames (peer-stream.ts).

const protocol = 'quorate-peer';

export const isUpgrade = ({ upgrade }: IncomingHttpHeaders): boolean => upgrade === protocol;

/**
 * Sends the upgrade request. Resolves once the other side has accepted.
 * @throws {@link ClusterError} the reason for a refusal; `wrong-cluster` when the other side is not a member of this
 *   version; Error when it does not answer in time
 */
export function requestUpgrade(
  socket: Socket,
  { host, port }: { readonly host: string; readonly port: number },
  path: string,
  hello: OutgoingHttpHeaders,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => {
      socket.on('error', () => {}).destroy();
      reject(error);
    };
    const headers = { connection: 'Upgrade', upgrade: protocol, ...hello };
    const request = requestHttp({ createConnection: () => socket, host, port, path, headers, signal });
    request.once('upgrade', (_, __, head) => {
      if (head.length > 0) socket.unshift(head);
      resolve();
    });
    request.once('response', ({ headers, statusCode }) => fail(errorFromHeaders(headers) ?? noMember(statusCode)));
    request.on('error', fail);
    request.end();
  });
}

const noMember = (status: number | undefined): ClusterError =>
  new ClusterError(
    'wrong-cluster',
    `the other side answered with HTTP status ${status}, which members of this version never do`,
    { hint: sameVersion },
  );

/**
 * Accepts the request.
 * @param head - the bytes received after the request
 */
export function acceptUpgrade(socket: Socket, head: Buffer): void {
  if (head.length > 0) socket.unshift(head);
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\n\r\n`);
}

export function rejectUpgrade(socket: Socket, error: unknown): void {
  const lines = Object.entries(refusalHeaders(error)).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: 0\r\n${lines.join('')}\r\n`);
  socket.destroySoon();
}

// Encodes why a member refuses to open a stream.

const sameVersion = 'run the same version of quorate on all members';

function refusalHeaders(error: unknown): OutgoingHttpHeaders {
  const message = messageOf(error);
  return { 'quorate-refusal': errorCodeOf(error), 'quorate-reason': percentEncode(message) };
}

/** Reads a refusal from the response headers; undefined when there is none. */
export function errorFromHeaders(headers: IncomingHttpHeaders): ClusterError | undefined {
  const { 'quorate-refusal': code, 'quorate-reason': reason } = headers;
  return code === undefined ? undefined : errorFromCode(String(code), decodeText(String(reason ?? code)));
}

/** The code sent to other members: the error's own, or `remote` for errors other than ClusterError. */
export const errorCodeOf = (error: unknown): string => (error instanceof ClusterError ? error.code : 'remote');

export const errorFromCode = (code: string, message: string): ClusterError =>
  new ClusterError(parseErrorCode(code) ?? 'remote', message);

/**
 * Encodes a text for a header, like grpc-message: percent-encodes everything but printable ASCII, and `%`. Unpaired
 * surrogates are replaced.
 */
export const percentEncode = (text: string): string =>
  text.replace(/\p{Surrogate}/gu, '\ufffd').replace(/[^\x20-\x24\x26-\x7e]+/g, encodeURIComponent);

function decodeText(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

const hostsOf = (peer: Peer): readonly string[] => peer.urls.map((url) => parseAddress(url).host);

/**
 * Whether a certificate, whose chain is verified, belongs to the member `peer` and to no other member in `all`.
 *
 * 1. Its CN is a member's name: it belongs to that member, whatever its SANs are.
 * 2. A DNS SAN is the peer's name (except `localhost`, which all members have, and hosts of other members).
 * 3. For certificates of other tools: a SAN is the host of one of the peer's URLs, and no other member has that host.
 * 4. It has a name that the operator has allowed for members (`allowed`): all members may share such a certificate.
 * 5. It has a wildcard that matches one of the peer's hosts: the members in that domain may share it.
 *
 * A member that has not started yet has no name: it matches any certificate that is valid for its host and belongs to
 * no other member.
 *
 * So members on one machine, which share 127.0.0.1, are distinguished by name, and members with certificates of other
 * tools by address. Example with m1 and m2 at 127.0.0.1 and m3 at 10.0.0.3:
 *
 *   CN=m1, IP:127.0.0.1, DNS:m1     m1, by rule 1
 *   CN=node, IP:127.0.0.1           none: the host is shared
 *   CN=node, IP:10.0.0.3            m3, by rule 3
 *   CN=m2, IP:10.0.0.3              m2, by rule 1, and not m3
 */
export function certificateMatchesPeer(
  certificate: X509Certificate,
  peer: Peer,
  all: readonly Peer[],
  allowed?: AllowedNames,
): boolean {
  const commonName = commonNameOf(certificate);
  if (all.some(({ name }) => name !== '' && name === commonName)) return commonName === peer.name;
  if (allowed !== undefined && hasAllowedName(certificate, allowed)) return true;
  if (hostsOf(peer).some((host) => hasWildcardFor(certificate, host))) return true;
  if (peer.name === '') return certifiesUnnamed(certificate, peer, all);
  const others = all.filter(({ id }) => id !== peer.id).flatMap(hostsOf);
  const nameIsItsOwn = peer.name !== 'localhost' && isIP(peer.name) === 0 && !others.includes(peer.name);
  if (nameIsItsOwn && names(certificate, peer.name)) return true;
  return hostsOf(peer).some((host) => !others.includes(host) && names(certificate, host));
}

function certifiesUnnamed(certificate: X509Certificate, peer: Peer, all: readonly Peer[]): boolean {
  const named = all.filter(({ name }) => name !== '');
  if (named.some((other) => certificateMatchesPeer(certificate, other, all))) return false;
  return hostsOf(peer).some((host) => names(certificate, host));
}

const hasWildcardFor = (certificate: X509Certificate, host: string): boolean =>
  isIP(host) === 0 &&
  certificate.checkHost(host, { subject: 'never', partialWildcards: false })?.startsWith('*.') === true;

const names = (certificate: X509Certificate, host: string): boolean =>
  isIP(host) === 0
    ? certificate.checkHost(host, { subject: 'never', wildcards: false }) !== undefined
    : certificate.checkIP(host) !== undefined;
