// Ordered tables of bytes, as the store, auth and members see them.

export interface RangeOptions {
  /** First key included. Default: the first key of the table. */
  readonly from?: Uint8Array;
  /** First key excluded. Default: to the end of the table. */
  readonly to?: Uint8Array;
  /** Descending, from the last key below `to` down to `from`. */
  readonly reverse?: boolean;
}

/** An ordered table. Keys have 1 to `maxTableKeyBytes` bytes and are compared as bytes. */
export interface Table {
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * @param previous - the current value, or null if there is none. It saves a lookup, but a wrong value corrupts the
   *   table's checksum.
   */
  put(key: Uint8Array, value: Uint8Array, previous?: Uint8Array | null): void;
  /** @param previous - as for `put` */
  delete(key: Uint8Array, previous?: Uint8Array): void;
  /** Lazy and in order. Sees all earlier writes. The table must not change during the iteration. */
  range(options?: RangeOptions): Iterable<readonly [key: Uint8Array, value: Uint8Array]>;
  /** Number of rows in the range, when the table can count them without reading. */
  count?(options?: RangeOptions): number;
}

/** LMDB's limit is 1978 bytes with 4 KiB pages. */
export const maxTableKeyBytes = 1900;

/**
 * Returns a table by name. Reads see all applied writes, committed to disk or not; writing is only allowed inside a
 * transaction.
 */
export type TableSource = (name: string) => Table;
