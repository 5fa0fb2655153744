import test from 'ava';
import { Overlay } from '../../../cluster/store/tables/overlay.ts';
import { fc } from '../../support/fast-check.ts';

/** Many of these keys are prefixes of others. Some are longer than `copyBytes` copies in a loop. */
const keyOf = (n: number): string => (n % 7 === 0 ? 'long'.repeat(20) : '') + n.toString(3);

/** A run of ascending or descending numbers. The lengths of the values are on both sides of the limit for packing. */
const step = fc.record({
  first: fc.nat(600),
  count: fc.constantFrom(1, 1, 2, 50),
  stride: fc.constantFrom(1, -1, 3),
  valueBytes: fc.constantFrom(null, 0, 1, 49, 1024, 1025),
});

test('an overlay has the last write of each key, in key order', async (t) => {
  const overlay = new Overlay();
  const { writes } = overlay;
  const model = new Map<string, string | undefined>();
  const text = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString();
  for (const [n, { first, count, stride, valueBytes }] of (await fc.sample(step, { numRuns: 200 })).entries()) {
    for (let offset = 0; offset < count; offset++) {
      const key = keyOf(first + stride * offset);
      const value = valueBytes === null ? null : Buffer.alloc(valueBytes, `${n} ${key} `);
      t.is(overlay.find(Buffer.from(key)) !== undefined, model.has(key));
      overlay.set(Buffer.from(key), value, false);
      model.set(key, value?.toString());
    }
    const rows = overlay.range({}).map((write) => `${text(writes.key(write))}=${text(writes.value(write))}`);
    const expected = [...model.keys()].sort().map((key) => `${key}=${model.get(key)}`);
    t.is(rows.join(), expected.join());
  }
  const passed: [string | undefined, string | undefined][] = [];
  writes.forEach((key, value) => {
    passed.push([text(key), text(value)]);
  });
  t.deepEqual(passed, [...model]);
});

test('an overlay neither keeps the Buffers of a small row nor hands out its own', (t) => {
  const overlay = new Overlay();
  const [key, value] = [Buffer.from('key'), Buffer.from('value')];
  overlay.set(key, value, false);
  for (const bytes of [key, value, overlay.writes.key(0), overlay.writes.value(0)]) bytes?.fill(0);
  t.is(overlay.find(Buffer.from('key')), 0);
  t.deepEqual(overlay.writes.value(0), Buffer.from('value'));
});

test('a large value no longer counts once it is replaced', (t) => {
  const overlay = new Overlay();
  const key = Buffer.from('key');
  overlay.set(key, null, true);
  const { bytes } = overlay;
  for (let n = 0; n < 3; n++) overlay.set(key, Buffer.alloc(5000), true);
  t.is(overlay.bytes, bytes + 5000);
  overlay.set(key, null, true);
  t.is(overlay.bytes, bytes);
});
