import type { Socket } from 'node:net';

// RFC 8446 5.1: a record has a type, a version and a length.
const handshakeType = 22;
const headerBytes = 5;
const maxRecordBytes = 2 ** 14;

/**
 * Whether the first TLS record has arrived. Also true for bytes that are not a handshake, so that TLS rejects them with
 * its own reason.
 */
function isComplete(seen: Buffer): boolean {
  if (seen[0] !== handshakeType) return true;
  if (seen.length < headerBytes) return false;
  const length = seen.readUInt16BE(3);
  return length > maxRecordBytes || seen.length >= headerBytes + length;
}

/** Waits for the first TLS record of a connection, and leaves it unread in the socket. */
export function awaitClientHello(socket: Socket, timeoutMs: number): Promise<'received' | 'closed' | 'timeout'> {
  return new Promise((resolve) => {
    let seen: Buffer = Buffer.alloc(0);
    const settle = (outcome: 'received' | 'closed' | 'timeout'): void => {
      clearTimeout(timer);
      socket.off('data', take).off('close', close).pause();
      if (outcome === 'received') socket.unshift(seen);
      resolve(outcome);
    };
    const close = (): void => settle('closed');
    const take = (chunk: Buffer): void => {
      seen = Buffer.concat([seen, chunk]);
      if (isComplete(seen)) settle('received');
    };
    const timer = setTimeout(() => settle('timeout'), timeoutMs);
    socket.on('data', take).on('close', close);
  });
}
