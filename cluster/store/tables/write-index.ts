import { randomInt } from 'node:crypto';
import type { PackedWrites, Write } from './packed-writes.ts';

/** A slot is two numbers: the hash of a key, and its write plus one. Both are 0 in a free slot. */
const slotWidth = 2;
const initialSlots = 8;

/**
 * Finds the write of a key, without the string that a Map would need for each key. The latest writes whose keys ascend
 * form the run, which is searched by bisection. Records and the keys of a deleted range arrive in order, so they stay
 * there. Earlier writes are in a hash table with linear probing, which is at most half full.
 *
 *     writes   m  c  x │ a  b  d       a write to `k` extends the run; a write to `ab` starts a new run
 *              hashed  │ run
 */
export class WriteIndex {
  readonly #writes: PackedWrites;
  #slots = new Int32Array(initialSlots * slotWidth);
  #runStart: Write = 0;

  /** @param writes - empty, and extended only through `add` */
  constructor(writes: PackedWrites) {
    this.#writes = writes;
  }

  find(key: Uint8Array): Write | undefined {
    return this.#findInRun(key) ?? this.#findHashed(key);
  }

  /** Adds a write for a key that has none. See `PackedWrites.add`. */
  add(key: Uint8Array, existed: boolean): Write {
    const { length } = this.#writes;
    if (length > 0 && this.#writes.compareToKey(length - 1, key) > 0) this.#hashRun();
    return this.#writes.add(key, existed);
  }

  #findInRun(key: Uint8Array): Write | undefined {
    let low = this.#runStart;
    let high = this.#writes.length - 1;
    // The last write is tried first, because most keys that are looked up here are about to be appended.
    for (let write = high; low <= high; write = (low + high) >>> 1) {
      const order = this.#writes.compareToKey(write, key);
      if (order === 0) return write;
      if (order < 0) low = write + 1;
      else high = write - 1;
    }
    return undefined;
  }

  #findHashed(key: Uint8Array): Write | undefined {
    if (this.#runStart === 0) return undefined;
    const hash = hashOf(key, 0, key.length);
    for (let at = this.#wrap(hash); this.#slots[at + 1] !== 0; at = this.#wrap(at + slotWidth)) {
      const write = (this.#slots[at + 1] as number) - 1;
      if (this.#slots[at] === hash && this.#writes.compareToKey(write, key) === 0) return write;
    }
    return undefined;
  }

  #hashRun(): void {
    const { length } = this.#writes;
    while (2 * length * slotWidth > this.#slots.length) this.#grow();
    for (let write = this.#runStart; write < length; write++) this.#insert(this.#writes.readKey(write, hashOf), write);
    this.#runStart = length;
  }

  #insert(hash: number, write: Write): void {
    let at = this.#wrap(hash);
    while (this.#slots[at + 1] !== 0) at = this.#wrap(at + slotWidth);
    this.#slots[at] = hash;
    this.#slots[at + 1] = write + 1;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += slotWidth) {
      if (old[at + 1] !== 0) this.#insert(old[at] as number, (old[at + 1] as number) - 1);
    }
  }

  /** Converts any number to the offset of a slot. The table's length is a power of two. */
  #wrap(offset: number): number {
    return offset & (this.#slots.length - slotWidth);
  }
}

/** Clients choose keys, so they must not be able to predict which keys collide. No result depends on the seed. */
const seed = randomInt(2 ** 30);

/** Jenkins's one-at-a-time hash. MurmurHash3, which the checksums use, has collisions that hold for every seed. */
function hashOf(bytes: Uint8Array, from: number, to: number): number {
  let hash = seed;
  for (let at = from; at < to; at++) {
    hash = Math.imul(hash + (bytes[at] as number), 1025);
    hash ^= hash >>> 6;
  }
  hash = Math.imul(hash, 9);
  return Math.imul(hash ^ (hash >>> 11), 32_769);
}
