import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

const settingsAckBytes = 9;
/** Node ends a session with ten unacknowledged SETTINGS frames. */
const maxPendingProbes = 5;

/** Node's HTTP/2 bypasses the socket's stream, so only the TCP handle knows whether a write is blocked. */
interface SocketInternals extends Socket {
  readonly _parent?: SocketInternals | null;
  readonly _handle?: { readonly writeQueueSize?: number; getpeername?(address: object): number } | null;
}

const isDrained = (socket: SocketInternals): boolean => (socket._parent ?? socket)._handle?.writeQueueSize === 0;

/**
 * Whether the kernel has ended the TCP connection, usually after a reset. Node emits no event if an HTTP/2 write over TLS
 * is the first to notice: that write never completes, and the socket is not read any more.
 */
export function isDisconnected(socket: SocketInternals): boolean {
  // `remoteAddress` would not show the disconnect, because it is cached.
  const errorNumber = (socket._parent ?? socket)._handle?.getpeername?.({}) ?? 0;
  return errorNumber !== 0;
}

/**
 * Detects a session that nghttp2 has terminated, for example after an oversized frame or too many stream resets. Node
 * emits no event then, and stops reading, so the socket and its calls remain even after the client has disconnected.
 *
 * A terminated session sends nothing any more. So the detector queues an empty SETTINGS frame on a quiet session, and
 * checks whether the frame is sent.
 */
export class TerminationDetector {
  readonly #session: ServerHttp2Session;
  readonly #socket: Socket;
  /** Whether the client has sent anything since the last probe. */
  #needsProbe = true;
  #pendingProbes = 0;
  #bytesRead = 0;
  #bytesWritten = 0;

  constructor(session: ServerHttp2Session, socket: Socket) {
    this.#session = session;
    this.#socket = socket;
  }

  /** Call this periodically. It returns true no later than the third call after the session was terminated. */
  check(): boolean {
    if (this.#session.destroyed) return false;
    const { bytesRead, bytesWritten } = this.#socket;
    const hasRead = bytesRead !== this.#bytesRead;
    const hasWritten = bytesWritten !== this.#bytesWritten;
    this.#bytesRead = bytesRead;
    this.#bytesWritten = bytesWritten;
    if (this.#pendingProbes > 0 && !hasRead && !hasWritten && this.#withholdsFrames()) return true;
    if (hasRead) this.#needsProbe = true;
    else if (this.#needsProbe && this.#pendingProbes < maxPendingProbes) this.#probe();
    return false;
  }

  #withholdsFrames(): boolean {
    return (this.#session.state.outboundQueueSize ?? 0) > 0 && isDrained(this.#socket);
  }

  #probe(): void {
    this.#needsProbe = false;
    this.#pendingProbes += 1;
    // The probe can't be a PING, because Node sends none during a graceful close.
    this.#session.settings({}, () => {
      this.#pendingProbes -= 1;
      // The acknowledgement does not count as activity.
      this.#bytesRead += settingsAckBytes;
    });
  }
}
