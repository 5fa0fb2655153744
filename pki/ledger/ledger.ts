// The ledger: all issued certificates and reserved serials of a CA. Entries are durable before a certificate is used.
// Several processes may open it at once.

import { AsyncLocalStorage } from 'node:async_hooks';
import type { KeyObject } from 'node:crypto';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { PkiError } from '../errors.ts';
import { keyIdOf } from '../x509/keys.ts';
import { toPem } from '../x509/pem.ts';
import type { RevocationReason } from '../x509/revocation-reasons.ts';
import {
  compromisedKeysStamp,
  findValidForKeys,
  keysOfSerials,
  readCompromisedKeys,
  recordCompromisedKeys,
} from './compromised-keys.ts';
import {
  certificateDerFromRow,
  encodeEntry,
  type LedgerEntry,
  type RevocationEntry,
  type SerialReservation,
} from './entry.ts';
import { closeTables, type LedgerTables, openTables, openTablesOrCopy, placeholderSerial } from './file.ts';
import { findLedgerEntry, type LedgerQuery, queryLedger } from './query.ts';
import {
  beginCrl,
  type CrlOptions,
  type CrlState,
  type CrlValidity,
  commitCrl,
  type PendingCrl,
  readCrlState,
  revokeAll,
  writeCrlState,
} from './revocations.ts';
import { maxPagesPerCertificate, withLedgerErrors } from './room.ts';
import { newSerial, SerialPool } from './serials.ts';

/**
 * When more than `busySignings` certificates are being signed, a finished one waits `batchMs` before it is recorded, so
 * that several share a transaction.
 */
const busySignings = 4;
const batchMs = 4;
const empty = Buffer.alloc(0);

/** The ledger's file name in the folder of a CA. */
export const ledgerFile = 'ledger.mdb';

/** The first content of a ledger: the CA's own certificates, and the validity of its first revocation list. */
export interface LedgerContents {
  readonly entries: readonly { readonly entry: LedgerEntry; readonly der: Uint8Array }[];
  readonly updates: CrlValidity;
}

interface LedgerOptions {
  /** Replaces the generator of serials, in tests. */
  readonly serial?: (now: Date) => string;
}

const givenUsername = new AsyncLocalStorage<string>();

/** Records this name as the author of what `work` does. A pipeline's account says nothing about who has started it. */
export const withUsername = <Result>(name: string, work: () => Result): Result => givenUsername.run(name, work);

/** The name from `withUsername`, or else the current user's name in the operating system. */
export function currentUsername(): string {
  try {
    return givenUsername.getStore() ?? userInfo().username;
  } catch {
    return `uid ${process.getuid?.() ?? 'unknown'}`;
  }
}

export class Ledger {
  readonly #tables: LedgerTables;
  readonly #by = currentUsername();
  readonly #pool: SerialPool;
  /**
   * The number of certificates that are being signed: `reserve` has returned their serials, but they are not recorded
   * yet.
   */
  #signing = 0;
  #batch: Promise<void> | undefined;
  /** The number of pages that current transactions may write. */
  #writingPages = 0;
  #compromised: { readonly stamp: string; readonly ids: ReadonlySet<string> } | undefined;

  private constructor(tables: LedgerTables, { serial = newSerial }: LedgerOptions = {}) {
    this.#tables = tables;
    this.#pool = new SerialPool(serial, (serials, now) => this.#reserveAll(serials, now));
  }

