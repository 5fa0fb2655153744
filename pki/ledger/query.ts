// Finds ledger entries. Uses the index that fits the query, so that a page of results does not read all entries.
import type { Key } from 'lmdb';
import { type CertificateState, decodeEntry, type LedgerEntry, type RevocationEntry, stateOf } from './entry.ts';
import type { LedgerTables } from './file.ts';

export type LedgerSortOrder = 'expiry' | 'issue' | 'subject';

/** Filters and order. Missing filters match everything. */
export interface LedgerQuery {
  readonly now: Date;
  readonly profiles?: readonly string[] | undefined;
  /** The common name, exactly. */
  readonly subject?: string | undefined;
  /** A prefix of the common name. */
  readonly subjectPrefix?: string | undefined;
  readonly states?: readonly CertificateState[] | undefined;
  /** Matches certificates that expire at this time or earlier. */
  readonly endsUntil?: Date | undefined;
  /** Defaults to `expiry`. */
  readonly order?: LedgerSortOrder | undefined;
  readonly reverse?: boolean | undefined;
}

/**
 * Returns the entry with this serial, or undefined if there is none.
 * @throws {@link PkiError} `ledger-damaged` if the entry is unreadable.
 */
export function findLedgerEntry(tables: LedgerTables, serial: string): LedgerEntry | undefined {
  const row = tables.entries.get(serial);
  if (row === undefined) return undefined;
  const revocation = tables.revoked.get(serial) as RevocationEntry | undefined;
  return { ...decodeEntry(serial, row, tables.path), ...(revocation === undefined ? {} : { revocation }) };
}

/**
 * Yields the entries that match a query. Read the result to its end or close it right away, because it does not reflect
 * later changes to the ledger.
 */
export function* queryLedger(tables: LedgerTables, query: LedgerQuery): Generator<LedgerEntry> {
  for (const serial of serialsFor(tables, query)) {
    const entry = findLedgerEntry(tables, serial);
    if (entry !== undefined && fits(entry, query)) yield entry;
  }
}

function fits(entry: LedgerEntry, { profiles, subject, subjectPrefix, states, endsUntil, now }: LedgerQuery): boolean {
  return (
    (profiles === undefined || profiles.includes(entry.profile)) &&
    (subject === undefined || entry.subject === subject) &&
    (subjectPrefix === undefined || entry.subject.startsWith(subjectPrefix)) &&
    (states === undefined || states.includes(stateOf(entry, now))) &&
    (endsUntil === undefined || Date.parse(entry.notAfter) <= endsUntil.getTime())
  );
}

/** The serials of entries that may match, in the wanted order. */
function serialsFor(tables: LedgerTables, query: LedgerQuery): Iterable<string> {
  const { order = 'expiry', subject, subjectPrefix, states, reverse = false } = query;
  if (states?.length === 1 && states[0] === 'revoked') return revokedFor(tables, query);
  if (subject !== undefined && order === 'issue') return ofSubject(tables, subject, reverse);
  if (subject !== undefined) return sorted(tables, ofSubject(tables, subject, false), query);
  if (order === 'issue') return tables.entries.getKeys({ reverse }) as Iterable<string>;
  if (order === 'subject') return serialsOfKeys(tables.subjects.getKeys(prefixRange(subjectPrefix ?? '', reverse)));
  if (subjectPrefix !== undefined && subjectPrefix !== '')
    return sorted(tables, serialsOfKeys(tables.subjects.getKeys(prefixRange(subjectPrefix, false))), query);
  return merged(tables, query);
}

/**
 * Up to this many revoked certificates are loaded and sorted in memory. If there are more, a scan of all certificates
 * in index order finds the first results quickly.
 */
const maxFew = 100;

function revokedFor(tables: LedgerTables, query: LedgerQuery): Iterable<string> {
  const { entryCount } = tables.revoked.getStats() as { entryCount: number };
  if (entryCount <= maxFew) return sorted(tables, tables.revoked.getKeys(), query);
  const { states: _, ...any } = query;
  return onlyRevoked(tables, serialsFor(tables, any));
}

