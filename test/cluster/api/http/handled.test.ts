import { once } from 'node:events';
import { type ClientHttp2Stream, connect } from 'node:http2';
import test from 'ava';
import { etcdserverpb, v3lockpb } from '../../../../cluster/wire/generated/messages.js';
import { startEtcd } from '../../../support/etcd.ts';
import { requires } from '../../../support/required-tools.ts';
import { framed } from '../raw-calls.ts';
import { readExposition } from './exposition.ts';
import { startFront } from './front.ts';

// How grpc_server_handled_total counts calls whose clients do not wait for their end.

const watch = {
  path: '/etcdserverpb.Watch/Watch',
  message: etcdserverpb.WatchRequest.encode({ createRequest: { key: Buffer.from('k') } }).finish(),
};
const lock = { path: '/v3lockpb.Lock/Lock', message: v3lockpb.LockRequest.encode({ name: Buffer.from('l') }).finish() };

type Ending = 'cancel' | 'disconnect' | 'deadline';

/** Makes a call that goes on until it ends like this. */
async function end(url: string, { path, message }: typeof watch, how: Ending): Promise<void> {
  const session = connect(url).on('error', () => {});
  await once(session, 'connect');
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  const timeout = how === 'deadline' ? { 'grpc-timeout': '50m' } : {};
  const stream: ClientHttp2Stream = session.request({ ...headers, ...timeout });
  stream.on('error', () => {}).resume();
  const closed = new Promise((resolve) => stream.once('close', resolve));
  stream.write(framed(message));
  if (path === lock.path) stream.end();
  // An answer to a ping says that the server has heard what came before.
  await new Promise((resolve) => session.ping(resolve));
  if (how === 'cancel') stream.close(8);
  if (how === 'disconnect') session.destroy();
  await closed;
  session.destroy();
}

/** What has been counted of the method, once there is something. */
async function counted(url: string, method: string): Promise<Readonly<Record<string, number>>> {
  for (let attempt = 0; attempt < 500; attempt++) {
    const page = await fetch(`${url}/metrics`, { headers: { connection: 'close' } });
    const samples = readExposition(await page.text()).get('grpc_server_handled_total')?.samples ?? [];
    const own = samples.filter(({ labels, value }) => labels.grpc_method === method && value > 0);
    if (own.length > 0) return Object.fromEntries(own.map(({ labels, value }) => [labels.grpc_code, value]));
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`no call of ${method} was counted`);
}

for (const how of ['cancel', 'disconnect'] as const) {
  requires('etcd').test(
    `a watch that its client ends with a ${how} counts as Canceled, like in a real etcd`,
    async (t) => {
      for (const url of [(await startFront(t)).url, (await startEtcd(t)).endpoint]) {
        await end(url, watch, how);
        t.deepEqual(await counted(url, 'Watch'), { Canceled: 1 });
      }
    },
  );
}

// etcd counts these as Unknown, which its alert rules take for failures of the server.
for (const [how, code] of [
  ['cancel', 'Canceled'],
  ['disconnect', 'Canceled'],
  ['deadline', 'DeadlineExceeded'],
] as const) {
  test(`a call that waits for a lock and ends with a ${how} counts as ${code}`, async (t) => {
    const { url, client } = await startFront(t);
    await client({ endpoints: [url] }).put('l/0', 'held');
    await end(url, lock, how);
    t.deepEqual(await counted(url, 'Lock'), { [code]: 1 });
  });
}
