import { once } from 'node:events';
import { connect as connectPlain, type Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type Address, parseAddress } from '../address.ts';
import { Deadline } from '../deadline.ts';
import { ClusterError } from '../errors.ts';
import type { Metrics } from '../metrics.ts';
import type { MemberId } from '../numbers.ts';
import type { TlsAdmissionControl } from '../tls/admission.ts';
import { peerCertificateOf } from '../tls/certificate-id.ts';
import { describeHandshakeFailure } from '../tls/handshake-failures.ts';
import type { TlsMaterial } from '../tls/material.ts';
import { assertPeerCertificate, helloHeaders, type PeerIdentity, requestUpgrade } from './handshake.ts';
import type { PeerLimits } from './limits.ts';
import type { Peer } from './network.ts';
import { PeerStream } from './peer-stream.ts';

export interface DialOptions {
  readonly identity: PeerIdentity;
  /** All current members but this one. */
  readonly peers: () => ReadonlyMap<MemberId, Peer>;
  /** Undefined in a cluster without TLS. */
  readonly material: TlsMaterial | undefined;
  /** Checks the certificates that peers present; set together with `material`. */
  readonly admission?: TlsAdmissionControl;
  readonly limits: PeerLimits;
  readonly metrics?: Metrics;
}

/**
 * Connects to a peer and opens a stream that the peer accepts. The stream ends at the latest when `stop` fires.
 * @throws {@link ClusterError} `connection-failed`; `certificate-refused` when the other side is not `peer`; the peer's
 *   reason when it refuses the stream
 */
export async function dial(
  dialing: DialOptions,
  peer: Peer,
  url: string,
  path: string,
  stop: AbortSignal,
): Promise<PeerStream> {
  const deadline = new Deadline(stop, dialing.limits.connectMs);
  const address = parseAddress(url);
  try {
    const socket = await connect(dialing, peer, address, deadline.signal);
    await requestUpgrade(socket, address, path, helloHeaders(dialing.identity, peer.id), deadline.signal);
    const metrics = dialing.metrics?.peer(peer.id);
    const onRoundTrip = (ms: number): void => metrics?.roundTripSeconds.observe(ms / 1000);
    return new PeerStream(addAbortSignal(stop, socket), 'dialled', dialing.limits, onRoundTrip);
  } catch (error) {
    throw error instanceof ClusterError ? error : failed(peer, address, error);
  } finally {
    deadline.clear();
  }
}

/** Like `dial`, trying the peer's URLs in order. */
export async function dialAny(dialing: DialOptions, peer: Peer, path: string, stop: AbortSignal): Promise<PeerStream> {
  let failure: unknown;
  for (const url of peer.urls) {
    try {
      return await dial(dialing, peer, url, path, stop);
    } catch (error) {
      stop.throwIfAborted();
      failure = error;
    }
  }
  throw failure;
}

async function connect(dialing: DialOptions, peer: Peer, address: Address, signal: AbortSignal): Promise<Socket> {
  const socket = address.secure
    ? connectSecurely(dialing, address)
    : connectPlain({ host: address.host, port: address.port });
  socket.setNoDelay(true);
  try {
    await once(socket, address.secure ? 'secureConnect' : 'connect', { signal });
    if (address.secure) await assertServer(dialing, peer, socket as TLSSocket);
    return socket;
  } catch (error) {
    socket.on('error', () => {}).destroy();
    throw error;
  }
}

function connectSecurely({ material }: DialOptions, address: Address): TLSSocket {
  if (material === undefined) {
    throw new ClusterError('certificate-refused', `connecting to ${address.text} needs a certificate for this member`, {
      url: address.text,
    });
  }
  return material.connect(address);
}

// Node has verified the chain, and that the certificate matches the host. Several members may share a host, so this
// checks that the certificate belongs to the expected member.
async function assertServer({ identity, peers, admission }: DialOptions, peer: Peer, socket: TLSSocket): Promise<void> {
  const refusal = await admission?.decide(socket);
  if (refusal !== undefined) {
    const { reason, hint, ...details } = refusal;
    throw new ClusterError('certificate-refused', `refused to connect to ${peer.name}: ${reason}`, {
      ...details,
      hint,
    });
  }
  const certificate = peerCertificateOf(socket);
  if (certificate === undefined) throw new Error('the connection was closed');
  assertPeerCertificate(certificate, peer, [...peers().values(), identity.self], identity.rules);
}

function failed(peer: Peer, { text: url }: Address, error: unknown): ClusterError {
  const cause = error instanceof Error && error.name === 'AbortError' ? error.cause : error;
  const reason = cause instanceof Error ? describeHandshakeFailure(cause) : String(cause);
  const details = { member: peer.id, name: peer.name, url, reason };
  return new ClusterError('connection-failed', `cannot connect to ${peer.name} at ${url}: ${reason}`, {
    ...details,
    cause,
  });
}
