import test from 'ava';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import { BatchEncoder } from '../../../cluster/peers/batch-encoder.ts';
import { decodeBatch, encodeBatch } from '../../../cluster/peers/codec.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { encodeWithSharedWriter } from '../../../cluster/wire/shared-writer.ts';
import { entryAt } from '../log/fixtures.ts';

const append = {
  kind: 'append',
  from: memberId(1n),
  to: memberId(2n),
  term: term(2),
  prevIndex: index(4),
  prevTerm: term(1),
  commit: index(3),
  entries: [entryAt(5, 2)],
} satisfies Message;

test('followers share the bytes of an append only if it is the same', (t) => {
  const encoder = new BatchEncoder();
  t.is(encoder.encode([append]), encoder.encode([{ ...append, to: memberId(3n) }]));
  for (const change of [
    { term: term(3) },
    { prevIndex: index(5) },
    { prevTerm: term(2) },
    { commit: index(4) },
    { entries: [] },
    { entries: [entryAt(5, 2, 'other')] },
  ])
    t.notDeepEqual(encoder.encode([append]), encoder.encode([{ ...append, ...change }]));
});

test('a failed encoding changes neither earlier nor later messages', (t) => {
  const earlier = encodeBatch([append]);
  const failing: Parameters<typeof encodeWithSharedWriter>[0] = {
    encode(_, writer) {
      writer.string('unfinished').fork();
      throw new Error('too deep');
    },
  };
  t.throws(() => encodeWithSharedWriter(failing, {}));
  t.deepEqual(decodeBatch(earlier, append.from, append.to), [append]);
  t.deepEqual(encodeBatch([append]), earlier);
});