function* onlyRevoked({ revoked }: LedgerTables, serials: Iterable<string>): Generator<string> {
  for (const serial of serials) if (revoked.doesExist(serial)) yield serial;
}

/** The upper bound for key ranges. This code point sorts after every name, and no name contains it. */
const end = '\u{10ffff}';

function ofSubject({ subjects }: LedgerTables, subject: string, reverse: boolean): Iterable<string> {
  const [first, behind]: [Key, Key] = [[subject], [subject, end]];
  return serialsOfKeys(
    subjects.getKeys(reverse ? { start: behind, end: first, reverse } : { start: first, end: behind }),
  );
}

function prefixRange(prefix: string, reverse: boolean) {
  const [first, behind]: [Key, Key] = [[prefix], [`${prefix}${end}`]];
  return reverse ? { start: behind, end: first, reverse } : { start: first, end: behind };
}

/** Yields the serial of each index key, which is the key's last part. */
function* serialsOfKeys(keys: Iterable<Key>): Generator<string> {
  for (const key of keys) yield String((key as Key[]).at(-1));
}

const orders: Readonly<Record<LedgerSortOrder, (a: LedgerEntry, b: LedgerEntry) => number>> = {
  expiry: (a, b) => Date.parse(a.notAfter) - Date.parse(b.notAfter) || compare(a.serial, b.serial),
  issue: (a, b) => compare(a.serial, b.serial),
  subject: (a, b) => compare(a.subject, b.subject) || compare(a.serial, b.serial),
};
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

function sorted(tables: LedgerTables, serials: Iterable<Key>, { order = 'expiry', reverse }: LedgerQuery): string[] {
  const entries = [...serials].flatMap((serial) => findLedgerEntry(tables, String(serial)) ?? []);
  entries.sort(orders[order]);
  return (reverse ? entries.reverse() : entries).map(({ serial }) => serial);
}

/** Merges the expiry indexes of all profiles into one order. */
function* merged(tables: LedgerTables, query: LedgerQuery): Generator<string> {
  const { reverse = false, profiles = allProfiles(tables) } = query;
  const [from, until] = endsOf(query);
  const heads = profiles.map((profile) => {
    const [first, behind]: [Key, Key] = [
      [profile, from],
      [profile, until, end],
    ];
    const range = reverse ? { start: behind, end: first, reverse } : { start: first, end: behind };
    const keys = (tables.profiles.getKeys(range) as Iterable<Key[]>)[Symbol.iterator]();
    return { keys, next: keys.next() };
  });
  try {
    for (;;) {
      const open = heads.filter(({ next }) => next.done !== true);
      const [head] = open.sort((a, b) => (reverse ? -1 : 1) * compareEnds(a.next.value, b.next.value));
      if (head === undefined) return;
      yield String((head.next.value as Key[])[2]);
      head.next = head.keys.next();
    }
  } finally {
    for (const { keys } of heads) keys.return?.();
  }
}

const compareEnds = ([, a, one]: Key[], [, b, other]: Key[]): number =>
  Number(a) - Number(b) || compare(String(one), String(other));

/** The range of expiry times that may match, in milliseconds. */
function endsOf({ states, endsUntil, now }: LedgerQuery): [from: number, until: number] {
  const limit = endsUntil?.getTime() ?? Number.MAX_SAFE_INTEGER;
  if (states?.length === 1 && states[0] === 'issued') return [now.getTime(), limit];
  if (states?.length === 1 && states[0] === 'expired') return [0, Math.min(now.getTime(), limit)];
  return [0, limit];
}

/** Returns the name of every profile in the index, with one lookup per profile. */
function allProfiles({ profiles }: LedgerTables): string[] {
  const found: string[] = [];
  for (let start: Key = ['']; ;) {
    const [key] = profiles.getKeys({ start, limit: 1 });
    if (key === undefined) return found;
    const profile = String((key as Key[])[0]);
    found.push(profile);
    start = [profile, end];
  }
}
