// Without TLS, etcd's client 3.4 sends `http://HOST:PORT` as :authority in requests to a single member (status, defragment,
// hash, leader transfer). Node's HTTP/2 resets such streams, and no setting prevents it. So the first request of such a client is
// inspected before Node gets the connection, and its :authority is replaced. All later requests refer to that header
// (RFC 7541 2.3.2).

import { getPackedSettings, type Settings } from 'node:http2';
import type { Socket } from 'node:net';

/** RFC 9113 6 */
const types = { headers: 1, settings: 4, windowUpdate: 8 } as const;
const flags = { ack: 1, padded: 8, priority: 32 } as const;
const prefaceBytes = 24;
const headBytes = 9;
const priorityBytes = 5;
/**
 * The replacement, with its length prefix. Shorter than the original, so whatever the client's header table still
 * contains, the server's does too.
 */
const instead = Buffer.from('\u0004etcd');
/** Enough for the headers of the first request, which follow the acknowledgement of the settings. */
const bytesMax = 32 * 1024;

interface Frame {
  readonly at: number;
  readonly end: number;
  readonly type: number;
  readonly flags: number;
}

/** Returns undefined until the frame is complete. */
function frameAt(bytes: Buffer, at: number): Frame | undefined {
  if (bytes.length < at + headBytes) return undefined;
  const end = at + headBytes + bytes.readUIntBE(at, 3);
  return bytes.length < end ? undefined : { at, end, type: bytes[at + 3] ?? 0, flags: bytes[at + 4] ?? 0 };
}

export interface Patience {
  /** For the acknowledgement of the settings. */
  readonly answerMs: number;
  /** For the first request after that, which comes at once if there is one. */
  readonly requestMs: number;
}

/** The server's first frame. Node sends it again. */
function settingsFrame(settings: Settings): Buffer {
  const payload = getPackedSettings(settings);
  const head = Buffer.from([0, 0, payload.length, types.settings, 0, 0, 0, 0, 0]);
  return Buffer.concat([head, payload]);
}

/** Go's clients send empty settings, and then wait for the server's. */
const waits = (bytes: Buffer, { type, flags: set, at, end }: Frame): boolean =>
  type === types.settings && set === 0 && end === at + headBytes && end === bytes.length;

/**
 * Reads a connection after its preface, and puts back what the client has sent, with an :authority that Node accepts.
 * Clients that do not wait for the server are left alone; those that do not acknowledge its settings are disconnected.
 * @param settings the server's settings
 */
export function fixAuthority(socket: Socket, settings: Settings, { requestMs, answerMs }: Patience): Promise<void> {
  return new Promise((resolve) => {
    let seen: Buffer = Buffer.alloc(0);
    /** Offset of the next frame; undefined before the client's settings. */
    let at: number | undefined;
    let [isAnswered, isMended] = [false, false];
    let requestTimer: NodeJS.Timeout | undefined;
    const settle = (): void => {
      clearTimeout(requestTimer);
      clearTimeout(answerTimer);
      socket.off('data', take).off('close', settle).pause();
      if (at !== undefined && !isAnswered) socket.destroy();
      else if (seen.length > 0) socket.unshift(seen);
      resolve();
    };
    const begin = (): void => {
      const first = frameAt(seen, prefaceBytes);
      if (first === undefined) return;
      if (!waits(seen, first)) {
        settle();
        return;
      }
      at = first.end;
      socket.write(settingsFrame(settings));
    };
    /** @returns the offset of the next frame */
    const look = (frame: Frame): number => {
      if (!isAnswered && frame.type === types.settings && frame.flags === flags.ack) {
        // Removes the acknowledgement of our settings, which Node does not expect.
        isAnswered = true;
        requestTimer = setTimeout(settle, requestMs);
        seen = Buffer.concat([seen.subarray(0, frame.at), seen.subarray(frame.end)]);
        return frame.at;
      }
      const before = seen.length;
      if (!isMended && frame.type === types.headers) seen = withAuthority(seen, frame);
      isMended ||= frame.type !== types.windowUpdate;
      return frame.end - (before - seen.length);
    };
    const take = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
      if (at === undefined) {
        begin();
        return;
      }
      for (let frame = frameAt(seen, at); frame !== undefined; frame = frameAt(seen, at)) at = look(frame);
      if (seen.length > bytesMax || (isMended && isAnswered)) settle();
    };
    const answerTimer = setTimeout(settle, answerMs);
    socket.on('data', take).on('close', settle).resume();
  });
}

