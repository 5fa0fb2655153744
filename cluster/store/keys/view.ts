import { nextKeyAfter } from '../../bytes.ts';
import { ClusterError } from '../../errors.ts';
import { noLease, type Revision, revision } from '../../numbers.ts';
import type { Compare, KeyRange, KeyValue, Range, RangeResult } from '../../operations/kv.ts';
import type { DeletedRuns } from './deleted-runs.ts';
import type { FoundKey, History } from './history.ts';
import { boundsOf, type KeyTree } from './key-tree.ts';
import { filterAndSort, isAscendingKeyOrder, needsFullScan } from './ordering.ts';
import { PageCounts } from './page-counts.ts';
import { decodeKeyHead, decodeVersion, isLive, type KeyVersion } from './records.ts';

const none = new Uint8Array(0);

/** Consecutive keys of a range. */
export interface ScannedPage {
  /** The keys that pass the range's filters, in its sort order. */
  readonly run: readonly FoundKey[];
  readonly scanned: number;
  readonly lastKey: Uint8Array | undefined;
}

/** The result of a compare for the first keys of its range. */
export interface ComparedPage {
  readonly holds: boolean;
  /** The first key that is left to compare; undefined when the result is final. */
  readonly nextKey: Uint8Array | undefined;
}

/** Reads keys and values at a revision, which must be neither compacted nor in the future. */
export class KvReader {
  readonly #keys: KeyTree;
  readonly #history: History;
  readonly #deleted: DeletedRuns;
  readonly #pageCounts = new PageCounts();

  constructor(keys: KeyTree, history: History, deleted: DeletedRuns) {
    this.#keys = keys;
    this.#history = history;
    this.#deleted = deleted;
  }

  /** @param settled - whether all changes of revision `latest` have been applied */
  range(
    op: Range,
    latest: Revision,
    settled = true,
    maxBytes = Number.POSITIVE_INFINITY,
    knownCount?: number,
  ): RangeResult {
    const at = op.revision > 0 ? op.revision : latest;
    if (op.countOnly) return { kind: 'range', kvs: [], more: false, count: this.count(op, at, latest) };
    const all = needsFullScan(op);
    const found: FoundKey[] = [];
    for (const version of this.versions(op, at, latest)) {
      found.push(version);
      if (!all && op.limit > 0 && found.length > op.limit) break;
    }
    const selected = filterAndSort(op, found, (version) => this.#valueOf(version));
    const kvs = this.load(selected, op, maxBytes);
    const more = kvs.length < selected.length;
    if (all || !more) return { kind: 'range', kvs, more, count: found.length };
    const count =
      settled && isAscendingKeyOrder(op)
        ? this.#countPage(op, kvs, at, latest, knownCount)
        : this.count(op, at, latest);
    return { kind: 'range', kvs, more, count };
  }

  scan(op: Range, latest: Revision, maxBytes: number): ScannedPage {
    const found: FoundKey[] = [];
    let bytes = 0;
    for (const version of this.versions(op, op.revision, latest)) {
      const value = op.target === 'value' ? this.#valueOf(version) : undefined;
      found.push({ ...version, value });
      bytes += version.key.length + ((value ?? version.value)?.length ?? 0);
      if (found.length === op.limit || bytes >= maxBytes) break;
    }
    const run = filterAndSort(op, found, (version) => this.#valueOf(version));
    return { run, scanned: found.length, lastKey: found.at(-1)?.key };
  }

  load(found: Iterable<FoundKey>, { limit, keysOnly }: Range, maxBytes: number): KeyValue[] {
    const kvs: KeyValue[] = [];
    let bytes = 0;
    for (const version of found) {
      const kv = this.keyValue(version, keysOnly);
      kvs.push(kv);
      bytes += kv.key.length + kv.value.length;
      if (kvs.length === limit || bytes >= maxBytes) break;
    }
    return kvs;
  }

  /** Number of keys in the range at a revision. */
  count(range: KeyRange, at: Revision, latest: Revision): number {
    if (range.end === undefined || range.end.length === 0)
      return this.version(range.key, at, latest) === undefined ? 0 : 1;
    const now = this.#keys.count(boundsOf(range));
    if (at >= latest) return now;
    return latest - at < now ? now - this.#growth(range, at) : countOf(this.versions(range, at, latest));
  }

  /** In key order, with values only where they are already loaded. The store must not change during the iteration. */
  *versions(range: KeyRange, at: Revision, latest: Revision): Generator<FoundKey> {
    if (range.end === undefined || range.end.length === 0) {
      const version = this.version(range.key, at, latest);
      if (version !== undefined) yield foundAt(range.key, version);
      return;
    }
    for (const entry of this.#deleted.range(boundsOf(range), at)) {
      const version = this.#versionOf(entry[1], at, latest);
      if (version !== undefined) yield foundAt(entry[0], version);
    }
  }

  version(key: Uint8Array, at: Revision, latest: Revision): KeyVersion | undefined {
    const row = this.#keys.get(key);
    return row && this.#versionOf(row, at, latest);
  }

  keyValue(found: FoundKey, keysOnly = false): KeyValue {
    return {
      key: found.key,
      value: keysOnly ? none : this.#valueOf(found),
      createRevision: found.create,
      modRevision: found.mod.main,
      version: found.version,
      lease: found.lease,
    };
  }

  /** A missing key has no value, and 0 for all other targets. For a range, every key must match. */
  compare(compare: Compare, at: Revision, latest: Revision, maxKeys = Number.POSITIVE_INFINITY): ComparedPage {
    let keys = 0;
    for (const found of this.versions(compare, at, latest)) {
      if (keys === maxKeys) return { holds: true, nextKey: found.key };
      if (!this.#matches(compare, found)) return { holds: false, nextKey: undefined };
      keys += 1;
    }
    const holds = keys > 0 || (compare.against.target !== 'value' && this.#matches(compare, missing));
    return { holds, nextKey: undefined };
  }

  #versionOf(row: Uint8Array, at: Revision, latest: Revision): KeyVersion | undefined {
    if (at < latest) return this.#history.versionAt(decodeKeyHead(row), at);
    return isLive(row) ? decodeVersion(row) : undefined;
  }

  #valueOf({ value, mod }: FoundKey): Uint8Array {
    return value ?? this.#history.valueAt(mod);
  }

  /** Number of keys created after a revision, minus the number deleted. */
  #growth(range: KeyRange, at: Revision): number {
    const { from, to } = boundsOf(range);
    const within = (key: Uint8Array): boolean =>
      (from === undefined || Buffer.compare(key, from) >= 0) && (to === undefined || Buffer.compare(key, to) < 0);
    let growth = 0;
    for (const [, record] of this.#history.since(revision(at + 1))) {
      if (record.version > 1 || !within(record.key)) continue;
      growth += record.tombstone ? -1 : 1;
    }
    return growth;
  }

  #countPage(op: Range, kvs: readonly KeyValue[], at: Revision, latest: Revision, knownCount?: number): number {
    // With `knownCount`, no client asks for this page. Its cached count would only displace the counts of other
    // clients.
    if (knownCount !== undefined) this.#pageCounts.delete(op, at);
    const count = knownCount ?? this.#pageCounts.get(op, at) ?? this.count(op, at, latest);
    const last = kvs.at(-1);
    if (last !== undefined)
      this.#pageCounts.set({ key: nextKeyAfter(last.key), end: op.end ?? none }, at, count - kvs.length);
    return count;
  }

