import test from 'ava';
import { etcdserverpb } from '../../../cluster/wire/generated/messages.js';
import { encodeEvents, watchFrame } from '../../../cluster/wire/responses.ts';

test('a frame of separately encoded events equals that of the whole message', (t) => {
  const head = { header: { revision: 7 }, watchId: 3, fragment: true };
  const events = [0, 10, 100_000].map((bytes) => ({ kv: { key: Buffer.from('k'), value: Buffer.alloc(bytes, 'v') } }));
  const message = etcdserverpb.WatchResponse.encode({ ...head, events }).finish();
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  const parts = [encodeEvents(events.slice(0, 2)), encodeEvents(events.slice(2))];
  t.true(watchFrame(head, parts).equals(Buffer.concat([header, message])));
});
