// A TLS handshake with P-384 occupies the member's thread for about 10 ms. A thousand at once would delay heartbeats
// and requests for seconds, and would all finish too late. So handshakes begin one at a time, between other work.

import type { Socket } from 'node:net';

/** Concurrent handshakes per remote address. A machine with many clients has to finish these before it gets more. */
const maxActivePerAddress = 16;
/**
 * If none of an address's handshakes ends within this time, they stop counting, so that they don't block later ones.
 */
const stalledMs = 1000;

interface Origin {
  readonly waiting: Set<Socket>;
  readonly active: Set<Socket>;
  readonly stallTimer: NodeJS.Timeout;
}

/** Begins one TLS handshake in each turn of the event loop. Remote addresses take turns. */
export class HandshakeQueue {
  /** The address that was served longest ago is first. */
  readonly #origins = new Map<string, Origin>();
  readonly #addresses = new WeakMap<Socket, string>();
  readonly #begin: (socket: Socket) => void;
  #isScheduled = false;

  constructor(begin: (socket: Socket) => void) {
    this.#begin = begin;
  }

  /** @param socket - a socket whose first TLS record has arrived */
  add(socket: Socket): void {
    const address = socket.remoteAddress ?? '';
    const origin = this.#origins.get(address) ?? this.#addOrigin(address);
    origin.waiting.add(socket);
    this.#addresses.set(socket, address);
    socket.once('close', () => this.finish(socket));
    this.#schedule();
  }

  /** Reports that the handshake of a socket has ended. */
  finish(socket: Socket): void {
    const address = this.#addresses.get(socket) ?? '';
    const origin = this.#origins.get(address);
    if (origin === undefined) return;
    origin.waiting.delete(socket);
    if (origin.active.delete(socket)) origin.stallTimer.refresh();
    this.#continueWith(address, origin);
  }

  #addOrigin(address: string): Origin {
    const releaseStalled = (): void => {
      origin.active.clear();
      this.#continueWith(address, origin);
    };
    const origin: Origin = {
      waiting: new Set(),
      active: new Set(),
      stallTimer: setInterval(releaseStalled, stalledMs).unref(),
    };
    this.#origins.set(address, origin);
    return origin;
  }

  #continueWith(address: string, { waiting, active, stallTimer }: Origin): void {
    if (waiting.size > 0) this.#schedule();
    else if (active.size === 0) {
      clearInterval(stallTimer);
      this.#origins.delete(address);
    }
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#beginNext();
    });
  }

  #beginNext(): void {
    for (const [address, origin] of this.#origins) {
      const [socket] = origin.waiting;
      if (socket === undefined || origin.active.size >= maxActivePerAddress) continue;
      this.#origins.delete(address);
      this.#origins.set(address, origin);
      origin.waiting.delete(socket);
      origin.active.add(socket);
      this.#schedule();
      if (!socket.destroyed) this.#begin(socket);
      return;
    }
  }
}
