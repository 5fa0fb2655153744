// Holds a Go client's connection back from Node's HTTP/2 server until its first request has arrived. That request shows
// whether the connection needs the workaround in authority.ts.

import { getPackedSettings, type Settings } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { hasInvalidAuthority, withValidAuthorities } from './authority.ts';
import {
  connectionFrame,
  type Frame,
  firstFrame,
  frameFlags,
  frameTypes,
  http2FrameHeaderBytes,
  prefaceBytes,
} from './frames.ts';

/** Enough for the headers of the first request, and for data that a client sends before it has read our settings. */
const maxBytes = 128 * 1024;
const pingBytes = 8;
const usualMaxFrameBytes = 16_384;

/** Whether the client waits for the server's settings. Go's clients do that, after sending empty settings. */
const waits = ({ bytes, type, flags: set }: Frame, unread: Buffer): boolean =>
  type === frameTypes.settings && set === 0 && bytes.length === http2FrameHeaderBytes && unread.length === 0;

/**
 * Reads a connection up to its first request, and puts back what the client has sent. A client that does not wait for
 * the server's settings is passed on at once. A client that does not acknowledge them within `answerMs` is
 * disconnected.
 * @param settings - the server's HTTP/2 settings, which Node later sends again
 * @returns the stream that Node has to read, which is nearly always the socket itself
 */
export async function awaitFirstRequest(socket: Socket, settings: Settings, answerMs: number): Promise<Duplex> {
  const first = await readFirstRequest(socket, settings, answerMs);
  await finishWrites(socket, answerMs);
  const isInvalid = first !== undefined && !socket.destroyed && hasInvalidAuthority(first);
  return isInvalid ? withValidAuthorities(socket, settings.maxFrameSize ?? usualMaxFrameBytes) : socket;
}

/** The payload of a GOAWAY frame in which the last processed stream and the error code are both 0 (RFC 9113 6.8). */
const nothingProcessed = Buffer.alloc(8);

/**
 * Ends a connection that was not passed to Node's HTTP/2 server yet. The client may be sending its first request, so a
 * GOAWAY tells it that it can safely send that request to another member.
 */
export function turnAway(socket: Socket): void {
  if (!socket.writable) return;
  // Whatever arrives is discarded, also if `awaitFirstRequest` is still reading.
  socket.removeAllListeners('data').resume();
  // A server's first frame must be SETTINGS, and repeating it is harmless.
  const settings = connectionFrame(frameTypes.settings, 0, Buffer.alloc(0));
  socket.end(Buffer.concat([settings, connectionFrame(frameTypes.goaway, 0, nothingProcessed)]));
}

/**
 * Waits for the socket's pending writes. Node's HTTP/2 bypasses the socket's queue, and on TLS it aborts the process if
 * another write is still in progress.
 */
async function finishWrites(socket: Socket, timeoutMs: number): Promise<void> {
  if (socket.destroyed || socket.writableLength === 0) return;
  const timer = setTimeout(() => socket.destroy(new Error('the client does not read')), timeoutMs);
  await new Promise((resolve) => socket.write('', resolve));
  clearTimeout(timer);
}

/** @returns the first frame of the first request; undefined if the client does not wait for the server's settings */
function readFirstRequest(socket: Socket, settings: Settings, answerMs: number): Promise<Frame | undefined> {
  return new Promise((resolve) => {
    const kept: Buffer[] = [];
    let unread: Buffer = Buffer.alloc(0);
    let keptBytes = 0;
    let isAnswered = false;
    let first: Frame | undefined;
    const settle = (): void => {
      clearTimeout(timer);
      socket.off('data', take).off('close', settle).pause();
      if (kept.length > 0 && !isAnswered)
        socket.destroy(new Error('the client did not acknowledge the HTTP/2 settings'));
      else if (!socket.destroyed) socket.unshift(Buffer.concat([...kept, unread]));
      resolve(first);
    };
    const begin = (): void => {
      const frame = firstFrame(unread.subarray(prefaceBytes));
      if (frame === undefined) return;
      if (!waits(frame, unread.subarray(prefaceBytes + frame.bytes.length))) {
        settle();
        return;
      }
      kept.push(unread);
      unread = Buffer.alloc(0);
      socket.write(connectionFrame(frameTypes.settings, 0, getPackedSettings(settings)));
    };
    const handle = (frame: Frame): void => {
      const { bytes, type, flags: set } = frame;
      const isPing = type === frameTypes.ping && set === 0 && bytes.length === http2FrameHeaderBytes + pingBytes;
      if (!isAnswered && type === frameTypes.settings && set === frameFlags.ack) {
        // Drop the SETTINGS acknowledgement: Node did not send these settings and does not expect it.
        isAnswered = true;
        clearTimeout(timer);
      } else if (isPing && first === undefined && !socket.writableNeedDrain) {
        socket.write(connectionFrame(frameTypes.ping, frameFlags.ack, bytes.subarray(http2FrameHeaderBytes)));
      } else {
        // Copied, so that a small frame does not keep a large chunk in memory.
        kept.push(Buffer.from(bytes));
        keptBytes += bytes.length;
        if (type !== frameTypes.windowUpdate) first ??= frame;
      }
    };
    const take = (chunk: Buffer): void => {
      unread = Buffer.concat([unread, chunk]);
      if (kept.length === 0 && unread.length <= maxBytes) {
        begin();
        return;
      }
      for (let frame = firstFrame(unread); kept.length > 0 && frame !== undefined; frame = firstFrame(unread)) {
        unread = unread.subarray(frame.bytes.length);
        handle(frame);
      }
      if (keptBytes + unread.length > maxBytes || (first !== undefined && isAnswered)) settle();
    };
    const timer = setTimeout(settle, answerMs);
    socket.on('data', take).on('close', settle).resume();
  });
}
