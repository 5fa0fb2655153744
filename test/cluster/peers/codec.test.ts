import test from 'ava';
import { ClusterError } from '../../../cluster/errors.ts';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import { decodeBatch, encodeBatch } from '../../../cluster/peers/codec.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { quorate } from '../../../cluster/wire/generated/messages.js';
import { fc } from '../../support/fast-check.ts';

const from = memberId(0xfedc_ba98_7654_3210n);
const to = memberId(2n);
const envelope = { from, to };

const number = fc.oneof(fc.integer({ min: 0, max: 3 }), fc.maxSafeNat());
const anyTerm = number.map(term);
const anyIndex = number.map(index);
const anyId = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(memberId);
const bytes = fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array));
const ids = fc.array(anyId, { maxLength: 4 });
const membership = fc.record({ voters: ids, outgoing: ids, learners: ids });
const mark = fc.record({ index: anyIndex, term: anyTerm, membership });
const entryKind = fc.constantFrom('command' as const, 'empty' as const, 'membership' as const);

const append = fc
  .record({
    term: anyTerm,
    prevIndex: fc.nat().map(index),
    prevTerm: anyTerm,
    commit: anyIndex,
    entries: fc.array(fc.record({ term: anyTerm, kind: entryKind, data: bytes }), { maxLength: 5 }),
  })
  .map(
    ({ entries, prevIndex, ...rest }): Message => ({
      ...envelope,
      ...rest,
      kind: 'append',
      prevIndex,
      entries: entries.map((entry, at) => ({ ...entry, index: index(prevIndex + 1 + at) })),
    }),
  );

const simple = <Fields>(kind: Message['kind'], fields: { [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> }) =>
  fc.record({ term: anyTerm, ...fields }).map((own) => ({ ...envelope, kind, ...own }) as unknown as Message);

const anyBoolean = fc.boolean();
const vote = { lastIndex: anyIndex, lastTerm: anyTerm, transfer: anyBoolean };
const message: fc.Arbitrary<Message> = fc.oneof(
  append,
  simple('append-reply', { rejected: anyBoolean, index: anyIndex, hintIndex: anyIndex, hintTerm: anyTerm }),
  simple('commit', { lastIndex: anyIndex, lastTerm: anyTerm }),
  simple('heartbeat', { commit: anyIndex, context: number }),
  simple('heartbeat-reply', { context: number }),
  simple('vote', vote),
  simple('pre-vote', vote),
  simple('vote-reply', { rejected: anyBoolean, commit: anyIndex, commitTerm: anyTerm }),
  simple('pre-vote-reply', { rejected: anyBoolean, commit: anyIndex, commitTerm: anyTerm }),
  simple('snapshot', { mark }),
  simple('timeout-now', {}),
  simple('propose', { data: fc.array(bytes, { maxLength: 3 }) }),
  simple('propose', { term: fc.constant(term(0)), data: fc.array(bytes, { maxLength: 3 }) }),
  simple('propose-membership', { data: bytes }),
  simple('read-index', { context: number }),
  simple('read-index-reply', { context: number, index: anyIndex }),
  simple('transfer-leader', { transferee: anyId }),
);

test('every message is decoded as it was encoded', async (t) => {
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 6 }), (messages) => {
      t.deepEqual(decodeBatch(encodeBatch(messages), from, to), messages);
    }),
  );
});

test('the data of entries are views of the received bytes, not copies', (t) => {
  const entry = { index: index(1), term: term(1), kind: 'command', data: Buffer.alloc(1000, 7) } as const;
  const batch = encodeBatch([
    {
      ...envelope,
      kind: 'append',
      term: term(1),
      prevIndex: index(0),
      prevTerm: term(0),
      commit: index(0),
      entries: [entry],
    },
  ]);
  const [decoded] = decodeBatch(batch, from, to);
  t.is(decoded?.kind === 'append' && decoded.entries[0]?.data.buffer, batch.buffer);
});

test('invalid batches and unknown message kinds are refused', (t) => {
  const refused = (hex: string) =>
    t.throws(() => decodeBatch(Buffer.from(hex, 'hex'), from, to), { instanceOf: ClusterError })?.code;
  t.is(refused('0a'), 'invalid-argument');
  t.is(refused('0affffffff0f'), 'invalid-argument');
  t.is(refused('0a020863'), 'invalid-argument');
  t.is(refused('0a042a021063'), 'invalid-argument');
});

test('appends and heartbeats announce fencing, without which a member of 0.9.0 repeats no proposal', (t) => {
  const common = { ...envelope, term: term(1), commit: index(0) };
  const sent: Message[] = [
    { ...common, kind: 'append', prevIndex: index(0), prevTerm: term(0), entries: [] },
    { ...common, kind: 'heartbeat', context: 0 },
  ];
  t.like(quorate.PeerBatch.decode(encodeBatch(sent)).messages, [{ fencing: true }, { fencing: true }]);
});

test('the commands of a fenced proposal have a field of their own', (t) => {
  const proposals = [0, 7].map(
    (fence): Message => ({ ...envelope, kind: 'propose', term: term(fence), data: [Buffer.from('x')] }),
  );
  const { messages } = quorate.PeerBatch.decode(encodeBatch(proposals));
  t.deepEqual(
    messages.map(({ data }) => data?.length),
    [1, 0],
  );
});
