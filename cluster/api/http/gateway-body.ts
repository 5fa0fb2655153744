import type { Type } from 'protobufjs';
import { grpcCodes } from '../../errors.ts';
import { GrowingBuffer } from '../../wire/grpc-frames.ts';
import { type JsonBigInteger, jsonToProto } from '../../wire/json.ts';
import { PartialRequest, type PartialRequestCounter, requestBufferFullStatus } from '../flow/unfinished-requests.ts';
import { type Status, messageTooLargeStatus as tooLargeStatus } from '../grpc-headers.ts';
import type { BodyTimer, HttpRequest } from './page.ts';

export class RequestBodyError extends Error {
  readonly status: Status;

  constructor(code: number, text: string) {
    super(text);
    this.status = { code, text };
  }
}

const invalid = (text: string): RequestBodyError => new RequestBodyError(grpcCodes.INVALID_ARGUMENT, text);

export interface BodyLimits {
  readonly maxBytes: number;
  /** Counts received bytes that do not form a complete message yet. */
  readonly received: PartialRequestCounter;
  /** Timeout for streaming bodies. Runs only while the first message, or the rest of a partial one, is awaited. */
  readonly timer?: BodyTimer;
}

/** Base64 takes four characters for three bytes, and the rest of the JSON is small. */
const maxJsonLength = (maxBytes: number): number => 2 * maxBytes;

/**
 * The messages in a body as they arrive, each at most `maxBytes` long. An empty body contains none.
 * @throws RequestBodyError
 */
export async function* readBodyMessages(
  body: HttpRequest,
  type: Type,
  { maxBytes, received, timer }: BodyLimits,
): AsyncGenerator<Buffer> {
  const splitter = new JsonSplitter();
  const part = new PartialRequest(received);
  timer?.start();
  // The request is not destroyed when the loop ends: a response is being sent, so the rest of the body is drained.
  try {
    for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      timer?.stop();
      for (const json of splitter.push(chunk)) yield messageOf(json, type, maxBytes);
      if (splitter.pendingLength > maxJsonLength(maxBytes)) throw tooLarge(splitter.pendingLength, maxBytes);
      if (splitter.pendingLength > 0) timer?.start();
      part.forget();
      if (splitter.pendingLength > 0 && !part.add(splitter.pendingLength, body))
        throw new RequestBodyError(requestBufferFullStatus.code, requestBufferFullStatus.text);
    }
  } finally {
    timer?.stop();
    part.forget();
  }
  if (splitter.isInside) throw invalid('unexpected EOF');
  const rest = splitter.rest();
  if (rest.length > 0) yield messageOf(rest, type, maxBytes);
}

/** The first message in a body; as in etcd, the rest is ignored. An empty body counts as an empty message. */
export async function readFirstBodyMessage(body: HttpRequest, type: Type, limits: BodyLimits): Promise<Buffer> {
  for await (const message of readBodyMessages(body, type, limits)) return message;
  return Buffer.alloc(0);
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

function decoded(json: Buffer): string {
  try {
    return utf8.decode(json);
  } catch {
    throw invalid('the body is not UTF-8');
  }
}

function messageOf(json: Buffer, type: Type, maxBytes: number): Buffer {
  const message = jsonToProto(type, parsed(decoded(json)));
  if (!Buffer.isBuffer(message)) throw invalid(message.findings.join('; '));
  if (message.length > maxBytes) throw tooLarge(message.length, maxBytes);
  return message;
}

function parsed(text: string): unknown {
  try {
    return parseJson(text);
  } catch (error) {
    // V8's error message quotes the text, which may contain a password.
    const reason = error instanceof Error ? error.message.replace(/,? (?:\.\.\.)?".*$/s, '') : 'it cannot be parsed';
    throw invalid(`invalid JSON: ${reason}`);
  }
}

function tooLarge(length: number, maxBytes: number): RequestBodyError {
  const { code, text } = tooLargeStatus(length, maxBytes);
  return new RequestBodyError(code, text);
}

// Splits a gateway request body into JSON values. A body has one, or for streams several in a row: `{…}{…}`.

const code = (text: string): number => text.charCodeAt(0);
const quote = code('"');
const backslash = code('\\');
const opening: ReadonlySet<number> = new Set([code('{'), code('[')]);
const closing: ReadonlySet<number> = new Set([code('}'), code(']')]);
const isSpace = (char: number): boolean => char === 0x20 || (char >= 0x09 && char <= 0x0d);

/** Splits bytes into JSON values as they arrive. Only parses what is needed to find their ends. */
class JsonSplitter {
  readonly #begun = new GrowingBuffer();
  #depth = 0;
  #inString = false;
  #escaped = false;

  /** Whether an array, object or string is incomplete. */
  get isInside(): boolean {
    return this.#depth > 0 || this.#inString;
  }

  get pendingLength(): number {
    return this.#begun.length;
  }

  /** Returns the values completed by this piece. A number or word is complete when something follows it. */
  push(piece: Buffer): readonly Buffer[] {
    const values: Buffer[] = [];
    let start = 0;
    for (let at = 0; at < piece.length; at++) {
      const char = piece[at] ?? 0;
      const isBlank = this.#begun.length === 0 && start === at && isSpace(char);
      if (isBlank) start = at + 1;
      else if (this.#isLast(char)) {
        this.#begun.add(piece.subarray(start, at + 1));
        values.push(this.#begun.take());
        this.#depth = 0;
        start = at + 1;
      }
    }
    this.#begun.add(piece.subarray(start));
    return values;
  }

  /** The remaining bytes after the end of the input. */
  rest(): Buffer {
    return this.#begun.take();
  }

  #isLast(char: number): boolean {
    if (this.#inString) {
      if (this.#escaped) this.#escaped = false;
      else if (char === backslash) this.#escaped = true;
      else if (char === quote) this.#inString = false;
      return !this.#inString && this.#depth === 0;
    }
    if (char === quote) this.#inString = true;
    else if (opening.has(char)) this.#depth += 1;
    else if (closing.has(char)) this.#depth -= 1;
    else return this.#depth === 0 && isSpace(char);
    return this.#depth <= 0 && closing.has(char);
  }
}

/** Matches a whole string, or an integer that a double may not represent. */
const stringOrWide = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/gs;
const widened = (token: string): string =>
  token.startsWith('"') ? token : JSON.stringify({ wide: token } satisfies JsonBigInteger);

/**
 * Like JSON.parse, but keeps integers that a double cannot represent exactly.
 * @throws SyntaxError
 */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return /\d{16}/.test(text) ? JSON.parse(text.replace(stringOrWide, widened)) : value;
}
