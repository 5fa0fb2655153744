// With --force-new-cluster, etcd discards the entries after the commit index in its log. After a crash, that index can
// be behind acknowledged writes, and even behind the database. Members that join then replay a log that lacks those
// writes.

import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { crc32c } from 'node:zlib';
import { encodeEtcdHardState, recordTypes } from './etcd-raft-files.ts';
import { numberIn, readLastWalEntry, type WalRecord, walFiles, walRecords } from './etcd-wal.ts';

/** A change that replaces the end of a file in a member's data folder. */
export interface LogPatch {
  readonly path: string;
  /** The SHA-256 of the file before the change. */
  readonly sha256: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/**
 * The records of a WAL file, without a last record that a crash has torn.
 * @throws if an earlier record is damaged
 */
function intactRecords(file: Buffer, path: string): readonly WalRecord[] {
  const records = [...walRecords(file)];
  const torn = records.findIndex(
    ({ type, content, checksum }, at) =>
      type !== recordTypes.checksum && crc32c(content, records[at - 1]?.checksum) !== checksum,
  );
  if (torn === -1) return records;
  if (torn < records.length - 1) throw new Error(`${path} is damaged at record ${torn}`);
  return records.slice(0, -1);
}

/** Returns the patch that appends a record to commit the whole log; undefined if the log is committed already. */
export async function commitWholeLog(data: string): Promise<LogPatch | undefined> {
  const path = (await walFiles(data)).at(-1);
  if (path === undefined) return undefined;
  const file = await readFile(path);
  const records = intactRecords(file, path);
  const [state, entry] = [recordTypes.hardState, recordTypes.entry].map(
    (type) => records.findLast((each) => each.type === type)?.content,
  );
  const last =
    entry === undefined
      ? await readLastWalEntry(data, -1)
      : { term: Number(numberIn(entry, 2)), index: Number(numberIn(entry, 3)) };
  const tail = records.at(-1);
  if (state === undefined || last === undefined || tail === undefined || numberIn(state, 3) >= last.index)
    return undefined;
  const hardState = {
    term: Math.max(Number(numberIn(state, 1)), last.term),
    vote: numberIn(state, 2),
    commit: last.index,
  };
  return {
    path: relative(data, path),
    sha256: hash('sha256', file),
    offset: tail.end,
    bytes: encodeEtcdHardState(hardState, tail.checksum),
  };
}
