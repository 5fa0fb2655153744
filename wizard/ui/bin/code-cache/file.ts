// The cache's file: the length and checksum of the index, the index as JSON, and then V8's code for each part.
// V8 crashes on damaged code, and of the source it compares only the length, so a checksum covers both.

import { closeSync, constants, fstatSync, openSync, readSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { isPrivate, pruneFolder, temporarySuffix } from './folder.ts';

const headerBytes = 8;
const maxFileBytes = 32 * 1024 * 1024;

export interface Code {
  readonly data: Buffer;
  /** From `checksumOf`. */
  readonly checksum: number;
}

interface Index {
  readonly runs: readonly number[];
  /** The offsets count from the end of the index. */
  readonly parts: Readonly<Record<string, readonly [offset: number, length: number, checksum: number]>>;
}

export interface StoredCache {
  /** The kinds of run that have added their code. */
  readonly runs: readonly number[];
  readonly names: readonly string[];
  /** The caller has to verify the checksum. */
  read(name: string): Code | undefined;
}

export const checksumOf = (source: Buffer, data: Buffer): number => crc32(data, crc32(source));

const emptyCache: StoredCache = { runs: [], names: [], read: () => undefined };

function readAt(descriptor: number, position: number, length: number): Buffer | undefined {
  if (position + length > maxFileBytes) return undefined;
  const bytes = Buffer.allocUnsafeSlow(length);
  try {
    return readSync(descriptor, bytes, 0, length, position) === length ? bytes : undefined;
  } catch {
    return undefined;
  }
}

function readCache(descriptor: number): StoredCache | undefined {
  // The open file is checked, because its path could be replaced after a check.
  const header = isPrivate(fstatSync(descriptor)) ? readAt(descriptor, 0, headerBytes) : undefined;
  const text = header && readAt(descriptor, headerBytes, header.readUInt32LE(0));
  if (text === undefined || crc32(text) !== header?.readUInt32LE(4)) return undefined;
  const { runs, parts }: Index = JSON.parse(text.toString());
  return {
    runs,
    names: Object.keys(parts),
    read(name) {
      const place = parts[name];
      if (place === undefined) return undefined;
      const [offset, length, checksum] = place;
      const data = readAt(descriptor, headerBytes + text.length + offset, length);
      return data && { data, checksum };
    },
  };
}

/**
 * A file that is missing, damaged or not private counts as empty. A usable one stays open until the process exits, so
 * other commands can replace it meanwhile.
 */
export function openCache(path: string): StoredCache {
  try {
    const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const cache = readCache(descriptor);
    if (cache === undefined) closeSync(descriptor);
    return cache ?? emptyCache;
  } catch {
    return emptyCache;
  }
}

function encode(runs: readonly number[], codes: ReadonlyMap<string, Code>): Buffer {
  const parts: Record<string, Index['parts'][string]> = {};
  let offset = 0;
  for (const [name, { data, checksum }] of codes) {
    parts[name] = [offset, data.length, checksum];
    offset += data.length;
  }
  const text = Buffer.from(JSON.stringify({ runs, parts } satisfies Index));
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(text.length, 0);
  header.writeUInt32LE(crc32(text), 4);
  return Buffer.concat([header, text, ...codes.values().map(({ data }) => data)]);
}

/** Replaces the file atomically. Of concurrent commands the last one wins, and the others add their code next time. */
export function writeCache(path: string, runs: readonly number[], collect: () => ReadonlyMap<string, Code>): void {
  const temporary = `${path}-${process.pid}${temporarySuffix}`;
  // Collecting the code takes time, which a read-only folder should not cost.
  const descriptor = openSync(temporary, 'wx', 0o600);
  try {
    const bytes = encode(runs, collect());
    if (bytes.length > maxFileBytes) return;
    writeFileSync(descriptor, bytes);
    renameSync(temporary, path);
  } finally {
    closeSync(descriptor);
    rmSync(temporary, { force: true });
    pruneFolder(dirname(path));
  }
}
