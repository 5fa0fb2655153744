// Variable-length numbers: seven bits per byte, low bits first; the high bit is set on all bytes but the last. Most
// numbers are small.

/** Maximum length of a number of 53 bits. */
export const maxVarintBytes = 8;

/** Returns the offset after the number. */
export function writeVarint(bytes: Uint8Array, value: number, at: number): number {
  let rest = value;
  let offset = at;
  for (; rest > 0x7f; rest = Math.floor(rest / 128)) bytes[offset++] = (rest % 128) | 0x80;
  bytes[offset++] = rest;
  return offset;
}

/** Reads the numbers of a row one after another. */
export class VarintReader {
  /** Offset of the next field. */
  at: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    let byte = this.#bytes[this.at++] ?? 0;
    let value = byte & 0x7f;
    for (let scale = 128; byte > 0x7f; scale *= 128) {
      byte = this.#bytes[this.at++] ?? 0;
      value += (byte & 0x7f) * scale;
    }
    return value;
  }

  skip(count: number): void {
    for (let left = count; left > 0;) if ((this.#bytes[this.at++] ?? 0) <= 0x7f) left -= 1;
  }
}
