import type { Socket } from 'node:net';
import { ClusterError } from '../errors.ts';
import { FrameReader, frameHeaderBytes, writeFrame } from '../wire/grpc-frames.ts';
import type { PeerLimits } from './limits.ts';

/** The side that opened the connection sends pings; the other side returns them. */
export type ConnectionSide = 'dialled' | 'accepted';

type Limits = Pick<PeerLimits, 'pingMs' | 'maxPingsMissed' | 'maxFrameBytes'>;

interface Reading {
  readonly maxBytes?: number;
  /** Called with the reason when the stream ends because of invalid input. */
  readonly onFailure?: (error: ClusterError) => void;
}

/** An empty frame. Messages are never empty. */
const ping = new Uint8Array();

/**
 * A stream of messages in both directions between two members, on its own connection. It ends when the other side stops
 * answering pings or sends invalid data.
 */
export class PeerStream {
  /** Resolves once the connection has ended, for any reason. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #side: ConnectionSide;
  readonly #limits: Limits;
  readonly #onRoundTrip: (ms: number) => void;
  #givenBytes = 0;
  #goneBytes = 0;
  #missed = 0;
  #pingedAt = 0;
  #onRoom = (): void => {};

  constructor(socket: Socket, side: ConnectionSide, limits: Limits, onRoundTrip: (ms: number) => void = () => {}) {
    this.#socket = socket;
    this.#side = side;
    this.#limits = limits;
    this.#onRoundTrip = onRoundTrip;
    const timer = setInterval(() => this.#look(), limits.pingMs);
    this.closed = new Promise((resolve) => {
      socket.once('close', () => {
        clearInterval(timer);
        resolve();
        this.#onRoom();
      });
    });
    socket.on('error', () => {}).on('drain', () => this.#onRoom());
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed && !this.#socket.writableEnded;
  }

  /** Bytes buffered because the other side or the network is slow. */
  get waitingBytes(): number {
    return this.#socket.writableLength;
  }

  /** Returns false when the caller should wait for `onRoom`. Data written after the end is lost. */
  write(message: Uint8Array): boolean {
    if (!this.isOpen) return true;
    this.#givenBytes += frameHeaderBytes + message.length;
    return writeFrame(this.#socket, message);
  }

  /** Calls back whenever the write buffer has drained, and at the end. There can be only one callback. */
  onRoom(callback: () => void): void {
    this.#onRoom = callback;
  }

  /**
   * Starts reading; call once. An error thrown by `onMessage` ends the stream, and is rethrown unless it is a
   * ClusterError.
   */
  read(onMessage: (message: Buffer) => void, { maxBytes = this.#limits.maxFrameBytes, onFailure }: Reading = {}): void {
    const onFrame = (message: Buffer): void => {
      if (message.length > 0) onMessage(message);
      else if (this.#side === 'dialled') this.#onRoundTrip(performance.now() - this.#pingedAt);
      // Pings are not returned while the write buffer is full: a peer that reads sees the data in it as a sign of life.
      else if (!this.#socket.writableNeedDrain) this.write(ping);
    };
    const reader = new FrameReader(maxBytes, onFrame, true);
    this.#socket.on('data', (chunk: Buffer) => {
      // After `end`, data from the peer no longer counts as a sign of life, so the connection is closed soon.
      if (this.isOpen) this.#missed = 0;
      try {
        reader.push(chunk);
      } catch (error) {
        this.destroy();
        if (!(error instanceof ClusterError)) throw error;
        onFailure?.(error);
      }
    });
  }

  /**
   * Reads one message at a time and pauses the socket meanwhile, so that only messages received together are buffered.
   * Resolves when `take` returns `enough` or the stream has ended; rejects with the error thrown by `take`. Later
   * messages are ignored.
   */
  async readSlowly(take: (message: Buffer) => Promise<'more' | 'enough'>, reading?: Reading): Promise<void> {
    const waiting: Buffer[] = [];
    let isDone = false;
    let come = (): void => {};
    this.read((message) => {
      if (isDone) return;
      waiting.push(message);
      this.#socket.pause();
      come();
    }, reading);
    // Attached once instead of per message, because a pending promise keeps all of its callbacks in memory.
    void this.closed.then(() => come());
    const next = async (): Promise<Buffer | undefined> => {
      if (waiting.length === 0 && !this.#socket.closed) {
        const some = new Promise<void>((resolve) => {
          come = resolve;
        });
        this.#socket.resume();
        await some;
      }
      return waiting.shift();
    };
    try {
      for (let message = await next(); message !== undefined; message = await next()) {
        if ((await take(message)) === 'enough') return;
      }
    } finally {
      isDone = true;
      this.#socket.resume();
    }
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Closes the connection after all buffered data was sent. */
  end(): void {
    this.#socket.end();
  }

  /**
   * Checks that the peer is alive. It counts missed pings instead of measuring time, so that a peer is not blamed when
   * this process was busy. No ping counts as missed while this side is not reading.
   */
  #look(): void {
    if (this.#socket.isPaused() || this.#hasMoved()) this.#missed = 0;
    if (this.#missed >= this.#limits.maxPingsMissed) this.destroy();
    this.#missed += 1;
    if (this.#side === 'accepted') return;
    this.#pingedAt = performance.now();
    this.write(ping);
  }

  /**
   * Whether buffered data was sent since the last check. That shows that the peer is alive, although the ping still
   * waits behind the data.
   */
  #hasMoved(): boolean {
    const before = this.#goneBytes;
    this.#goneBytes = this.#givenBytes - this.#socket.writableLength;
    return this.#socket.writableLength > 0 && this.#goneBytes > before;
  }
}
