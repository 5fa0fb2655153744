import type { X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { remoteAddressOf } from '../address.ts';
import { ClusterError, hasCode } from '../errors.ts';
import { type Logger, RateLimitedLog } from '../logger.ts';
import type { MemberId } from '../numbers.ts';
import { peerCertificateOf } from '../tls/certificate-id.ts';
import {
  acceptUpgrade,
  authenticatePeer,
  certificateMatchesPeer,
  isUpgrade,
  type PeerIdentity,
  peerFromHeaders,
  rejectUpgrade,
} from './handshake.ts';
import type { PeerLimits } from './limits.ts';
import { isSamePeerNowNamed, type Peer } from './network.ts';
import { messagesPath } from './peer-link.ts';
import { PeerStream } from './peer-stream.ts';

interface InboundOptions {
  readonly identity: PeerIdentity;
  /** Undefined until this member knows the others. */
  readonly peers: () => ReadonlyMap<MemberId, Peer> | undefined;
  readonly isRemoved: (id: MemberId) => boolean;
  readonly limits: PeerLimits;
  readonly logger: Logger;
  /** Handles accepted streams, by path. */
  readonly methods: Readonly<Record<string, (stream: PeerStream, peer: Peer) => void>>;
  readonly onPeer: (peer: Peer) => void;
  /** Called when a peer presents another certificate than on its previous message stream. */
  readonly onNewCertificate: (peer: Peer) => void;
  readonly onStranger: (stranger: Peer) => void;
}

/** Streams opened by other members. Each one is accepted for a single member, by its certificate. */
export class InboundStreams {
  readonly #options: InboundOptions;
  readonly #log: RateLimitedLog;
  readonly #streams = new Map<Socket, Peer>();
  readonly #messageSockets = new Map<MemberId, Socket>();
  readonly #fingerprints = new Map<MemberId, string | undefined>();

  constructor(options: InboundOptions) {
    this.#options = options;
    this.#log = new RateLimitedLog(options.logger);
  }

  /**
   * Handles a request to open a stream. The TLS handshake is complete.
   * @param head - the bytes received after the request
   */
  serve(request: IncomingMessage, socket: Socket, head: Buffer): void {
    socket.on('error', () => {});
    try {
      const { identity, isRemoved, onPeer, limits } = this.#options;
      const serve = this.#method(request);
      const peers = this.#options.peers();
      if (peers === undefined) throw new ClusterError('stopped', 'this member is still starting');
      const certificate = certificateIn(socket);
      const peer = authenticatePeer(request.headers, identity, peers, certificate, isRemoved);
      this.#streams.set(socket, peer);
      socket.once('close', () => this.#streams.delete(socket));
      acceptUpgrade(socket, head);
      serve(new PeerStream(socket, 'accepted', limits), peer);
      onPeer(peer);
      if (request.url !== messagesPath) return;
      this.#watchForClone(socket, peer);
      this.#noteCertificate(peer, certificate?.fingerprint256);
    } catch (error) {
      this.#refuse(request, socket, error);
    }
  }

  #noteCertificate(peer: Peer, fingerprint: string | undefined): void {
    const previous = this.#fingerprints.get(peer.id);
    this.#fingerprints.set(peer.id, fingerprint);
    if (previous !== undefined && previous !== fingerprint) this.#options.onNewCertificate(peer);
  }

  /**
   * Detects two processes with the same member id. After a normal reconnect the old stream times out, so two streams
   * that stay open mean two processes.
   */
  #watchForClone(socket: Socket, { id, name }: Peer): void {
    const previous = this.#messageSockets.get(id);
    this.#messageSockets.set(id, socket);
    if (previous === undefined || previous.destroyed) return;
    const { pingMs, maxPingsMissed } = this.#options.limits;
    const check = (): void => {
      if (previous.destroyed || socket.destroyed) return;
      const addresses = [previous, socket].map(remoteAddressOf);
      const hint = 'stop the process that runs on a copy of its data';
      this.#log.warn('a member is connected twice', { 'remote-peer-id': id, name, addresses, hint });
    };
    setTimeout(check, pingMs * (maxPingsMissed + 3)).unref();
  }

  /** Closes the streams of members that were removed or changed. */
  recertify(): void {
    const peers = this.#options.peers();
    for (const [socket, peer] of this.#streams) {
      const now = peers?.get(peer.id);
      if (now === peer) continue;
      if (now !== undefined && isSamePeerNowNamed(peer, now) && this.#isStill(socket, now))
        this.#streams.set(socket, now);
      else socket.destroy();
    }
  }

  #isStill(socket: Socket, peer: Peer): boolean {
    const certificate = certificateIn(socket);
    const { identity, peers } = this.#options;
    const all = [...(peers()?.values() ?? []), identity.self];
    return certificate === undefined || certificateMatchesPeer(certificate, peer, all, identity.rules?.allowed);
  }

  close(): void {
    for (const socket of this.#streams.keys()) socket.destroy();
  }

  #method({ headers, url: path = '' }: IncomingMessage) {
    if (!isUpgrade(headers))
      throw new ClusterError('invalid-argument', `upgrade to ${headers.upgrade} is not supported`);
    const serve = Object.hasOwn(this.#options.methods, path) ? this.#options.methods[path] : undefined;
    if (serve !== undefined) return serve;
    throw new ClusterError('invalid-argument', `unknown method ${path}`, { path });
  }

  #refuse({ headers }: IncomingMessage, socket: Socket, error: unknown): void {
    rejectUpgrade(socket, error);
    if (hasCode(error, 'stopped')) return;
    if (hasCode(error, 'member-not-found')) this.#options.onStranger(peerFromHeaders(headers));
    const from = headers['quorate-from'];
    const hint = error instanceof ClusterError && error.hint !== undefined ? { hint: error.hint } : {};
    const fields = { 'remote-addr': remoteAddressOf(socket), from, error, ...hint };
    this.#log.warn('refused a stream from another member; its messages are dropped', fields);
  }
}

function certificateIn(socket: Socket): X509Certificate | undefined {
  if (!(socket instanceof TLSSocket)) return undefined;
  const certificate = peerCertificateOf(socket);
  if (certificate !== undefined && socket.authorized) return certificate;
  throw new ClusterError('certificate-refused', 'the connection has no verified certificate');
}
