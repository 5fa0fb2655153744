// Asks a TLS server which CAs it accepts for client certificates. Node.js does not report that list, so it is read from
// the handshake, which TLS 1.2 does not encrypt.

import { connect as connectSocket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { type ConnectionAttempt, optionsOf, runAttempt } from './handshake.ts';
import { currentTransport } from './transport.ts';

const handshakeRecord = 22;
const certificateRequest = 13;
const maxRecordedBytes = 1024 ** 2;

/** Splits bytes into complete items. Each has a header of `headerSize` bytes, which ends with its length. */
function itemsOf(bytes: Buffer, headerSize: number, lengthSize: number): { type: number; body: Buffer }[] {
  const items = [];
  for (let at = 0; at + headerSize <= bytes.length;) {
    const end = at + headerSize + bytes.readUIntBE(at + headerSize - lengthSize, lengthSize);
    if (end > bytes.length) break;
    items.push({ type: bytes.readUInt8(at), body: bytes.subarray(at + headerSize, end) });
    at = end;
  }
  return items;
}

/** Finds the CertificateRequest (RFC 5246 7.4.4): certificate types, signature algorithms, and the names of CAs. */
function parseAcceptedCas(received: Buffer): readonly Buffer[] | undefined {
  const records = itemsOf(received, 5, 2).filter(({ type }) => type === handshakeRecord);
  const messages = itemsOf(Buffer.concat(records.map(({ body }) => body)), 4, 3);
  const request = messages.find(({ type }) => type === certificateRequest)?.body;
  const [, names] = request === undefined ? [] : itemsOf(request.subarray(1 + (request[0] ?? 0)), 2, 2);
  return names && itemsOf(names.body, 2, 2).map(({ body }) => body);
}

function recordHandshake(attempt: ConnectionAttempt, path: string | undefined, late: AbortSignal): Promise<Buffer> {
  return new Promise((resolve) => {
    let received = Buffer.alloc(0);
    const socket = path === undefined ? connectSocket(attempt.endpoint) : connectSocket(path);
    const tap = new Duplex({ read() {}, write: (chunk, _, done) => void socket.write(chunk, () => done()) });
    const tls = connect({ ...optionsOf({ ...attempt, version: 'TLSv1.2' }), socket: tap });
    const end = (): void => {
      resolve(received);
      tls.destroy();
      socket.destroy();
    };
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length > maxRecordedBytes) end();
      else tap.push(chunk);
    });
    socket.on('error', end).once('close', end);
    tls.on('error', end).once('secureConnect', end);
    late.addEventListener('abort', end, { once: true });
  });
}

/**
 * Returns the subjects, in DER, of the CAs that a server accepts. Undefined if it does not respond, asks for no client
 * certificate, or does not support TLS 1.2.
 */
export async function readAcceptedCas(attempt: ConnectionAttempt): Promise<readonly Buffer[] | undefined> {
  const path = await currentTransport().socketFor(attempt.endpoint.host, attempt.endpoint.port);
  return parseAcceptedCas(await runAttempt(attempt, (late) => recordHandshake(attempt, path, late)));
}
