import { once } from 'node:events';
import test from 'ava';
import { Etcd3 } from 'etcd3';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods } from '../../../../cluster/wire/services.ts';
import { startFront } from '../http/front.ts';
import { ask, framed, openSession, statusText } from '../raw-calls.ts';

const { put } = kvMethods;
const request = { path: put.path, chunks: [framed(etcdserverpb.PutRequest.encode({ key: Buffer.of(1) }).finish())] };

test('requests that a client sends together with its GOAWAY are answered before its connection ends', async (t) => {
  const front = await startFront(t);
  const session = openSession(t, { ...front, endpoint: front.url });
  await once(session, 'connect');
  const asked = [1, 2, 3].map(() => ask(session, request));
  const closed = once(session, 'close');
  session.close();
  t.deepEqual((await Promise.all(asked)).map(statusText), ['0', '0', '0']);
  await closed;
});

test('requests of the npm client etcd3 are answered if it sends them while it cancels a watch', async (t) => {
  const front = await startFront(t);
  // Its own repetitions would hide what is refused.
  const unrepeated = { global: { execute: (work: () => unknown) => work() } } as never;
  const etcd = new Etcd3({ hosts: front.url, faultHandling: unrepeated });
  t.teardown(() => etcd.close());
  for (let round = 0; round < 3; round++) {
    const watcher = await etcd.watch().key('k').create();
    await etcd.put('k').value('v');
    const ended = new Promise((resolve) => watcher.once('end', resolve));
    void watcher.cancel();
    await ended;
    const revisions = await Promise.all(['a', 'b', 'c'].map((key) => etcd.put(key).value('v')));
    t.is(revisions.length, 3);
  }
});
