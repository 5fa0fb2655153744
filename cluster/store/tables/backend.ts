import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { type ByteSource, FileSource } from '../../byte-source.ts';
import { syncPath } from '../../disk.ts';
import { type Index, index } from '../../numbers.ts';
import type { TableSource } from '../../tables.ts';
import { diagnoseStoreError } from '../failures.ts';
import { type StoreChecksums, verifyStoreFile } from '../inspection/inspection.ts';
import { PageFile } from '../inspection/page-file.ts';
import type { TableChecksums } from '../inspection/row-hash.ts';
import { copyCompact, copyPages, DefragCopy, removeDefragCopy } from './copies.ts';
import * as file from './data-file.ts';
import { LayeredTable, type LmdbTable } from './layered-table.ts';
import { LiveSnapshot } from './live-snapshot.ts';
import { StateView } from './state-view.ts';

export interface BackendOptions {
  /** Path of the data file, in an existing folder. LMDB creates a lock file next to it (`path`-lock). */
  readonly path: string;
  /** For simulations: `commit()` completes synchronously and the file can be copied, but it is not synced. */
  readonly inline?: boolean;
}

/** A data file below this size is copied for a snapshot instead of being read in place, because the copy is quick. */
const liveSnapshotBytesMin = 32 << 20;

const nothing: StoreChecksums = { index: index(0), sums: new Map() };

/**
 * The member's state: ordered tables in one LMDB file, changed in memory entry by entry and committed in batches.
 *
 * ```text
 *   transact(7) transact(8) │ commit() ──────────▶ durable │
 *   top: 7, 8               │ committing: 7, 8             │ in LMDB, durableIndex 8
 *                           │ top: ─ transact(9)           │ top: 9
 * ```
 * Reads see all layers. A commit is one LMDB transaction that includes the applied index, so after a crash
 * the file holds the state of exactly one index, and the log is replayed from there.
 */
export class Backend {
  readonly path: string;
  /** Returns a table by name, always the same object for the same name. */
  readonly table: TableSource;
  readonly #inline: boolean;
  #root: file.LmdbRoot;
  readonly #tables = new Map<string, LayeredTable>();
  #indexRows: LmdbTable;
  #appliedIndex: Index;
  #durableIndex: Index;
  #inTransaction = false;
  #writes = 0;
  /** Cached until the next write or commit, since each turn of the driver asks several times. */
  #pendingBytes: number | undefined;
  #size = 0;
  #fatalError: unknown;
  #committing: Promise<void> | undefined;
  readonly #copies = new Set<Promise<unknown>>();
  readonly #liveSnapshots = new Set<LiveSnapshot>();
  readonly #views = new Set<StateView>();

  private constructor(root: file.LmdbRoot, { index: applied, sums }: StoreChecksums, options: BackendOptions) {
    this.#root = root;
    this.path = options.path;
    this.#inline = options.inline ?? false;
    this.table = (name) => this.#table(name);
    for (const [name, sum] of sums) this.#addTable(name, file.openLmdbTable(root, name), sum);
    this.#indexRows = file.openBackendTable(root);
    this.#appliedIndex = this.#durableIndex = applied;
    this.#size = file.bytesOfFile(root);
  }

  /**
   * Opens or creates the file.
   * @param verified - the result of `install`, if it has just checked this file
   * @throws {@link ClusterError} `store-damaged`, `disk-full`
   */
  static async open(options: BackendOptions, verified?: StoreChecksums): Promise<Backend> {
    const fresh = !existsSync(options.path) || statSync(options.path).size === 0;
    await removeDefragCopy(options.path);
    await file.prepareLockFile(options.path);
    const contents = fresh ? nothing : (verified ?? (await verifyStoreFile(options.path)));
    const root = file.openLmdb(options.path, { noSync: options.inline ?? false });
    try {
      const backend = new Backend(root, contents, options);
      // Otherwise a power cut could remove the new file's name after its first commits.
      if (fresh) await file.syncFolderOf(options.path);
      return backend;
    } catch (error) {
      await root.close();
      throw await diagnoseStoreError(error, options.path);
    }
  }

  /**
   * Replaces the data file by a snapshot atomically, even if power is lost. The backend must be closed, and both files
   * must be in the same file system. Returns the snapshot's index and checksums.
   * @throws {@link ClusterError} `store-damaged`
   */
  static async install(path: string, snapshotFile: string): Promise<StoreChecksums> {
    const verified = await verifyStoreFile(snapshotFile);
    await syncPath(snapshotFile);
    await rename(snapshotFile, path);
    await rm(`${path}-lock`, { force: true });
    await file.syncFolderOf(path);
    return verified;
  }

  /** The last entry applied in memory. */
  get appliedIndex(): Index {
    return this.#appliedIndex;
  }