  #matches({ against, result }: Compare, found: FoundKey): boolean {
    const order = orderOf(against, found, () => this.#valueOf(found));
    switch (result) {
      case 'equal':
        return order === 0;
      case 'not-equal':
        return order !== 0;
      case 'greater':
        return order > 0;
      case 'less':
        return order < 0;
    }
  }
}

/** @throws {@link ClusterError} `future-revision`, `compacted` */
export function checkRevision(at: Revision, latest: Revision, compacted: Revision): void {
  if (at <= 0) return;
  const details = { revision: at, latest, compacted };
  if (at > latest) {
    throw new ClusterError('future-revision', `revision ${at} does not exist yet; the latest is ${latest}`, details);
  }
  if (at < compacted) {
    throw new ClusterError(
      'compacted',
      `revision ${at} is compacted; the oldest readable revision is ${compacted}`,
      details,
    );
  }
}

/** Written field by field for speed: a range creates one object per key. */
const foundAt = (key: Uint8Array, version: KeyVersion & { readonly value?: Uint8Array }): FoundKey => ({
  key,
  value: version.value,
  mod: version.mod,
  create: version.create,
  version: version.version,
  lease: version.lease,
});

const missing: FoundKey = {
  key: none,
  value: undefined,
  mod: { main: revision(0), sub: 0 },
  create: revision(0),
  version: 0,
  lease: noLease,
};

function orderOf(against: Compare['against'], found: FoundKey, value: () => Uint8Array): number {
  switch (against.target) {
    case 'value':
      return Buffer.compare(value(), against.value);
    case 'lease':
      // Lease ids are signed on the wire, and etcd compares them as signed numbers.
      return Number(BigInt.asIntN(64, found.lease) - BigInt.asIntN(64, against.lease));
    case 'version':
      return found.version - against.number;
    case 'create':
      return found.create - against.number;
    case 'mod':
      return found.mod.main - against.number;
  }
}

function countOf(items: Iterable<unknown>): number {
  let count = 0;
  for (const _ of items) count++;
  return count;
}
