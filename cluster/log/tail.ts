import { RecordBatch } from './batch.ts';
import { logDamagedError, runDiskOperation } from './failures.ts';
import { RecordReader } from './record-reader.ts';
import { recordKinds } from './records.ts';
import { type Preallocation, type Segment, zeros } from './segment.ts';

// Distinguishes a torn tail from damage, by what follows the last complete record.
//
// Batches are written one at a time. A batch is written only once the previous batch is durable, and no caller gets a
// response before its own batch is durable. Each record stores where its batch starts. So a complete record whose batch
// starts after an invalid record is a witness: it proves that the invalid record was durable once, and may have been
// acknowledged. Without a witness, the invalid record belongs to the last batch that was written.
//
//     batch 1: a b    batch 2: c d    batch 3: e         on disk after a crash while batch 3 was written
//     a b c d ?                                          torn: e was never acknowledged, and is removed
//     a b ? d e                                          damage: e is a witness that c was durable; refused
//     a b ? d                                            torn: d is complete, but in the same batch as c
//
// A bit flip can therefore go unnoticed only in the last batch before a crash, where it looks like an unfinished write.
// A closed log ends with its own witness, and a full segment has the next segment's head as its witness. In both, every
// bit flip is detected. A segment that does not end where the next segment's head says is always damaged.
//
// A truncated file also looks torn, but it is too short. At least half a chunk of zeros is written ahead of the records
// before a batch is durable. Crashes and a full disk leave most of these zeros after the last batch; a truncated file
// has almost none.

const scanBytes = 1 << 20;
const pageBytes = 4096;

/**
 * Checks the end of the last segment: refuses damage, clears a torn tail, and makes the remaining records durable.
 * @param isClosed - whether the log was closed, so that nothing can be missing after the last complete record
 */
export async function repairTail(
  segment: Segment,
  lastBatch: number,
  isClosed: boolean,
  { chunkBytes, segmentBytes }: Preallocation,
): Promise<void> {
  const { file, end, path } = segment;
  if (!isClosed && file.size() < Math.min(segmentBytes, lastBatch + chunkBytes / 8))
    throw logDamagedError(path, `its end is missing: the file has only ${file.size()} bytes`, { offset: end });
  const dirtyEnd = endOfData(segment);
  const witness = new RecordReader(file, segment.salt, scanBytes).witness(end, dirtyEnd);
  if (witness !== undefined)
    throw logDamagedError(
      path,
      `the record at offset ${end} is damaged: a later record, at ${witness}, shows that it had been synced to disk`,
      {
        offset: end,
        witness,
      },
    );
  await runDiskOperation(path, 'settling', dirtyEnd - lastBatch, async () => {
    // The last batch is written again, because after a failed sync the page cache may hold data that the disk does not.
    await file.write(file.readSync(lastBatch, end - lastBatch), lastBatch);
    for (let from = end; from < dirtyEnd; from += scanBytes)
      await file.write(zeros(Math.min(scanBytes, dirtyEnd - from)), from);
    await file.sync();
  });
}

/** The end of the last page with data; only zeros follow. */
function endOfData({ file, end }: Segment): number {
  const size = file.size();
  let dirtyEnd = end;
  for (let from = end; from < size; from += scanBytes) {
    const bytes = file.readSync(from, scanBytes);
    if (Buffer.compare(bytes, zeros(bytes.length)) === 0) continue;
    for (let at = 0; at < bytes.length; at += pageBytes) {
      const page = bytes.subarray(at, at + pageBytes);
      if (Buffer.compare(page, zeros(page.length)) !== 0) dirtyEnd = from + at + page.length;
    }
  }
  return dirtyEnd;
}

/** Appends a record that says another segment follows, so that a missing segment is detected. */
export async function writeContinuationRecord(segment: Segment): Promise<void> {
  const batch = new RecordBatch(pageBytes).begin(segment.end, segment.salt);
  batch.add(recordKinds.continued, new Uint8Array());
  await segment.write(batch.bytes(), batch.start);
  await segment.sync();
}
