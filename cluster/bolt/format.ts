import { ClusterError } from '../errors.ts';

// bbolt's file format: pages of equal size, each with a header, all numbers little-endian. Pages 0 and 1 are meta
// pages; the valid one with the higher transaction number applies. A page that needs more space continues on the pages
// after it.
//
//     page     id u64 · kind u16 · count u16 · overflow u32 (number of continuation pages)
//     leaf     count x [flags u32 · position u32 · key bytes u32 · value bytes u32], then keys and values
//     branch   count x [position u32 · key bytes u32 · page u64], then keys; each is the first key of the page below
//     bucket   the value of a flagged leaf row: root page u64 · sequence u64; when the root is 0, followed by
//              the bucket's only page (inline)
//
// Positions are relative to the element that contains them.

export const pageHeaderBytes = 16;
export const elementBytes = 16;
export const bucketHeaderBytes = 16;
export const defaultPageBytes = 4096;

export const pageKinds = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
export const bucketFlag = 0x01;

const magic = 0xed0cdaed;
const version = 2;
const at = {
  magic: 0,
  version: 4,
  pageBytes: 8,
  flags: 12,
  root: 16,
  sequence: 24,
  freelist: 32,
  pages: 40,
  transaction: 48,
  checksum: 56,
};
export const metaBytes = 64;

export interface BoltMeta {
  readonly pageBytes: number;
  readonly root: number;
  readonly freelist: number;
  /** Number of pages, including free pages and meta pages. */
  readonly pages: number;
  readonly transaction: number;
}

export type Row = readonly [key: Uint8Array, value: Uint8Array];

interface PageHeader {
  readonly id: number;
  readonly kind: number;
  readonly count: number;
  readonly overflow: number;
}

export function writePageHeader(page: Buffer, { id, kind, count, overflow }: PageHeader): void {
  page.writeBigUInt64LE(BigInt(id), 0);
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(overflow, 12);
}

export const readPageHeader = (page: Buffer): PageHeader => ({
  id: readPageId(page, 0),
  kind: page.readUInt16LE(8),
  count: page.readUInt16LE(10),
  overflow: page.readUInt32LE(12),
});

/**
 * Reads a page number or another 64-bit count. Values above Number.MAX_SAFE_INTEGER occur in no valid file, and are
 * capped.
 */
export function readPageId(bytes: Buffer, position: number): number {
  const id = bytes.readBigUInt64LE(position);
  return id > BigInt(Number.MAX_SAFE_INTEGER) ? Number.MAX_SAFE_INTEGER : Number(id);
}

/** A complete meta page. The transaction number selects page 0 or 1. */
export function encodeMetaPage(meta: BoltMeta): Buffer {
  const page = Buffer.alloc(meta.pageBytes);
  writePageHeader(page, { id: meta.transaction % 2, kind: pageKinds.meta, count: 0, overflow: 0 });
  const body = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  body.writeUInt32LE(magic, at.magic);
  body.writeUInt32LE(version, at.version);
  body.writeUInt32LE(meta.pageBytes, at.pageBytes);
  body.writeBigUInt64LE(BigInt(meta.root), at.root);
  body.writeBigUInt64LE(BigInt(meta.freelist), at.freelist);
  body.writeBigUInt64LE(BigInt(meta.pages), at.pages);
  body.writeBigUInt64LE(BigInt(meta.transaction), at.transaction);
  body.writeBigUInt64LE(checksumOf(body), at.checksum);
  return page;
}

/** Undefined when the bytes are not a valid meta page. */
export function decodeMetaPage(page: Buffer): BoltMeta | undefined {
  if (page.length < pageHeaderBytes + metaBytes) return undefined;
  const body = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  if (body.readUInt32LE(at.magic) !== magic || body.readUInt32LE(at.version) !== version) return undefined;
  if (body.readBigUInt64LE(at.checksum) !== checksumOf(body)) return undefined;
  return {
    pageBytes: body.readUInt32LE(at.pageBytes),
    root: readPageId(body, at.root),
    freelist: readPageId(body, at.freelist),
    pages: readPageId(body, at.pages),
    transaction: readPageId(body, at.transaction),
  };
}

/** 64-bit FNV-1a of everything before the checksum. */
function checksumOf(body: Buffer): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of body.subarray(0, at.checksum)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

export const snapshotDamagedError = (path: string, what: string): ClusterError =>
  new ClusterError('snapshot-damaged', `${path} is not a valid snapshot: ${what}`, {
    path,
    hint: 'copy the file again, or take a new snapshot: quorate snapshot save',
  });
