import type { Message } from '../raft/types.ts';
import { bytesOfMessage } from './codec.ts';

export interface PeerLimits {
  /** The time limit for connecting, the TLS handshake and opening a stream. */
  readonly connectMs: number;
  readonly answerMs: number;
  /** A peer that misses this many pings in a row is disconnected, after about `pingMs * (maxPingsMissed + 1)`. */
  readonly pingMs: number;
  readonly maxPingsMissed: number;
  /** Delay between connection attempts: short at first, because members start together, then growing. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /**
   * Limits for the messages that wait for a peer. A disconnected peer has a small queue, because only the newest
   * messages are worth sending later.
   */
  readonly queue: SendQueueLimits;
  readonly queueDisconnected: SendQueueLimits;
  /** How many bytes a stream may buffer before messages wait in the queue. */
  readonly maxStreamBytes: number;
  /** Approximate size of a batch. It never exceeds `maxFrameBytes`, which the receiver enforces. */
  readonly batchBytes: number;
  readonly maxFrameBytes: number;
  readonly snapshotChunkBytes: number;
}

const mebibyte = 1024 ** 2;

/**
 * How much unacknowledged data a member may send to a peer, as a leader's entries or a follower's proposals. Every
 * queue that the data passes holds several windows, so a sender waits before anything has to be dropped.
 */
export const defaultWindowBytes = 8 * mebibyte;

export const defaultLimits: PeerLimits = {
  connectMs: 3000,
  answerMs: 5000,
  pingMs: 1000,
  maxPingsMissed: 3,
  retryMinMs: 20,
  retryMaxMs: 1000,
  // Four windows, because tiny entries take almost twice their size in the queue, and the last message may exceed a
  // window.
  queue: { maxMessages: 65_536, maxBytes: 4 * defaultWindowBytes },
  queueDisconnected: { maxMessages: 64, maxBytes: mebibyte },
  maxStreamBytes: mebibyte,
  batchBytes: mebibyte,
  maxFrameBytes: 64 * mebibyte,
  snapshotChunkBytes: 256 * 1024,
};

/** The largest entry that members of every version accept from a peer. */
export const maxReplicatedEntryBytes = defaultLimits.maxFrameBytes - mebibyte;

interface SendQueueLimits {
  readonly maxMessages: number;
  readonly maxBytes: number;
}

const carriesEntries = (message: Message): boolean => message.kind === 'append' && message.entries.length > 0;

/**
 * Messages waiting for one peer. The senders' windows keep it from filling while the connection works. When it is full,
 * the oldest appends are dropped first, because raft repeats them; then the oldest other messages.
 */
export class SendQueue {
  #messages: Message[] = [];
  #bytes = 0;

  get length(): number {
    return this.#messages.length;
  }

  /** Adds messages. Returns how many were dropped. */
  push(messages: readonly Message[], limits: SendQueueLimits): number {
    for (const message of messages) {
      this.#messages.push(message);
      this.#bytes += bytesOfMessage(message);
    }
    const before = this.#messages.length;
    this.#drop(limits, carriesEntries);
    this.#drop(limits, () => true);
    return before - this.#messages.length;
  }

  /** Removes the oldest messages, about `maxBytes` in total, but at least one if there is any. */
  take(maxBytes: number): readonly Message[] {
    let bytes = 0;
    const end = this.#messages.findIndex((message, at) => {
      bytes += bytesOfMessage(message);
      return at > 0 && bytes > maxBytes;
    });
    const taken = end < 0 ? this.#messages : this.#messages.slice(0, end);
    this.#messages = end < 0 ? [] : this.#messages.slice(end);
    this.#bytes -= taken.reduce((sum, message) => sum + bytesOfMessage(message), 0);
    return taken;
  }

  #drop({ maxMessages, maxBytes }: SendQueueLimits, mayGo: (message: Message) => boolean): void {
    let left = this.#messages.length;
    if (left <= maxMessages && this.#bytes <= maxBytes) return;
    // One message may exceed the limit. Otherwise a large entry could never be replicated, nor any entry after it.
    const largest = this.#messages.reduce((most, message) => Math.max(most, bytesOfMessage(message)), 0);
    const allowedBytes = largest > maxBytes / 2 ? maxBytes + largest : maxBytes;
    this.#messages = this.#messages.filter((message) => {
      if ((left <= maxMessages && this.#bytes <= allowedBytes) || !mayGo(message)) return true;
      left -= 1;
      this.#bytes -= bytesOfMessage(message);
      return false;
    });
  }
}
