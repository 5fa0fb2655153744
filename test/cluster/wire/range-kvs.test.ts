import test from 'ava';
import { leaseId, revision } from '../../../cluster/numbers.ts';
import { etcdserverpb } from '../../../cluster/wire/generated/messages.js';
import { encodeRangeKvs } from '../../../cluster/wire/range-kvs.ts';
import { keyValueMessage } from '../../../cluster/wire/responses.ts';
import { fc } from '../../support/fast-check.ts';

const edge = fc.constantFrom(0, 1, 127, 128, 16_383, 16_384);
const number = fc.oneof(edge, fc.maxSafeNat());
const keyValue = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 200, size: 'max' }),
  value: edge.map((length) => Buffer.alloc(length, 'value')),
  createRevision: number.map(revision),
  modRevision: number.map(revision),
  version: number,
  lease: fc.oneof(fc.constant(0n), fc.bigInt()).map(leaseId),
});

test('the keys of a range are encoded as protobufjs encodes them', async (t) => {
  for (const kvs of await fc.sample(fc.array(keyValue), { numRuns: 300 })) {
    const expected = etcdserverpb.RangeResponse.encode({ kvs: kvs.map(keyValueMessage) }).finish();
    t.true(encodeRangeKvs(kvs).equals(expected));
  }
});
