import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { compareSlices, copyBytes } from '../../bytes.ts';

/** A write's number in its `PackedWrites`. Writes are numbered from 0, in order of arrival. */
export type Write = number;

/** A longer value stays in its own Buffer, because copying it costs more than keeping that object. */
const maxPackedValueBytes = 1024;
/** Offsets are stored in 32 bits. */
const maxBytes = 2 ** 32 - 1;
const initialWrites = 4;

/** The positions of a write's fields in `#fields`. */
const keyFrom = 0;
const keyTo = 1;
const valueFrom = 2;
const valueTo = 3;
const form = 4;
const existedBefore = 5;
const fieldCount = 6;

/** The values of the field `form`. */
const deleted = 0;
const packed = 1;
const separate = 2;

/**
 * Keys and their new values, stored in two growing arrays instead of an object, a string and a Buffer for each. Writes
 * live until their commit, long enough for the garbage collector to copy such objects twice and then mark them.
 *
 *     #bytes    a 1 b b 2 2 a2       `a` was put twice; its first value stays as garbage
 *     #fields   write 0: key 0..1, value 6..8    write 1: key 2..4, value 4..6
 */
export class PackedWrites {
  #bytes = Buffer.alloc(0);
  #usedBytes = 0;
  #fields = new Uint32Array(0);
  #length = 0;
  readonly #separateValues = new Map<Write, Uint8Array>();
  #separateBytes = 0;

  get length(): number {
    return this.#length;
  }

  /** The memory in use. */
  get bytes(): number {
    return this.#usedBytes + this.#separateBytes + this.#length * fieldCount * Uint32Array.BYTES_PER_ELEMENT;
  }

  /** Adds a write that deletes the key, until `setValue` gives it a value. */
  add(key: Uint8Array, existed: boolean): Write {
    const write = this.#length++;
    const at = write * fieldCount;
    if (at === this.#fields.length) this.#growFields();
    this.#fields[at + keyFrom] = this.#usedBytes;
    this.#fields[at + keyTo] = this.#append(key);
    this.#fields[at + existedBefore] = Number(existed);
    return write;
  }

  /** @param value - `null` for a deletion */
  setValue(write: Write, value: Uint8Array | null): void {
    const at = write * fieldCount;
    if (this.#field(write, form) === separate) {
      this.#separateBytes -= this.#separateValue(write).length;
      this.#separateValues.delete(write);
    }
    if (value === null) {
      this.#fields[at + form] = deleted;
    } else if (value.length > maxPackedValueBytes) {
      this.#fields[at + form] = separate;
      this.#separateValues.set(write, value);
      this.#separateBytes += value.length;
    } else {
      this.#fields[at + form] = packed;
      this.#fields[at + valueFrom] = this.#usedBytes;
      this.#fields[at + valueTo] = this.#append(value);
    }
  }

  /** Whether the table contained the key before the write. */
  existed(write: Write): boolean {
    return this.#field(write, existedBefore) === 1;
  }

  isDeletion(write: Write): boolean {
    return this.#field(write, form) === deleted;
  }

  /** A copy, so that a reader who keeps it does not keep all writes in memory. */
  key(write: Write): Uint8Array {
    return this.#copy(this.#field(write, keyFrom), this.#field(write, keyTo));
  }

  /** Passes the key to `read` without copying it. */
  readKey<Result>(write: Write, read: (bytes: Uint8Array, from: number, to: number) => Result): Result {
    return read(this.#bytes, this.#field(write, keyFrom), this.#field(write, keyTo));
  }

  /** Undefined for a deletion. A packed value is copied, like a key. */
  value(write: Write): Uint8Array | undefined {
    if (this.#field(write, form) !== packed) return this.#separateValues.get(write);
    return this.#copy(this.#field(write, valueFrom), this.#field(write, valueTo));
  }

  /** Passes each write to `take` without copying it, in order of arrival. The value of a deletion is undefined. */
  forEach(take: (key: Uint8Array, value: Uint8Array | undefined, existed: boolean) => void): void {
    const { buffer, byteOffset } = this.#bytes;
    const view = (from: number, to: number): Uint8Array => new Uint8Array(buffer, byteOffset + from, to - from);
    for (let write = 0; write < this.#length; write++) {
      const value =
        this.#field(write, form) === packed
          ? view(this.#field(write, valueFrom), this.#field(write, valueTo))
          : this.#separateValues.get(write);
      take(view(this.#field(write, keyFrom), this.#field(write, keyTo)), value, this.existed(write));
    }
  }

  /** Negative if the write's key sorts before `key`, 0 if they are equal. */
  compareToKey(write: Write, key: Uint8Array): number {
    return compareSlices(this.#bytes, this.#field(write, keyFrom), this.#field(write, keyTo), key, 0, key.length);
  }

  /** Compares the keys of two writes. */
  compare(a: Write, b: Write): number {
    return compareSlices(
      this.#bytes,
      this.#field(a, keyFrom),
      this.#field(a, keyTo),
      this.#bytes,
      this.#field(b, keyFrom),
      this.#field(b, keyTo),
    );
  }

  #field(write: Write, field: number): number {
    return this.#fields[write * fieldCount + field] as number;
  }

  #copy(from: number, to: number): Buffer {
    const copy = Buffer.allocUnsafe(to - from);
    this.#bytes.copy(copy, 0, from, to);
    return copy;
  }

  #separateValue(write: Write): Uint8Array {
    return this.#separateValues.get(write) as Uint8Array;
  }

  /** Returns the offset after the bytes. */
  #append(bytes: Uint8Array): number {
    const end = this.#usedBytes + bytes.length;
    if (end > this.#bytes.length) this.#growBytes(end);
    this.#usedBytes = copyBytes(bytes, this.#bytes, this.#usedBytes);
    return end;
  }

  #growBytes(needed: number): void {
    assert(needed <= maxBytes, 'more than 4 GiB of uncommitted rows in one table');
    const grown = Buffer.allocUnsafe(Math.min(2 * needed, maxBytes));
    this.#bytes.copy(grown, 0, 0, this.#usedBytes);
    this.#bytes = grown;
  }

  #growFields(): void {
    const grown = new Uint32Array(Math.max(2 * this.#fields.length, initialWrites * fieldCount));
    grown.set(this.#fields);
    this.#fields = grown;
  }
}
