import { rm } from 'node:fs/promises';
import type { RequestListener } from 'node:http';
import type { Address } from '../address.ts';
import type { ByteSource } from '../byte-source.ts';
import { ClusterError } from '../errors.ts';
import { Listener } from '../listener/listener.ts';
import type { Logger } from '../logger.ts';
import { Metrics } from '../metrics.ts';
import type { MemberId } from '../numbers.ts';
import type { Message, SnapshotMetadata } from '../raft/types.ts';
import { TlsAdmissionControl } from '../tls/admission.ts';
import type { TlsMaterial } from '../tls/material.ts';
import { BatchEncoder } from './batch-encoder.ts';
import { decodeBatch } from './codec.ts';
import type { DialOptions } from './dial.ts';
import type { PeerIdentity } from './handshake.ts';
import { InboundStreams } from './inbound.ts';
import { defaultLimits, type PeerLimits } from './limits.ts';
import {
  isSamePeerNowNamed,
  type OnSnapshotProgress,
  type Peer,
  type PeerNetwork,
  type RpcHandler,
} from './network.ts';
import { messagesPath, PeerLink } from './peer-link.ts';
import type { PeerStream } from './peer-stream.ts';
import { encodeRpcError, encodeRpcResponse, RpcClient, rpcPath, serveRpc } from './rpc.ts';
import { receiveSnapshot, removeStaleSnapshots, sendSnapshot, snapshotPath } from './snapshots.ts';

export interface PeerNetworkOptions extends PeerIdentity {
  readonly listen: readonly Address[];
  /** This member's certificate. The caller closes it. Undefined in a cluster without TLS. */
  readonly material?: TlsMaterial;
  /** The certificate for outgoing connections, if it differs from `material`. */
  readonly dialMaterial?: TlsMaterial;
  /** Folder for received snapshots. Unfinished files in it are removed at the start. */
  readonly snapshotFolder: string;
  readonly logger: Logger;
  /** Handles other HTTP/1.1 requests on the peer port. Default: 404. */
  readonly serveHttp1?: RequestListener;
  readonly limits?: Partial<PeerLimits>;
  readonly metrics?: Metrics;
}

/**
 * Connection limits of the peer port, within the file descriptors reserved for it. Each member needs only a few
 * connections. Non-members never complete the handshake, and the oldest pending connection is closed for a new one, so
 * they cannot lock members out.
 */
const portLimits = { maxConnections: 128, maxPending: 64 };

/** This member's connections to a peer. */
interface Connections {
  readonly link: PeerLink;
  readonly requests: RpcClient;
  /** Aborts these connections and any snapshot transfer. */
  readonly stop: AbortController;
}

type OnMessages = (messages: readonly Message[]) => void;
type OnSnapshot = (from: MemberId, mark: SnapshotMetadata, file: string) => Promise<void>;

/** A snapshot is the only request on its stream, so its response has a fixed id. */
const snapshotId = 1;

/** PeerNetwork over TCP with mutual TLS. README.md describes how members verify each other. */
export class TcpPeerNetwork implements PeerNetwork {
  readonly #options: PeerNetworkOptions;
  readonly #dialing: DialOptions;
  readonly #admission: TlsAdmissionControl | undefined;
  readonly #inbound: InboundStreams;
  readonly #metrics: Metrics;
  readonly #stopRenewing: (() => void) | undefined;
  readonly #connections = new Map<MemberId, Connections>();
  readonly #topics = new Map<string, RpcHandler>();
  readonly #receiving = new Map<MemberId, PeerStream>();
  #closed = false;
  #listeners: readonly Listener[] = [];
  #peers: ReadonlyMap<MemberId, Peer> | undefined;
  #onMessages: OnMessages | undefined;
  #onUnreachable: (id: MemberId) => void = () => {};
  #onStopped: (id: MemberId) => void = () => {};
  #onSnapshot: OnSnapshot | undefined;
  #onRemoved: (by: MemberId) => void = () => {};
  #onStranger: (stranger: Peer) => void = () => {};
  #removed: ReadonlySet<MemberId> = new Set();

  /** @throws {@link ClusterError} `address-in-use`, `flag-refused` */
  static async open(options: PeerNetworkOptions): Promise<TcpPeerNetwork> {
    const network = new TcpPeerNetwork(options);
    await removeStaleSnapshots(options.snapshotFolder);
    try {
      for (const address of options.listen)
        network.#listeners = [...network.#listeners, await network.#listen(address)];
      return network;
    } catch (error) {
      await network.close();
      throw error;
    }
  }

