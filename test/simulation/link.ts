import { bytesOfMessage } from '../../cluster/peers/codec.ts';
import { defaultLimits, SendQueue } from '../../cluster/peers/limits.ts';
import type { Message } from '../../cluster/raft/types.ts';

interface Wire {
  /** Calls back after the time that this many bytes take. */
  transmit(bytes: number, done: () => void): void;
  deliver(message: Message): void;
}

/** A connection with limited bandwidth. It sends one batch at a time, from the transport's own queue. */
export class SimulatedLink {
  readonly #queue = new SendQueue();
  readonly #wire: Wire;
  #isBusy = false;

  constructor(wire: Wire) {
    this.#wire = wire;
  }

  /** Returns how many messages the queue has dropped. */
  send(messages: readonly Message[]): number {
    const dropped = this.#queue.push(messages, defaultLimits.queue);
    this.#flush();
    return dropped;
  }

  #flush(): void {
    if (this.#isBusy || this.#queue.length === 0) return;
    this.#isBusy = true;
    const batch = this.#queue.take(defaultLimits.batchBytes);
    const bytes = batch.reduce((sum, message) => sum + bytesOfMessage(message), 0);
    this.#wire.transmit(bytes, () => {
      for (const message of batch) this.#wire.deliver(message);
      this.#isBusy = false;
      this.#flush();
    });
  }
}
