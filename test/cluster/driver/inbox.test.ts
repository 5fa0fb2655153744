import test from 'ava';
import { Inbox } from '../../../cluster/driver/inbox.ts';
import { term } from '../../../cluster/numbers.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { heartbeat, peer, self } from './rig.ts';

const proposal = (n: number): Message => ({
  kind: 'propose',
  from: peer,
  to: self,
  term: term(0),
  data: [Buffer.alloc(100, n)],
});

test('deferred entries keep their order and their limit, while heartbeats pass', (t) => {
  const inbox = new Inbox({ maxInbox: 10, maxInboxBytes: 200 });
  for (const n of [1, 2, 3]) {
    inbox.add(proposal(n));
    inbox.add(heartbeat);
    t.deepEqual(inbox.takeWithoutEntries(), [heartbeat]);
  }
  t.deepEqual(inbox.takeAll(), [proposal(1), proposal(2)]);
  inbox.add(proposal(4));
  t.deepEqual(inbox.takeAll(), [proposal(4)]);
});