  private constructor(options: PeerNetworkOptions) {
    this.#options = options;
    const limits = { ...defaultLimits, ...options.limits };
    const metrics = options.metrics ?? new Metrics();
    this.#metrics = metrics;
    // Undefined until this member is ready for messages.
    const peers = () => (this.#onMessages === undefined ? undefined : this.#peers);
    this.#admission = admissionOf(options);
    this.#dialing = {
      identity: options,
      peers: () => this.#peers ?? new Map(),
      material: options.dialMaterial ?? options.material,
      ...(this.#admission === undefined ? {} : { admission: this.#admission }),
      limits,
      metrics,
    };
    this.#inbound = new InboundStreams({
      identity: options,
      peers,
      isRemoved: (id) => this.#removed.has(id),
      limits,
      logger: options.logger,
      methods: {
        [messagesPath]: (stream, peer) => this.#receive(stream, peer),
        [rpcPath]: (stream, peer) => serveRpc(stream, peer, this.#topics),
        [snapshotPath]: (stream, peer) => void this.#receiveSnapshot(stream, peer),
      },
      onPeer: (peer) => this.#connections.get(peer.id)?.link.retryNow(),
      onNewCertificate: (peer) => void this.#connections.get(peer.id)?.link.renew(),
      onStranger: (stranger) => this.#onStranger(stranger),
    });
    this.#stopRenewing = this.#dialing.material?.onNewCertificate(() => {
      for (const { link } of this.#connections.values()) void link.renew();
    });
  }

  /** The listen addresses, with the ports that the system chose. */
  get addresses(): readonly Address[] {
    return this.#listeners.map(({ address }) => address);
  }

  send(messages: readonly Message[]): void {
    const encoder = new BatchEncoder();
    for (const [to, own] of byReceiver(messages)) this.#connections.get(to)?.link.send(own, encoder);
  }

  canSend(to: MemberId): boolean {
    return this.connectedMs(to) > 0;
  }

  onMessages(callback: OnMessages): void {
    const isFirst = this.#onMessages === undefined;
    this.#onMessages = callback;
    if (isFirst) for (const peer of this.#peers?.values() ?? []) this.#meet(peer);
  }

  onUnreachable(callback: (id: MemberId) => void): void {
    this.#onUnreachable = callback;
  }

  onStopped(callback: (id: MemberId) => void): void {
    this.#onStopped = callback;
  }

  onSnapshot(callback: OnSnapshot): void {
    this.#onSnapshot = callback;
  }

  onRemoved(callback: (by: MemberId) => void): void {
    this.#onRemoved = callback;
  }

  onStranger(callback: (stranger: Peer) => void): void {
    this.#onStranger = callback;
  }

  connectedMs(id: MemberId): number {
    return this.#connections.get(id)?.link.connectedMs ?? 0;
  }

  async sendSnapshot(
    to: MemberId,
    mark: SnapshotMetadata,
    source: ByteSource,
    onProgress?: OnSnapshotProgress,
  ): Promise<void> {
    const { link, stop } = this.#connectionsTo(to);
    await this.#measured(to, () => sendSnapshot(this.#dialing, link.peer, { mark, source, onProgress }, stop.signal));
  }

  async #measured(to: MemberId, send: () => Promise<void>): Promise<void> {
    const metrics = this.#metrics.peer(to);
    const began = performance.now();
    metrics.snapshotsBeingSent += 1;
    try {
      await send();
      metrics.snapshotsSent += 1;
      metrics.snapshotSendSeconds.observe((performance.now() - began) / 1000);
    } catch (error) {
      metrics.snapshotSendFailures += 1;
      throw error;
    } finally {
      metrics.snapshotsBeingSent -= 1;
    }
  }

  async ask(to: MemberId, topic: string, request: Uint8Array): Promise<Uint8Array> {
    return this.#connectionsTo(to).requests.ask(topic, request);
  }

  #connectionsTo(to: MemberId): Connections {
    const connections = this.#connections.get(to);
    if (connections !== undefined) return connections;
    throw new ClusterError('cancelled', `member ${to} is not a peer`, { member: to });
  }

  onRequest(topic: string, answer: RpcHandler): void {
    this.#topics.set(topic, answer);
  }

  setPeers(peers: readonly Peer[], removed: ReadonlySet<MemberId> = new Set()): void {
    this.#removed = removed;
    const next = new Map(peers.map((peer) => [peer.id, this.#unchanged(peer) ?? peer]));
    const before = this.#peers ?? new Map<MemberId, Peer>();
    this.#peers = next;
    for (const [id, peer] of before) {
      const now = next.get(id);
      if (now === peer) continue;
      if (now !== undefined && isSamePeerNowNamed(peer, now)) this.#rename(now);
      else this.#forget(peer, new ClusterError('cancelled', `${peer.name} is no longer a peer`));
    }
    for (const [id, peer] of next) if (!this.#connections.has(id)) this.#meet(peer);
    this.#inbound.recertify();
  }

  async close(): Promise<void> {
    const reason = new ClusterError('stopped', 'this member is stopping');
    this.#closed = true;
    for (const peer of this.#peers?.values() ?? []) this.#forget(peer, reason);
    this.#stopRenewing?.();
    this.#inbound.close();
    this.#admission?.close();
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  #listen(address: Address): Promise<Listener> {
    const { material, rules = {}, logger, serveHttp1 } = this.#options;
    return Listener.open({
      address,
      endpoint: 'peer',
      ...(material === undefined ? {} : { tls: { material, requireClientCertificate: true, rules } }),
      serveUpgrade: (request, socket, head) => this.#inbound.serve(request, socket, head),
      serveHttp1: serveHttp1 ?? ((_, response) => response.writeHead(404).end()),
      logger,
      limits: portLimits,
    });
  }

  #unchanged(peer: Peer): Peer | undefined {
    const known = this.#peers?.get(peer.id);
    return known?.name === peer.name && known.urls.join() === peer.urls.join() ? known : undefined;
  }

  // Connects to a peer, but not before this member accepts messages, because the peer connects back at once.
  #meet(peer: Peer): void {
    if (this.#onMessages === undefined || this.#closed) return;
    const events = {
      unreachable: () => this.#onUnreachable(peer.id),
      stopped: () => this.#onStopped(peer.id),
      removed: () => this.#onRemoved(peer.id),
    };
    const stop = new AbortController();
    this.#connections.set(peer.id, {
      link: new PeerLink(peer, this.#dialing, this.#options.logger, events, stop.signal),
      requests: new RpcClient(peer, this.#dialing, stop.signal),
      stop,
    });
  }

  #rename(peer: Peer): void {
    const connections = this.#connections.get(peer.id);
    if (connections !== undefined) [connections.link.peer, connections.requests.peer] = [peer, peer];
  }

  #forget(peer: Peer, reason: ClusterError): void {
    this.#connections.get(peer.id)?.stop.abort(reason);
    this.#connections.delete(peer.id);
  }

  #receive(stream: PeerStream, peer: Peer): void {
    const { self, logger } = this.#options;
    const metrics = this.#metrics.peer(peer.id);
    const onMessage = (message: Buffer): void => {
      metrics.receivedBytes += message.length;
      const messages = decodeBatch(message, peer.id, self.id);
      if (!this.#closed) this.#onMessages?.(messages);
    };
    const onFailure = (error: ClusterError): void => {
      metrics.receiveFailures += 1;
      logger.warn('cannot decode a message of a peer', { 'remote-peer-id': peer.id, error });
    };
    stream.read(onMessage, { onFailure });
  }

  async #receiveSnapshot(stream: PeerStream, peer: Peer): Promise<void> {
    // A new snapshot from the same peer replaces an unfinished one.
    this.#receiving.get(peer.id)?.destroy();
    this.#receiving.set(peer.id, stream);
    const metrics = this.#metrics.peer(peer.id);
    const began = performance.now();
    metrics.snapshotsBeingReceived += 1;
    try {
      const { mark, file } = await receiveSnapshot(stream, peer, this.#options.snapshotFolder);
      await this.#handOver(peer, mark, file);
      metrics.snapshotsReceived += 1;
      metrics.snapshotReceiveSeconds.observe((performance.now() - began) / 1000);
      stream.write(encodeRpcResponse(snapshotId));
    } catch (error) {
      metrics.snapshotReceiveFailures += 1;
      this.#options.logger.warn('failed to receive a snapshot', { 'remote-peer-id': peer.id, name: peer.name, error });
      stream.write(encodeRpcError(snapshotId, error));
    } finally {
      stream.end();
      metrics.snapshotsBeingReceived -= 1;
      if (this.#receiving.get(peer.id) === stream) this.#receiving.delete(peer.id);
    }
  }

  async #handOver(peer: Peer, mark: SnapshotMetadata, file: string): Promise<void> {
    try {
      if (this.#onSnapshot === undefined || this.#closed)
        throw new ClusterError('stopped', 'this member does not accept snapshots');
      await this.#onSnapshot(peer.id, mark, file);
    } catch (error) {
      await rm(file, { force: true });
      throw error;
    }
  }
}

/** The certificate checks for outgoing connections. They skip the peer's address, because this member chose it. */
function admissionOf({ material, rules = {}, logger }: PeerNetworkOptions): TlsAdmissionControl | undefined {
  const { allowed } = rules;
  const asked = allowed === undefined ? {} : { allowed };
  return material === undefined
    ? undefined
    : new TlsAdmissionControl({ material, rules: asked, forMembers: true, logger });
}

const byReceiver = (messages: readonly Message[]): ReadonlyMap<MemberId, readonly Message[]> =>
  Map.groupBy(messages, ({ to }) => to);
