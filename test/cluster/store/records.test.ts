import test from 'ava';
import { leaseId, noLease, revision } from '../../../cluster/numbers.ts';
import {
  type ChangeId,
  decodeKeyHead,
  decodeRecord,
  decodeVersion,
  encodeKeyHead,
  encodeRecord,
  type KeyHead,
  type RevisionRecord,
  valueOfRecord,
} from '../../../cluster/store/keys/records.ts';
import { fc } from '../../support/fast-check.ts';

const number = fc.oneof(fc.nat({ max: 300 }), fc.nat(), fc.maxSafeNat());
const changeId: fc.Arbitrary<ChangeId> = fc.record({ main: number.map(revision), sub: fc.nat() });
const lease = fc.oneof(fc.constant(noLease), fc.bigInt({ min: 1n, max: 2n ** 63n - 1n }).map(leaseId));
const bytes = fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.constant(new Uint8Array(20_000))).map(Buffer.from);

/** A place, and one that is not after it. */
const inOrder = fc
  .tuple(changeId, changeId)
  .map(([a, b]): readonly [ChangeId, ChangeId] => (a.main <= b.main ? [a, b] : [b, a]));

const later: fc.Arbitrary<KeyHead> = fc
  .record({
    places: inOrder,
    live: fc.boolean(),
    version: number,
    depth: fc.nat(),
    lease,
    age: fc.double({ min: 0, max: 1, noNaN: true }),
  })
  .map(({ places: [root, mod], age, ...rest }) => ({
    ...rest,
    mod,
    root,
    create: revision(Math.floor(mod.main * age)),
  }));
const first: fc.Arbitrary<KeyHead> = fc
  .record({ mod: changeId, lease })
  .map(({ mod, lease }) => ({ live: true, mod, create: mod.main, version: 1, depth: 0, root: mod, lease }));

const record: fc.Arbitrary<RevisionRecord> = fc
  .record({ tombstone: fc.boolean(), key: bytes, value: bytes, create: number.map(revision), version: number, lease })
  .chain((fields) =>
    fc.oneof(
      fc.constant({ ...fields, before: undefined, depth: 0, root: undefined }),
      fc.record({ before: changeId, depth: fc.nat(), root: changeId }).map((link) => ({ ...fields, ...link })),
    ),
  );

test('a head is decoded as it was encoded, completely or only the part that most reads need', async (t) => {
  await fc.assert(
    fc.property(fc.oneof(first, later), (head) => {
      const row = encodeKeyHead(head);
      t.deepEqual(decodeKeyHead(row), head);
      const { mod, create, version, lease } = head;
      t.deepEqual(decodeVersion(row), { mod, create, version, lease });
    }),
  );
});

test('a record is decoded as it was encoded, completely or only its value', async (t) => {
  await fc.assert(
    fc.property(record, (written) => {
      const row = encodeRecord(written);
      t.deepEqual(decodeRecord(row), written);
      t.deepEqual(valueOfRecord(row), written.value);
    }),
  );
});

test('the head of a new key in a store of a million revisions takes five bytes', (t) => {
  const mod = { main: revision(1_000_000), sub: 0 };
  t.is(encodeKeyHead({ live: true, mod, create: mod.main, version: 1, depth: 0, root: mod, lease: noLease }).length, 5);
});
