import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { index } from '../../../cluster/numbers.ts';
import { verifyPages } from '../../../cluster/store/inspection/inspection.ts';
import { PageFile } from '../../../cluster/store/inspection/page-file.ts';
import { hashBytes } from '../../../cluster/store/inspection/row-hash.ts';
import { freshFolder, openBackend } from './folder.ts';

const rows = 12;

async function fill(t: ExecutionContext, valueBytes: number) {
  const backend = await openBackend(t, join(await freshFolder(t), 'data.mdb'));
  backend.transact(index(1), () => {
    for (let row = 0; row < rows; row += 1) backend.table('rows').put(Buffer.of(row), Buffer.alloc(valueBytes, 1));
  });
  await backend.commit();
  return backend;
}

test('verification pauses between the large values of one leaf', async (t) => {
  const file = PageFile.open((await fill(t, 1024 ** 2)).path);
  t.teardown(() => file.close());
  let pauses = 0;
  await verifyPages(file, async () => {
    pauses += 1;
  });
  t.true(pauses >= rows, `${pauses} pauses`);
});

test('short and long rows have the hashes that version 0.2.0 stored', (t) => {
  const bytes = Buffer.from(Array.from({ length: 6000 }, (_, n) => (n * 7) % 251)).subarray(1);
  t.deepEqual(
    [13, 511, 512, 5003].map((length) => hashBytes(bytes, 2, 2 + length, 9)),
    [-1588363300, -1746690435, -212445521, 1123174354],
  );
});

for (const [deleted, isCompacted] of [
  [3, false],
  [10, true],
] as const)
  test(`a snapshot is ${isCompacted ? '' : 'not '}compacted after ${deleted} of ${rows} values were deleted`, async (t) => {
    const backend = await fill(t, 100_000);
    backend.transact(index(2), () => {
      for (let row = 0; row < deleted; row += 1) backend.table('rows').delete(Buffer.of(row));
    });
    const path = `${backend.path}.copy`;
    await backend.writeSnapshot(path);
    t.is((await stat(path)).size < rows * 100_000, isCompacted);
    const copy = await openBackend(t, path);
    copy.transact(index(3), () => copy.table('rows').put(Buffer.of(rows), Buffer.alloc(100_000)));
    await copy.commit();
    t.is([...copy.table('rows').range()].length, rows - deleted + 1);
  });
