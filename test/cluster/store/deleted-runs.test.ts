import test from 'ava';
import { index, revision } from '../../../cluster/numbers.ts';
import type { DeleteRange, Put, Txn } from '../../../cluster/operations/kv.ts';
import { fc } from '../../support/fast-check.ts';
import { freshStore } from './folder.ts';
import { del, get, put, txn } from './operations.ts';
import { countRowsRead } from './row-counter.ts';

test('a lock does not read the deleted keys of its earlier holders again', async (t) => {
  const { backend, kv } = await freshStore(t);
  const apply = (op: Put | DeleteRange | Txn) => backend.transact(index(1), () => kv.apply(op));
  for (let n = 0; n < 3000; n++) apply(put(`/lock/${n}`, ''));
  apply(del('/lock/', '/lock0'));
  await backend.commit();
  const oldest = get('/lock/', '/lock0', { limit: 1, order: 'ascend', target: 'create' });
  kv.range(oldest);
  const read = countRowsRead(backend.table('keys'));
  for (let n = 0; n < 100; n++) {
    const key = `/lock/${(n * 997) % 4000}`;
    read.rows = 0;
    t.like(apply(txn([], [put(key, ''), oldest])), { results: [{ kind: 'put' }, { count: 1 }] });
    apply(del(key));
    t.true(read.rows < 200, `${read.rows} rows`);
  }
});

const keys = 200;
const step = fc.record({
  kind: fc.constantFrom('put', 'put', 'delete', 'delete', 'read', 'read', 'read', 'compact', 'commit'),
  from: fc.nat(keys),
  length: fc.nat(keys),
  back: fc.nat(4),
});

// The longer prefixes give keys of two segments, and keys that are too long to be remembered.
for (const prefixBytes of [1, 959, 3000])
  test(`reads across deleted keys find the keys of their revision, with a prefix of ${prefixBytes} bytes`, async (t) => {
    const keyOf = (n: number): string => `${'p'.repeat(prefixBytes)}${100 + n}`;
    const property = fc.property(fc.array(step, { minLength: 40 }), async (steps) => {
      const { backend, kv } = await freshStore(t);
      const change = <Result>(work: () => Result): Result => backend.transact(index(1), work);
      let live = Array.from({ length: keys }, (_, n) => n);
      const puts = live.map((n) => put(keyOf(n), `${n}`));
      change(() => kv.apply(txn([], puts)));
      const history = new Map([[kv.revision, live]]);
      for (const { kind, from, length, back } of steps) {
        const to = from + length;
        const isInside = (n: number): boolean => n >= from && n < to;
        const at = revision(Math.max(2, kv.compactedRevision, kv.revision - back));
        const read = (key: string, end: string): number[] =>
          kv.range(get(key, end, { revision: at })).kvs.map(({ value }) => Number(Buffer.from(value)));
        const actions = {
          put() {
            change(() => kv.apply(put(keyOf(from), `${from}`)));
            live = [...new Set([...live, from])].sort((a, b) => a - b);
          },
          delete() {
            change(() => kv.apply(txn([], [del(keyOf(from), keyOf(to)), get('p', 'q')])));
            live = live.filter((n) => !isInside(n));
          },
          read() {
            t.deepEqual(read(keyOf(from), keyOf(to)), history.get(at)?.filter(isInside));
            t.deepEqual(read('p', 'q'), history.get(at));
          },
          compact: () => at > kv.compactedRevision && change(() => kv.compact(at)),
          commit: () => backend.commit(),
        };
        await actions[kind]();
        history.set(kv.revision, live);
        change(() => kv.compactStep(10));
      }
    });
    await fc.assert(property, { numRuns: prefixBytes === 1 ? 25 : 4 });
  });
