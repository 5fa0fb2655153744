import assert from 'node:assert/strict';
import type { Transaction } from 'lmdb';
import { ClusterError } from '../../errors.ts';
import type { Index } from '../../numbers.ts';
import type { RangeOptions, Table, TableSource } from '../../tables.ts';
import { verifyPages } from '../inspection/inspection.ts';
import type { PageFile } from '../inspection/page-file.ts';
import { type LmdbTable, readRows } from './layered-table.ts';

/**
 * The state at one index, readable while writes continue. LMDB cannot reuse its pages meanwhile, so a view is held only
 * as long as reading takes, never as long as a client takes.
 */
export class StateView {
  readonly index: Index;
  /** Read-only tables; writing throws. */
  readonly table: TableSource;
  readonly #closing = Promise.withResolvers<void>();
  /** Resolves once the view is closed. */
  readonly closed: Promise<void> = this.#closing.promise;
  readonly #transaction: Transaction;
  readonly #file: PageFile;
  #open = true;
  #revoked = false;

  /** `file` must be opened at the same state as the transaction. */
  constructor(index: Index, transaction: Transaction, file: PageFile, rowsOf: (name: string) => LmdbTable | undefined) {
    this.index = index;
    this.#file = file;
    this.#transaction = transaction;
    this.table = (name) => new ViewedTable(rowsOf(name), () => this.#readable());
  }

  /**
   * Checks that the whole state is stored intact. Takes a second for a million keys.
   * @param pause - called after about every millisecond of work
   * @throws {@link ClusterError} `store-damaged`, `stopped`, and what `pause` throws
   */
  async verify(pause: () => Promise<unknown>): Promise<void> {
    const { index } = await verifyPages(this.#file, async () => {
      await pause();
      this.#readable();
    });
    assert.equal(index, this.index, 'the file is that of another state');
  }

  /** Refuses further reads; the holder must close the view. */
  revoke(): void {
    this.#revoked = true;
  }

  close(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#transaction.done();
    this.#file.close();
    this.#closing.resolve();
  }

  #readable(): Transaction {
    assert(this.#open, 'a view is not read after it was closed');
    if (this.#revoked) throw new ClusterError('stopped', 'the state is being closed or replaced');
    return this.#transaction;
  }
}

class ViewedTable implements Table {
  readonly #rows: LmdbTable | undefined;
  readonly #transaction: () => Transaction;

  constructor(rows: LmdbTable | undefined, transaction: () => Transaction) {
    this.#rows = rows;
    this.#transaction = transaction;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const transaction = this.#transaction();
    return this.#rows?.get(key, { transaction });
  }

  range(options: RangeOptions = {}): Iterable<readonly [Uint8Array, Uint8Array]> {
    return readRows(this.#rows, options, this.#transaction());
  }

  put(): never {
    throw new assert.AssertionError({ message: 'a view is only read' });
  }

  delete(): never {
    throw new assert.AssertionError({ message: 'a view is only read' });
  }
}
