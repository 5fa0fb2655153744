import { join } from 'node:path';
import test from 'ava';
import { index } from '../../../cluster/numbers.ts';
import { Backend } from '../../../cluster/store/index.ts';
import type { RangeOptions, Table } from '../../../cluster/tables.ts';
import { fc } from '../../support/fast-check.ts';
import { memoryTables } from '../auth/memory-tables.ts';
import { freshFolder } from './folder.ts';

const position = fc.nat(200);
const step = fc.record({
  first: position,
  length: fc.constantFrom(1, 1, 3, 40),
  deletes: fc.boolean(),
  commit: fc.constantFrom('none', 'none', 'none', 'start', 'finish'),
  range: fc.record({ from: position.map(keyAt), to: position.map(keyAt), reverse: fc.boolean() }),
});

function keyAt(n: number): Buffer {
  return Buffer.of(n);
}

const contents = (table: Table, options: RangeOptions): readonly string[] =>
  Array.from(table.range(options), ([key, value]) => `${key[0]}: ${value} ${table.get(key)}`);

test('runs of writes in all layers read as one table, and keep its checksum', async (t) => {
  const path = join(await freshFolder(t), 'data.mdb');
  const backend = await Backend.open({ path });
  const table = backend.table('rows');
  const model = memoryTables()('rows');
  let committed = Promise.resolve();
  for (const [n, { first, length, deletes, commit, range }] of (await fc.sample(step, { numRuns: 500 })).entries()) {
    const keys = Array.from({ length }, (_, offset) => keyAt(first + offset));
    const write = (to: Table, key: Buffer): void => (deletes ? to.delete(key) : to.put(key, Buffer.from(`${n}`)));
    for (const key of keys) {
      backend.transact(index(n), () => write(table, key));
      write(model, key);
    }
    if (commit === 'start') committed = backend.commit();
    if (commit === 'finish') await committed;
    t.is(contents(table, range).join(), contents(model, range).join());
    t.is(table.count?.(range), contents(model, range).length);
  }
  await backend.commit();
  await backend.close();
  const reopened = await Backend.open({ path });
  t.deepEqual(contents(reopened.table('rows'), {}), contents(model, {}));
  await reopened.close();
});
