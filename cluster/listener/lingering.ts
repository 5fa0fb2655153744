import type { Socket } from 'node:net';
import type { Cancel } from '../clock.ts';

/**
 * Closes each idle connection once it has received nothing for `lingerMs`. Closing it at once would fail a request that
 * is on its way. The resulting TCP reset could also discard responses that the client has not read (RFC 9112 9.6).
 * @param findIdle - returns the connections that have no request in progress
 */
export function closeWhenQuiet(findIdle: () => readonly Socket[], lingerMs: number): Cancel {
  let bytesReadBefore = new Map<Socket, number>();
  const check = (): void => {
    const bytesRead = new Map(findIdle().map((socket) => [socket, socket.bytesRead]));
    for (const [socket, bytes] of bytesRead) if (bytes === bytesReadBefore.get(socket)) socket.destroy();
    bytesReadBefore = bytesRead;
  };
  check();
  // Timers run before sockets are read, so after a long turn of the event loop every connection would seem quiet.
  const timer = setInterval(() => setImmediate(check), lingerMs);
  return () => clearInterval(timer);
}
