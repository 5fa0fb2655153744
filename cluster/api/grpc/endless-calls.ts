import type { ServedMethod, ServerCall } from '../context.js';
import type { Status } from '../grpc-headers.js';

/**
 * The calls that a stopping member cannot wait for, over gRPC or the gateway: watches, lease renewals, observers of
 * elections, and waits for a lock or an election. Their clients are told to continue at another member.
 */
export class EndlessCalls {
  readonly #streams = new Set<ServerCall>();
  /** Each with the end of its handler. */
  readonly #waits = new Map<ServerCall, Promise<void>>();
  #dismissal: Status | undefined;

  /** Wraps a method, so that `dismiss` reaches its calls. */
  track(method: ServedMethod): ServedMethod {
    if (method.kind === 'bidirectional') {
      const serve: typeof method.serve = (messages, call) => this.#runStream(call, method.serve(messages, call));
      return { ...method, serve };
    }
    const serve: typeof method.serve = (message, call) => {
      const done = method.serve(message, call);
      return method.kind === 'stream' ? this.#runStream(call, done) : this.#runWait(call, done);
    };
    return { ...method, serve };
  }

  /** Ends these calls with the status, including any that begin later. */
  dismiss(status: Status): void {
    this.#dismissal = status;
    for (const call of this.#streams) call.abandon(status);
    // A waiter first deletes its key. If it responded earlier, the client could find that key through another member,
    // get the lock, and then lose it unnoticed.
    for (const call of this.#waits.keys()) call.interrupt(status);
  }

  /** Resolves once the current waiters have deleted their keys, including those whose client has disconnected. */
  async cleanedUp(): Promise<void> {
    await Promise.all(this.#waits.values());
  }

  async #runStream(call: ServerCall, done: Promise<void>): Promise<void> {
    this.#streams.add(call);
    if (this.#dismissal !== undefined) call.abandon(this.#dismissal);
    await done;
    this.#streams.delete(call);
  }

  async #runWait(call: ServerCall, done: Promise<void>): Promise<void> {
    this.#waits.set(call, done);
    if (this.#dismissal !== undefined) call.interrupt(this.#dismissal);
    await done;
    this.#waits.delete(call);
  }
}
