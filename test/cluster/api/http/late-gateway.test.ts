import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import test from 'ava';
import { post, startFront } from './front.ts';

test('a put is not made if its client has left before the gateway was loaded', async (t) => {
  const { front, kv, url } = await startFront(t);
  const before = kv.revision;
  const server = createServer().listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/put' }).on('error', () => {});
  stream.end(JSON.stringify({ key: 'a2V5' }));
  const [request, response] = await once(server, 'request');
  await once(request, 'readable');
  session.destroy();
  await once(response, 'close');
  front.serveHttp1(request, response);
  await post(`${url}/v3/kv/range`, { key: 'a2V5' });
  t.is(kv.revision, before);
});