  /** The last entry whose changes are durable. */
  get durableIndex(): Index {
    return this.#durableIndex;
  }

  /** Memory used by changes that are not in LMDB yet; the caller commits before it grows too large. */
  get pendingBytes(): number {
    if (this.#pendingBytes !== undefined) return this.#pendingBytes;
    let bytes = 0;
    for (const table of this.#tables.values()) bytes += table.bytes;
    this.#pendingBytes = bytes;
    return bytes;
  }

  /** Size of the data file in bytes, as of the last commit. */
  get size(): number {
    return this.#size;
  }

  /** Bytes of the file used by committed rows; the rest is free space. */
  get sizeInUse(): number {
    const tables = [...this.#tables.values()].flatMap(({ rows }) => (rows === undefined ? [] : [rows]));
    return [this.#indexRows, ...tables].reduce((sum, rows) => sum + file.tableSizeBytes(rows), 0);
  }

  /**
   * Applies one log entry: its writes and the applied index are committed together. The index may be the current one
   * again, for housekeeping. `change` must check everything before it writes. When it throws after a write, the state
   * in memory is inconsistent, and the backend refuses all further calls; the file stays intact.
   */
  transact<T>(appliedIndex: Index, change: () => T): T {
    this.#assertSound();
    assert(!this.#inTransaction, 'a transaction inside a transaction');
    assert(appliedIndex >= this.#appliedIndex, `entry ${appliedIndex} after entry ${this.#appliedIndex}`);
    const writes = this.#writes;
    this.#inTransaction = true;
    try {
      const result = change();
      this.#appliedIndex = appliedIndex;
      return result;
    } catch (error) {
      if (this.#writes > writes) this.#fatalError = error;
      throw error;
    } finally {
      this.#inTransaction = false;
    }
  }

  /**
   * Resolves when everything applied before the call is durable. Writes may continue meanwhile. If the commit fails,
   * nothing is lost and a later commit retries.
   * @throws {@link ClusterError} `disk-full`, among others
   */
  async commit(): Promise<void> {
    this.#assertSound();
    assert(!this.#inTransaction, 'a commit inside a transaction');
    while (this.#committing !== undefined) await this.#committing.catch(() => {});
    this.#assertSound();
    const applied = this.#appliedIndex;
    const dirty = [...this.#tables.values()].filter((table) => table.dirty);
    if (applied === this.#durableIndex && dirty.length === 0) return;
    this.#committing = this.#commit(dirty, applied);
    try {
      await this.#committing;
    } finally {
      this.#committing = undefined;
    }
  }

  /** Writes a consistent copy of the committed state to a temporary file in the background, and returns its index. */
  async writeSnapshot(path: string): Promise<{ readonly index: Index }> {
    await this.commit();
    while (this.#committing !== undefined) await this.#committing.catch(() => {});
    this.#assertSound();
    const copy = this.#isMostlyFree ? copyCompact(this.#root, path) : copyPages(this.#root, this.path, path);
    this.#copies.add(copy);
    try {
      return { index: await copy };
    } finally {
      this.#copies.delete(copy);
    }
  }

  /**
   * Lets `use` read a consistent data file with everything applied so far. It may not have been checked for damage.
   * @param copyPath - for a copy, if one is needed; the caller removes it
   */
  async withSnapshot(copyPath: string, use: (source: ByteSource, at: Index) => Promise<void>): Promise<void> {
    await this.commit();
    while (this.#committing !== undefined) await this.#committing.catch(() => {});
    this.#assertSound();
    if (this.size < liveSnapshotBytesMin || this.#isMostlyFree) {
      const written = await this.writeSnapshot(copyPath);
      const copy = new FileSource(copyPath);
      return use(copy, written.index).finally(() => copy.close());
    }
    const snapshot = new LiveSnapshot(this.#root, this.path, copyPath);
    this.#liveSnapshots.add(snapshot);
    try {
      await use(snapshot, this.#durableIndex);
    } finally {
      await snapshot.close();
      this.#liveSnapshots.delete(snapshot);
    }
  }

  get #isMostlyFree(): boolean {
    return 2 * this.sizeInUse < this.size;
  }

  /** Number of open views and running copies. They keep LMDB from reusing the pages they read. */
  get openReads(): number {
    return this.#views.size + this.#copies.size + this.#liveSnapshots.size;
  }

  /** Returns a view of everything applied so far, readable while writes continue. The caller must close it. */
  async view(): Promise<StateView> {
    await this.commit();
    while (this.#committing !== undefined) await this.#committing.catch(() => {});
    this.#assertSound();
    const pages = PageFile.open(this.path);
    const transaction = this.#root.useReadTransaction();
    // Another commit may have happened in between, so the index is read from the file.
    const applied = file.readAppliedIndex(this.#indexRows, { transaction });
    // Tables created later are invisible to this transaction.
    const rows = new Map([...this.#tables].map(([name, table]) => [name, table.rows]));
    const view = new StateView(applied, transaction, pages, (name) => rows.get(name));
    this.#views.add(view);
    void view.closed.then(() => this.#views.delete(view));
    return view;
  }

  /**
   * Returns free pages to the file system by replacing the file with a compact copy, atomically even if power is lost.
   * Reads and writes continue; writes stay in memory until the copy is in place. If the copy fails, the old file stays
   * in use.
   * @throws {@link ClusterError} `disk-full`, among others
   */
  async defragment(): Promise<void> {
    await this.commit();
    while (this.#committing !== undefined) await this.#committing.catch(() => {});
    this.#assertSound();
    this.#committing = this.#defragment();
    try {
      await this.#committing;
    } finally {
      this.#committing = undefined;
    }
  }

  /** Closes the file. Uncommitted changes are lost here and replayed from the log at the next start. */
  async close(): Promise<void> {
    for (const view of this.#views) view.revoke();
    await Promise.allSettled([this.#committing, ...this.#copies, ...[...this.#views].map(({ closed }) => closed)]);
    this.#fatalError ??= new Error('the store is closed');
    for (const snapshot of this.#liveSnapshots) await snapshot.close();
    await this.#root.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #commit(dirty: readonly LayeredTable[], applied: Index): Promise<void> {
    // LMDB creates a table in its own transaction, which must not run inside the batch.
    for (const table of dirty) table.rows ??= file.openLmdbTable(this.#root, table.name);
    const before = this.#root.useReadTransaction();
    for (const table of dirty) table.freeze(before);
    try {
      await this.#write(dirty, applied, new Map([...this.#tables.values()].map(({ name, sum }) => [name, sum])));
      this.#root.resetReadTxn();
      for (const table of dirty) table.settle();
      this.#durableIndex = applied;
      this.#size = file.bytesOfFile(this.#root);
      for (const snapshot of this.#liveSnapshots) snapshot.noticeFileSize(this.#size);
    } catch (error) {
      for (const table of dirty) table.restore();
      throw await diagnoseStoreError(error, this.path);
    } finally {
      this.#pendingBytes = undefined;
      before.done();
    }
  }

  async #defragment(): Promise<void> {
    const before = this.#root;
    const applied = this.#durableIndex;
    const copy = await DefragCopy.make(this.path, before, this.#inline);
    try {
      assert.equal(copy.index, applied, 'nothing is committed while the file is copied');
      // Views and copies read the old file. No new ones can start here, because they wait for the commit in progress.
      await Promise.allSettled([...this.#copies, ...[...this.#views].map(({ closed }) => closed)]);
      for (const snapshot of this.#liveSnapshots) await snapshot.moveToCopy();
      copy.replaceOriginal();
    } catch (error) {
      await copy.discard();
      throw await diagnoseStoreError(error, this.path);
    }
    this.#changeTo(copy.root);
    try {
      await copy.settle();
    } catch (error) {
      // The rename may not survive a power cut, so nothing may be reported as durable any more.
      this.#fatalError = error;
      throw await diagnoseStoreError(error, this.path);
    } finally {
      await before.close();
    }
  }

  #changeTo(root: file.LmdbRoot): void {
    this.#root = root;
    this.#indexRows = file.openBackendTable(root);
    for (const table of this.#tables.values()) {
      if (table.rows !== undefined) table.rows = file.openLmdbTable(root, table.name);
    }
    this.#size = file.bytesOfFile(root);
  }

  #write(dirty: readonly LayeredTable[], applied: Index, sums: TableChecksums): Promise<unknown> | undefined {
    const fill = (): void => {
      for (const table of dirty) table.writeOut();
      file.writeAppliedRecord(this.#indexRows, applied, sums);
    };
    if (!this.#inline) return this.#root.batch(fill);
    this.#root.transactionSync(fill);
    return undefined;
  }

  #table(name: string): LayeredTable {
    return this.#tables.get(name) ?? this.#addTable(name, undefined, 0);
  }

  #addTable(name: string, rows: LmdbTable | undefined, sum: number): LayeredTable {
    const table = new LayeredTable(name, rows, sum, {
      beforeWrite: () => {
        assert(this.#inTransaction, 'a write outside of a transaction');
        this.#writes++;
        this.#pendingBytes = undefined;
      },
    });
    this.#tables.set(name, table);
    return table;
  }

  #assertSound(): void {
    if (this.#fatalError === undefined) return;
    throw new assert.AssertionError({ message: `the store can no longer be used: ${String(this.#fatalError)}` });
  }
}
