// A strict parser for DER (X.690), limited to what certificates, revocation lists and CSRs use.

/** A value: its tag, its content, and its complete encoding. */
export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  readonly whole: Buffer;
}

/** Thrown for input that is not DER. Callers add the name of the file. */
export class DerError extends Error {
  override readonly name = 'DerError';
}

/** Runs `read`, and returns undefined if it throws a DerError. */
export function tryParseDer<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DerError) return undefined;
    throw error;
  }
}

export const derTags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Returns the octet that encodes the context-specific tag `[number]`, in primitive or constructed form. */
export const contextTag = (number: number, constructed = false): number => (constructed ? 0xa0 : 0x80) | number;

/**
 * Parses the consecutive values in `content`.
 * @throws {@link DerError} if the content is not valid DER.
 */
export function readValues(content: Buffer): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < content.length; at += values.at(-1)?.whole.length ?? 0) values.push(readAt(content, at));
  return values;
}

/**
 * Parses a single value.
 * @throws {@link DerError} if the value is not valid DER, or if data follows it.
 */
export function readValue(bytes: Buffer): DerValue {
  const value = readAt(bytes, 0);
  const rest = bytes.length - value.whole.length;
  if (rest > 0) throw new DerError(`${rest} bytes follow its end`);
  return value;
}

/**
 * Parses the values inside a constructed value. `what` names that value in messages.
 * @throws {@link DerError} if the value is missing, does not have `tag`, or is malformed.
 */
export function readChildren(value: DerValue | undefined, tag: number, what: string): DerValue[] {
  return readValues(expectTag(value, tag, what).content);
}

/**
 * Returns `value` after checking its tag. `what` names the value in messages.
 * @throws {@link DerError} if the value is missing or has another tag.
 */
export function expectTag(value: DerValue | undefined, tag: number, what: string): DerValue {
  if (value === undefined) throw new DerError(`${what} is missing`);
  if (value.tag !== tag) throw new DerError(`${what} has the tag ${hex(value.tag)}, not ${hex(tag)}`);
  return value;
}

const hex = (tag: number): string => `0x${tag.toString(16).padStart(2, '0')}`;

function readAt(bytes: Buffer, start: number): DerValue {
  const tag = bytes[start];
  const first = bytes[start + 1];
  if (tag === undefined || first === undefined) throw new DerError('it ends in the middle of a value');
  if ((tag & 0x1f) === 0x1f) throw new DerError(`the tag ${hex(tag)} has an unsupported form`);
  const isLong = first >= 0x80;
  const octets = isLong ? first & 0x7f : 0;
  const from = start + 2 + octets;
  const length = isLong ? longLength(bytes.subarray(start + 2, from), octets) : first;
  if (from + length > bytes.length) throw new DerError('it ends in the middle of a value');
  return { tag, content: bytes.subarray(from, from + length), whole: bytes.subarray(start, from + length) };
}

/** Decodes a length in the long form. DER requires a definite length in as few octets as possible (X.690 10.1). */
function longLength(octets: Buffer, count: number): number {
  if (count === 0) throw new DerError('it has an indefinite length, which is BER, not DER');
  if (count > 4 || octets.length < count) throw new DerError('it has a length beyond its end');
  const length = octets.readUIntBE(0, count);
  if (octets[0] === 0 || length < 0x80)
    throw new DerError('it has a length with unneeded octets, which is BER, not DER');
  return length;
}

/**
 * Parses an object identifier, and returns it in dotted decimals.
 * @throws {@link DerError} if the value is not a valid object identifier.
 */
export function readOid(value: DerValue | undefined, what: string): string {
  const { content } = expectTag(value, derTags.oid, what);
  const arcs: number[] = [];
  let arc = 0;
  for (const [index, octet] of content.entries()) {
    if (arc === 0 && octet === 0x80) throw new DerError(`${what} is not an object identifier`);
    arc = arc * 128 + (octet & 0x7f);
    if (arc > Number.MAX_SAFE_INTEGER / 128) throw new DerError(`${what} is an unsupported object identifier`);
    if (octet & 0x80 && index === content.length - 1) throw new DerError(`${what} is not an object identifier`);
    if (octet & 0x80) continue;
    arcs.push(arc);
    arc = 0;
  }
  const [head, ...rest] = arcs;
  if (head === undefined) throw new DerError(`${what} is not an object identifier`);
  const root = Math.min(2, Math.floor(head / 40));
  return [root, head - root * 40, ...rest].join('.');
}

/** Whether an object identifier has a number that needs more than 31 bits. Unlike `readOid`, it accepts any size. */
export function hasLargeArc({ content }: DerValue): boolean {
  let arc = 0;
  for (const octet of content) {
    arc = arc * 128 + (octet & 0x7f);
    if (arc >= 2 ** 31) return true;
    if (octet < 0x80) arc = 0;
  }
  return false;
}

// Decodes the string types of names in certificates.

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const utf16 = new TextDecoder('utf-16be', { fatal: true, ignoreBOM: true });

const decoders: Readonly<Record<number, (content: Buffer) => string>> = {
  [derTags.utf8String]: (content) => utf8.decode(content),
  [derTags.bmpString]: (content) => utf16.decode(content),
  [derTags.printableString]: decodeAscii,
  [derTags.ia5String]: decodeAscii,
  // In practice, a TeletexString contains Latin-1 rather than T.61.
  [derTags.teletexString]: (content) => content.toString('latin1'),
};

/**
 * Decodes a string of any supported type. NUL and control characters are kept, so that the policy can check them.
 * @throws {@link DerError} if the value is missing, has an unsupported type, or is invalid for its type.
 */
export function readDerString(value: DerValue | undefined, what: string): string {
  if (value === undefined) throw new DerError(`${what} is missing`);
  const decode = decoders[value.tag];
  if (decode === undefined) throw new DerError(`${what} has an unsupported string type`);
  try {
    return decode(value.content);
  } catch (cause) {
    throw new DerError(`${what} is not valid for its string type`, { cause });
  }
}

/**
 * Decodes an ASCII string.
 * @throws {@link DerError} if an octet is outside ASCII.
 */
export function decodeAscii(content: Buffer): string {
  if (content.some((octet) => octet > 0x7f)) throw new DerError('an ASCII string contains other characters');
  return content.toString('latin1');
}
