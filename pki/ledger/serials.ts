// A pool of serials that are durably reserved but not used yet. They are reserved in blocks of growing size, so that
// few callers have to wait for a sync to disk.

import { randomBytes } from 'node:crypto';

const maxBlock = 64;

/** Records serials as reserved. They are durable when it returns. */
type Reserve = (serials: readonly string[], now: Date) => Promise<void>;

export class SerialPool {
  readonly #make: (now: Date) => string;
  readonly #reserve: Reserve;
  readonly #serials: string[] = [];
  #block = 0;
  #waiting = 0;
  #filling: Promise<void> | undefined;

  constructor(make: (now: Date) => string, reserve: Reserve) {
    this.#make = make;
    this.#reserve = reserve;
  }

  /** Returns a unique serial. If more serials must be reserved first and that fails, the error is passed on. */
  async take(now: Date): Promise<string> {
    this.#waiting += 1;
    try {
      for (;;) {
        const serial = this.#serials.pop();
        if (serial !== undefined) return serial;
        this.#filling ??= this.#fill(now).finally(() => {
          this.#filling = undefined;
        });
        await this.#filling;
      }
    } finally {
      this.#waiting -= 1;
    }
  }

  /** Returns and removes all unused serials. */
  async drain(): Promise<readonly string[]> {
    await this.#filling?.catch(() => {});
    return this.#serials.splice(0);
  }

  async #fill(now: Date): Promise<void> {
    // Yield first, so that all callers in the same turn of the event loop share one sync.
    await Promise.resolve();
    const count = Math.min(maxBlock, Math.max(this.#waiting, this.#block));
    this.#block = Math.min(maxBlock, Math.max(1, this.#block * 2));
    const serials = Array.from({ length: count }, () => this.#make(now));
    await this.#reserve(serials, now);
    this.#serials.push(...serials);
  }
}

// Creates serial numbers that sort by time, and parses those of other tools.

/**
 * Returns a new serial of 16 octets. RFC 5280 4.1.2.2 requires a positive number of at most 20 octets.
 *
 * The top two bits are 01, so the DER integer needs no sign octet and has no leading zeros, and all tools show the same
 * digits. The next 46 bits are the milliseconds since the Unix epoch, so that the ledger, which is sorted by serial,
 * grows at its end. The remaining 80 bits are random.
 * @returns 32 lower-case hexadecimal digits.
 */
export function newSerial(now: Date, random: (octets: number) => Buffer = randomBytes): string {
  const octets = random(16);
  octets.writeUIntBE(2 ** 46 + (Math.max(0, now.getTime()) % 2 ** 46), 0, 6);
  return octets.toString('hex');
}

/**
 * Parses a serial as openssl (`3F:0A…`, `0x3f0a`), certtool (`3f0a…`) and others print it. Returns the ledger's form:
 * lower-case hexadecimal in whole octets. Undefined for other texts.
 */
export function parseSerial(text: string): string | undefined {
  const digits = text
    .trim()
    .toLowerCase()
    .replace(/^(serial=|serial:)\s*/, '')
    .replace(/^0x/, '')
    .replace(/[: ]/g, '');
  if (!/^[0-9a-f]{1,40}$/.test(digits)) return undefined;
  const bare = digits.replace(/^0+(?=.)/, '');
  return bare.length % 2 === 0 ? bare : `0${bare}`;
}
