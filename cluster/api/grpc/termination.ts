import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

const settingsAckBytes = 9;

/** Node writes HTTP/2 past the socket's stream, so only the TCP handle knows whether a write is blocked. */
interface SocketInternals extends Socket {
  readonly _parent?: SocketInternals | null;
  readonly _handle?: { readonly writeQueueSize?: number } | null;
}

const isDrained = (socket: SocketInternals): boolean => (socket._parent ?? socket)._handle?.writeQueueSize === 0;

/**
 * Detects a session that nghttp2 has terminated, for example after an oversized frame or too many stream resets. Node
 * emits no event then, and stops reading, so the socket and its calls remain even after the client has disconnected.
 *
 * Such a session sends nothing any more. So one that has become quiet gets an empty SETTINGS frame to send.
 */
export class TerminationDetector {
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  #state: 'active' | 'probing' | 'idle' = 'active';
  #bytesRead = 0;
  #bytesWritten = 0;

  constructor(session: ServerHttp2Session, socket: Socket) {
    this.#session = session;
    this.#socket = socket;
  }

  /** To be called at intervals. Returns true at the latest on the third call after a termination. */
  check(): boolean {
    if (this.#session.destroyed) return false;
    const { bytesRead, bytesWritten } = this.#socket;
    const hasRead = bytesRead !== this.#bytesRead;
    const hasWritten = bytesWritten !== this.#bytesWritten;
    this.#bytesRead = bytesRead;
    this.#bytesWritten = bytesWritten;
    if (this.#state === 'probing') return !hasRead && !hasWritten && this.#withholdsFrames();
    if (hasRead) this.#state = 'active';
    else if (this.#state === 'active') this.#probe();
    return false;
  }

  #withholdsFrames(): boolean {
    return (this.#session.state.outboundQueueSize ?? 0) > 0 && isDrained(this.#socket);
  }

  #probe(): void {
    this.#state = 'probing';
    // Not a PING, which Node does not send during a graceful close.
    this.#session.settings({}, () => {
      this.#state = 'idle';
      // The acknowledgement does not count as activity.
      this.#bytesRead += settingsAckBytes;
    });
  }
}