/** Returns the same bytes, with another :authority if the frame has a URL there. */
function withAuthority(bytes: Buffer, { at, end, flags: set }: Frame): Buffer {
  if ((set & flags.padded) !== 0) return bytes;
  const from = at + headBytes + ((set & flags.priority) === 0 ? 0 : priorityBytes);
  const found = urlAuthority(bytes.subarray(0, end), from);
  if (found === undefined) return bytes;
  const mended = Buffer.concat([bytes.subarray(0, found.from), instead, bytes.subarray(found.to)]);
  mended.writeUIntBE(end - at - headBytes - (bytes.length - mended.length), at, 3);
  return mended;
}

// Reads just enough of HPACK (RFC 7541) to find one field.

/** RFC 7541, appendix A */
const authorityIndex = 1;
/** `http://`, plain and in Huffman code: 41 bits, the last one 0 (RFC 7541, appendix B). */
const scheme = Buffer.from('http://');
const coded = Buffer.from([0x9d, 0x29, 0xae, 0xe3, 0x0c]);

/** Position of a string in a block, including its length prefix (RFC 7541 5.2). */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Finds an :authority that starts with `http://`. Undefined when there is none, or when the block cannot be read. */
function urlAuthority(block: Buffer, from: number): Span | undefined {
  const reader = new BlockReader(block, from);
  for (;;) {
    const first = reader.peek();
    if (first === undefined) return undefined;
    if ((first & 0x80) !== 0) reader.integer(7);
    else if ((first & 0xe0) === 0x20) reader.integer(5);
    else {
      const name = reader.integer((first & 0x40) !== 0 ? 6 : 4);
      if (name === 0) reader.string();
      const value = reader.string();
      if (value === undefined) return undefined;
      if (name === authorityIndex) return isUrl(block, value) ? value : undefined;
    }
  }
}

function isUrl(block: Buffer, { content, to, isCoded }: StringSpan): boolean {
  const text = block.subarray(content, to);
  if (!isCoded) return text.subarray(0, scheme.length).equals(scheme);
  return text.subarray(0, coded.length).equals(coded) && (text[coded.length] ?? 0xff) < 0x80;
}

interface StringSpan extends Span {
  readonly content: number;
  readonly isCoded: boolean;
}

/** Reads the representations of RFC 7541 5 and 6 one after another. */
class BlockReader {
  readonly #block: Buffer;
  #at: number;

  constructor(block: Buffer, at: number) {
    this.#block = block;
    this.#at = at;
  }

  /** Undefined at the end. */
  peek(): number | undefined {
    return this.#block[this.#at];
  }

  integer(prefixBits: number): number {
    const mask = 2 ** prefixBits - 1;
    let value = (this.#block[this.#at++] ?? 0) & mask;
    if (value < mask) return value;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#block[this.#at++] ?? 0;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return value;
  }

  /** Undefined when the string is incomplete. */
  string(): StringSpan | undefined {
    const from = this.#at;
    const isCoded = ((this.#block[from] ?? 0) & 0x80) !== 0;
    const length = this.integer(7);
    const content = this.#at;
    this.#at += length;
    return this.#at <= this.#block.length ? { from, content, to: this.#at, isCoded } : undefined;
  }
}

export type HttpVersion = 'h2' | 'http/1.1';

/** The first bytes of an HTTP/2 client with prior knowledge (RFC 9113 3.4); no HTTP/1.1 request starts with them. */
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * Detects the HTTP version of a connection by its first bytes, and puts them back. Undefined when the connection ended,
 * failed or sent nothing in time.
 */
export function httpVersionOf(socket: Socket, timeoutMs: number): Promise<HttpVersion | undefined> {
  return new Promise((resolve) => {
    let seen: Buffer = Buffer.alloc(0);
    const settle = (version: HttpVersion | undefined): void => {
      clearTimeout(timer);
      socket.off('data', take).off('close', give).pause();
      if (seen.length > 0) socket.unshift(seen);
      resolve(version);
    };
    const give = (): void => settle(undefined);
    const take = (chunk: Buffer): void => {
      seen = seen.length === 0 ? chunk : Buffer.concat([seen, chunk]);
      const compared = Math.min(seen.length, preface.length);
      if (!seen.subarray(0, compared).equals(preface.subarray(0, compared))) settle('http/1.1');
      else if (compared === preface.length) settle('h2');
    };
    const timer = setTimeout(give, timeoutMs);
    socket.on('data', take).on('close', give);
  });
}