  /** Creates the ledger of a new CA, with the CA's own certificates and its first revocation list. */
  static async create(folder: string, { entries, updates }: LedgerContents): Promise<void> {
    const ledger = new Ledger(await openTables(join(folder, ledgerFile), true));
    await ledger.#write(() => {
      for (const { entry, der } of entries) ledger.#put(entry, der);
      const thisUpdate = updates.thisUpdate.toISOString();
      const nextUpdate = updates.nextUpdate.toISOString();
      writeCrlState(ledger.#tables, { number: 1, thisUpdate, nextUpdate, pending: false });
    });
    await ledger.close();
  }

  /**
   * Opens the ledger in a CA's folder.
   * @throws {@link PkiError} `ledger-damaged` if the file is corrupt or has another format, or a file error such as
   *   `file-missing`.
   */
  static async open(folder: string, options?: LedgerOptions): Promise<Ledger> {
    return new Ledger(await openTables(join(folder, ledgerFile), false), options);
  }

  /** Like `open`, but also for a folder that is read-only. Changes then fail. */
  static async openEvenIfReadOnly(folder: string): Promise<Ledger> {
    return new Ledger(await openTablesOrCopy(join(folder, ledgerFile)));
  }

  /** The number of certificates. */
  get size(): number {
    return (this.#tables.entries.getStats() as { entryCount: number }).entryCount;
  }

  /**
   * Returns the entry with this serial, or undefined if there is none.
   * @throws {@link PkiError} `ledger-damaged` if the entry is unreadable.
   */
  find(serial: string): LedgerEntry | undefined {
    return findLedgerEntry(this.#tables, serial);
  }

  /** Returns the certificate in PEM. Undefined for old entries, which have none. */
  certificateOf(serial: string): string | undefined {
    const row = this.#tables.entries.get(serial);
    const der = row === undefined ? empty : certificateDerFromRow(row);
    return der.length === 0 ? undefined : toPem('CERTIFICATE', der);
  }

  /**
   * Returns the matching entries lazily. If an index fits the query, reading one page of results reads only those
   * entries.
   * @throws {@link PkiError} `ledger-damaged` if an entry is unreadable.
   */
  select(query: LedgerQuery): Generator<LedgerEntry> {
    return queryLedger(this.#tables, query);
  }

  /** Reserved serials without a recorded certificate. */
  reservations(): SerialReservation[] {
    return [...this.#tables.reserved.getRange()]
      .filter(({ key }) => key !== placeholderSerial)
      .map(({ key, value }) => ({ serial: String(key), ...(value as Omit<SerialReservation, 'serial'>) }));
  }

  /**
   * Reserves a unique serial. No later call returns it, even if this process is killed right afterwards.
   * @throws {@link PkiError} `serial-reused` if a generated serial is already taken, or a file error such as
   *   `disk-full`.
   */
  async reserve(now: Date): Promise<string> {
    const serial = await this.#pool.take(now);
    this.#signing += 1;
    return serial;
  }

  /**
   * Records a certificate whose serial was reserved. The entry is durable when this resolves. If this fails, the
   * certificate must not be used.
   * @throws {@link PkiError} `serial-reused` if the serial is not reserved or is already recorded, or a file error such
   *   as `disk-full`.
   */
  async record(entry: Omit<LedgerEntry, 'by' | 'at'>, der: Uint8Array, now: Date): Promise<void> {
    this.#signing -= 1;
    if (this.#signing > busySignings) await this.#nextBatch();
    await this.#write(() => {
      const { reserved, entries } = this.#tables;
      if (!reserved.doesExist(entry.serial) || entries.doesExist(entry.serial)) throw reused(entry.serial);
      reserved.remove(entry.serial);
      this.#put({ ...entry, by: this.#by, at: now.toISOString() }, der);
    });
  }

  /** Records a certificate whose serial was not reserved here, such as one from another CA. Keeps an existing entry. */
  adopt(entry: Omit<LedgerEntry, 'by' | 'at'>, der: Uint8Array, now: Date): Promise<void> {
    return this.adoptAll([{ entry, der }], now);
  }

  async adoptAll(
    found: readonly { readonly entry: Omit<LedgerEntry, 'by' | 'at'>; readonly der: Uint8Array }[],
    now: Date,
  ): Promise<void> {
    const added = found.filter(({ entry }) => !this.#tables.entries.doesExist(entry.serial));
    if (added.length === 0) return;
    await this.#write(() => {
      for (const { entry, der } of added) this.#put({ ...entry, by: this.#by, at: now.toISOString() }, der);
    }, maxPagesPerCertificate * added.length);
    // Drop the cache of compromised keys, because the new certificates' serials may have been revoked already.
    this.#compromised = undefined;
  }

  /**
   * Returns the valid certificates for these keys, whatever their subjects.
   * @throws {@link PkiError} `ledger-damaged` if a stored certificate is unreadable.
   * @internal
   */
  validForKeys(keys: readonly KeyObject[], now: Date): LedgerEntry[] {
    return findValidForKeys(this.#tables, keys, now);
  }

  /**
   * Revokes certificates. The revocations are durable when this resolves. A certificate that is already revoked keeps
   * its time and reason. With `key-compromise`, the keys are marked as compromised, and all their valid certificates
   * are revoked too.
   * @returns The serials that were not revoked before.
   * @throws {@link PkiError} `ledger-damaged` if the certificate of a compromised key is unreadable.
   */
  async revoke(named: readonly string[], reason: RevocationReason, now: Date): Promise<readonly string[]> {
    const keys = reason === 'key-compromise' ? keysOfSerials(this.#tables, named) : [];
    await this.addCompromisedKeys(keys.map(keyIdOf));
    const serials = [...new Set([...named, ...this.validForKeys(keys, now).map(({ serial }) => serial)])];
    const revocation = { at: now.toISOString(), reason, by: this.#by };
    return this.#write(
      () => revokeAll(this.#tables, serials, revocation),
      maxPagesPerCertificate + Math.ceil(serials.length / 8),
    );
  }

  /** Returns the revocation of a serial, if any. This includes serials of a previous CA that this one replaced. */
  revocationOf(serial: string): RevocationEntry | undefined {
    return this.#tables.revoked.get(serial) as RevocationEntry | undefined;
  }

  /** All revocations by serial, including those copied from other CAs. */
  revocations(): ReadonlyMap<string, RevocationEntry> {
    return new Map(this.#tables.revoked.getRange().map(({ key, value }) => [String(key), value as RevocationEntry]));
  }

  /** Copies revocations of another ledger, with their times and reasons. Existing revocations are not changed. */
  async adoptRevocations(revocations: ReadonlyMap<string, RevocationEntry>): Promise<void> {
    const missing = [...revocations].filter(([serial]) => this.revocationOf(serial) === undefined);
    if (missing.length === 0) return;
    await this.#write(
      () => {
        for (const [serial, revocation] of missing) revokeAll(this.#tables, [serial], revocation);
      },
      maxPagesPerCertificate + Math.ceil(missing.length / 8),
    );
  }

  /**
   * Returns the `keyIdOf` of each compromised key. These keys are never certified again.
   * @throws {@link PkiError} `ledger-damaged` if a stored certificate is unreadable.
   * @internal
   */
  compromisedKeys(): ReadonlySet<string> {
    const stamp = compromisedKeysStamp(this.#tables);
    if (this.#compromised?.stamp !== stamp) this.#compromised = { stamp, ids: readCompromisedKeys(this.#tables) };
    return this.#compromised.ids;
  }

  /**
   * Marks keys as compromised by their `keyIdOf`, for example those that another ledger lists.
   * @internal
   */
  async addCompromisedKeys(ids: Iterable<string>): Promise<void> {
    const missing = [...ids].filter((id) => !this.compromisedKeys().has(id));
    if (missing.length === 0) return;
    await this.#write(
      () => recordCompromisedKeys(this.#tables, missing),
      maxPagesPerCertificate + Math.ceil(missing.length / 8),
    );
  }

  /** Returns the state of the latest revocation list, and whether a new one is needed. */
  listState(): CrlState {
    return readCrlState(this.#tables);
  }

  beginList(options: CrlOptions): Promise<PendingCrl> {
    return this.#write(() => beginCrl(this.#tables, options));
  }

  async endList(list: PendingCrl): Promise<void> {
    await this.#write(() => commitCrl(this.#tables, list));
  }

  /** Releases the reserved serials that were not used, and closes the ledger. */
  async close(): Promise<void> {
    const unused = await this.#pool.drain();
    if (unused.length > 0) {
      await this.#write(() => {
        for (const serial of unused) this.#tables.reserved.remove(serial);
      });
    }
    await closeTables(this.#tables);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Waits for the next shared transaction, so that certificates signed within a few milliseconds are recorded together.
   */
  #nextBatch(): Promise<void> {
    this.#batch ??= delay(batchMs).then(() => {
      this.#batch = undefined;
    });
    return this.#batch;
  }

  async #reserveAll(serials: readonly string[], now: Date): Promise<void> {
    const { reserved, entries } = this.#tables;
    await this.#write(() => {
      const taken = serials.find((serial) => reserved.doesExist(serial) || entries.doesExist(serial));
      if (taken !== undefined) throw reused(taken);
      for (const serial of serials) reserved.put(serial, { at: now.toISOString(), by: this.#by });
    });
  }

  #put(entry: LedgerEntry, der: Uint8Array): void {
    const { entries, subjects, profiles } = this.#tables;
    entries.put(entry.serial, encodeEntry(entry, der));
    subjects.put([entry.subject, entry.serial], empty);
    profiles.put([entry.profile, Date.parse(entry.notAfter), entry.serial], empty);
  }

  /**
   * Runs `change` in a transaction, possibly shared with other callers. It is durable when this returns. `change` must
   * not throw after its first write.
   */
  async #write<Result>(change: () => Result, pages = maxPagesPerCertificate): Promise<Result> {
    const { root, path, room, writeError } = this.#tables;
    if (writeError !== undefined) throw writeError;
    this.#writingPages += pages;
    try {
      await room.reserve(this.#writingPages);
      return await withLedgerErrors('write', path, () => root.transaction(change));
    } finally {
      this.#writingPages -= pages;
    }
  }
}

function reused(serial: string): PkiError {
  const hint = 'try again; if it happens repeatedly, the random number generator of this machine is broken';
  return new PkiError('serial-reused', `serial ${serial} is already used`, { serial, hint });
}
