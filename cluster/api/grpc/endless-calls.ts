import { ClusterError, grpcCodes, toGrpcStatus } from '../../errors.ts';
import type { ServedMethod, ServerCall } from '../context.ts';
import type { Status } from '../grpc-headers.ts';
import { drainLimits } from '../limits.ts';

const stopped = toGrpcStatus(new ClusterError('stopped', 'this member is stopping'));

/**
 * This differs from etcd's text, `server stopped`, which the Go client converts to an error that `KeepAliveOnce` does
 * not retry.
 */
const renewElsewhere: Status = { code: grpcCodes.UNAVAILABLE, text: 'this member is stopping' };

/** How a stopping member ends each kind of call. */
const endings = {
  stream: (call: ServerCall): void => call.abandon(stopped),

  /**
   * A call that waits for a lock or an election deletes its key before it responds. Otherwise the client could find
   * that key through another member, get the lock, and then lose it unnoticed.
   */
  wait: (call: ServerCall): void => call.interrupt(stopped),

  /**
   * Many clients open a stream for a single renewal, and do not retry it. So the stream accepts the requests that are
   * on their way, and its handler answers them before it ends.
   */
  renewals(call: ServerCall): void {
    // Timers run before sockets are read, so a request may have arrived during a long turn of the event loop.
    setTimeout(() => setImmediate(() => call.interrupt(renewElsewhere)), drainLimits.lingerMs).unref();
  },
} as const;

export type EndlessKind = keyof typeof endings;

interface RunningCall {
  readonly kind: EndlessKind;
  /** Resolves when the call's handler has ended. */
  readonly done: Promise<void>;
}

/**
 * The calls that a stopping member cannot wait for, over gRPC or the gateway: watches, lease renewals, observers of
 * elections, and waits for a lock or an election. Their clients are told to continue at another member.
 */
export class EndlessCalls {
  readonly #running = new Map<ServerCall, RunningCall>();
  #isDismissed = false;

  /** Wraps a method, so that `dismiss` reaches its calls. */
  track(method: ServedMethod, kind: EndlessKind): ServedMethod {
    if (method.kind === 'bidirectional') {
      const serve: typeof method.serve = (messages, call) => this.#run(call, kind, method.serve(messages, call));
      return { ...method, serve };
    }
    const serve: typeof method.serve = (message, call) => this.#run(call, kind, method.serve(message, call));
    return { ...method, serve };
  }

  /** Ends all tracked calls, and any that begin later. */
  dismiss(): void {
    this.#isDismissed = true;
    for (const [call, { kind }] of this.#running) endings[kind](call);
  }

  /** Resolves once the current waiters have deleted their keys, including those whose client has disconnected. */
  async cleanedUp(): Promise<void> {
    const waits = [...this.#running.values()].filter(({ kind }) => kind === 'wait');
    await Promise.all(waits.map(({ done }) => done));
  }

  async #run(call: ServerCall, kind: EndlessKind, done: Promise<void>): Promise<void> {
    this.#running.set(call, { kind, done });
    if (this.#isDismissed) endings[kind](call);
    await done;
    this.#running.delete(call);
  }
}
