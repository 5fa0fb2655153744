import test from 'ava';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import { SendQueue } from '../../../cluster/peers/limits.ts';
import type { Message } from '../../../cluster/raft/types.ts';

const envelope = { from: memberId(1n), to: memberId(2n), term: term(1) };

const heartbeat = (context: number): Message => ({ ...envelope, kind: 'heartbeat', commit: index(0), context });
const append = (at: number, bytes: number): Message => ({
  ...envelope,
  kind: 'append',
  prevIndex: index(at - 1),
  prevTerm: term(1),
  commit: index(0),
  entries: [{ index: index(at), term: term(1), kind: 'command', data: Buffer.alloc(bytes) }],
});

const shown = (messages: readonly Message[]): string =>
  messages
    .map((message) =>
      message.kind === 'append'
        ? `a${message.prevIndex + 1}`
        : message.kind === 'heartbeat'
          ? `h${message.context}`
          : '?',
    )
    .join(' ');

test('messages are sent in order, in chunks of about the requested size', (t) => {
  const queue = new SendQueue();
  t.is(
    queue.push(
      [1, 2, 3, 4].map((at) => append(at, 1000)),
      { maxMessages: 10, maxBytes: 10_000 },
    ),
    0,
  );
  t.is(shown(queue.take(2500)), 'a1 a2');
  t.is(shown(queue.take(10)), 'a3', 'one at least');
  t.is(shown(queue.take(10_000)), 'a4');
  t.is(queue.length, 0);
});

test('above the maximum number of messages the oldest appends are dropped first, then the oldest messages', (t) => {
  const queue = new SendQueue();
  const limits = { maxMessages: 3, maxBytes: 10_000 };
  t.is(queue.push([heartbeat(1), append(1, 10), append(2, 10), heartbeat(2)], limits), 1);
  t.is(queue.push([heartbeat(3)], limits), 1);
  t.is(queue.push([heartbeat(4)], limits), 1);
  t.is(shown(queue.take(10_000)), 'h2 h3 h4');
});

test('above the maximum size large appends are dropped', (t) => {
  const queue = new SendQueue();
  const limits = { maxMessages: 100, maxBytes: 2500 };
  t.is(queue.push([append(1, 1000), heartbeat(1), append(2, 1000)], limits), 0);
  t.is(queue.push([append(3, 1000)], limits), 1);
  t.is(shown(queue.take(10_000)), 'h1 a2 a3');
});

test('one message that exceeds the maximum size is kept, but not two', (t) => {
  const queue = new SendQueue();
  const limits = { maxMessages: 100, maxBytes: 2500 };
  t.is(queue.push([append(1, 5000), heartbeat(1)], limits), 0);
  t.is(queue.push([append(2, 5000)], limits), 1);
  t.is(shown(queue.take(10_000)), 'h1 a2');
});
