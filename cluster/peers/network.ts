import type { ByteSource } from '../byte-source.ts';
import type { MemberId } from '../numbers.ts';
import type { Message, SnapshotMetadata } from '../raft/types.ts';

/** A member as the network knows it: its URLs, and the name that its certificate must have. */
export interface Peer {
  readonly id: MemberId;
  readonly name: string;
  /** `https://host:port`, or `http://` in a cluster without TLS; tried in order. */
  readonly urls: readonly string[];
}

export type RpcHandler = (from: MemberId, request: Uint8Array) => Promise<Uint8Array>;
/** Whether `now` differs from `before` only by the name that the member published at its first start. */
export const isSamePeerNowNamed = (before: Peer, now: Peer): boolean =>
  before.id === now.id && before.name === '' && before.urls.join() === now.urls.join();

/**
 * The connections between members, as the driver uses them. Messages may be lost or repeated, but never changed;
 * between two members they stay in order while a connection lasts. That is all raft requires. Only `propose` must not
 * be repeated, because it would be applied twice.
 */
export interface PeerNetwork {
  /**
   * Sends all messages of one turn of the driver's loop, with one write per peer. Never blocks or throws. Each peer has
   * a bounded queue: when it is full, messages are dropped, appends first, and the peer is reported unreachable. The
   * entries' bytes are encoded later and must not change.
   */
  send(messages: readonly Message[]): void;
  /** Whether a peer is connected. Messages to a disconnected peer wait in a small queue, which drops the oldest. */
  canSend(to: MemberId): boolean;
  /**
   * Calls back with each batch from a peer; `from` is verified, `to` is this member. There can be only one callback.
   * Until it is set, this member neither connects to peers nor accepts their connections; the peers keep their messages
   * and retry soon.
   */
  onMessages(callback: (messages: readonly Message[]) => void): void;
  /**
   * Calls back when a message to a peer was lost or its connection broke; at most once until a message gets through
   * again.
   */
  onUnreachable(callback: (id: MemberId) => void): void;
  /** Calls back when a peer's connection has broken and a new one is refused: its process has probably ended. */
  onStopped(callback: (id: MemberId) => void): void;
  /**
   * Sends a snapshot over its own connection. Resolves once the receiver has verified it, and the receiver's
   * `onSnapshot` callback has resolved. The source must stay open until then. The caller reports the result to raft.
   * @throws {@link ClusterError} `connection-failed`, `snapshot-damaged`, `stopped`; `cancelled` if the peer was
   *   removed
   */
  sendSnapshot(
    to: MemberId,
    mark: SnapshotMetadata,
    source: ByteSource,
    onProgress?: OnSnapshotProgress,
  ): Promise<void>;
  /**
   * Calls back with a complete, verified and synced file in the snapshot folder, which the callback takes over. The
   * sender waits for the callback; if it rejects, so does the sender's `sendSnapshot`, and the file is removed if it
   * still exists.
   */
  onSnapshot(callback: (from: MemberId, mark: SnapshotMetadata, file: string) => Promise<void>): void;
  /**
   * Sends an RPC outside of raft to a peer. The peer may have received it even if this rejects.
   * @throws {@link ClusterError} `connection-failed`, `timeout`, `too-many-requests`, `cancelled`, or the error that
   *   the peer's callback threw
   */
  ask(to: MemberId, topic: string, request: Uint8Array): Promise<Uint8Array>;
  /** Answers peers' requests on a topic; `from` is verified. One callback per topic. */
  onRequest(topic: string, answer: RpcHandler): void;
  /**
   * Replaces the list of the other members: connects to new members, disconnects from those that are no longer listed,
   * and keeps all other connections. Members in `removed` are told of their removal when they connect.
   */
  setPeers(peers: readonly Peer[], removed?: ReadonlySet<MemberId>): void;
  /** Calls back whenever a member reports that this member was removed from the cluster. */
  onRemoved(callback: (by: MemberId) => void): void;
  /** Calls back when an unknown member was rejected, with the URLs that it claims to have. */
  onStranger(callback: (stranger: Peer) => void): void;
  /** How long the current connection to a peer has existed, in ms; 0 without a connection. */
  connectedMs(id: MemberId): number;
  /** Stops listening and closes all streams, within a bounded time. No callbacks follow. */
  close(): Promise<void>;
}

export type OnSnapshotProgress = (sentBytes: number, totalBytes: number) => void;
