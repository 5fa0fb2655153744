import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import test from 'ava';
import { connect } from '../../../cluster/client/client.ts';

const ends = {
  'without a response': (stream: ServerHttp2Stream) => stream.close(),
  'without trailers': (stream: ServerHttp2Stream) => stream.respond({ ':status': 200 }, { endStream: true }),
};

for (const [how, end] of Object.entries(ends))
  test(`a call that the server ends ${how} is a lost connection, and a write is not repeated`, async (t) => {
    let calls = 0;
    const server = createServer().on('stream', (stream: ServerHttp2Stream) => {
      calls += 1;
      end(stream.resume());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = connect({ endpoints: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] });
    t.teardown(() => {
      client.close();
      server.close();
    });
    await t.throwsAsync(client.put('k', 'v'), { code: 'connection-failed' });
    t.is(calls, 1);
  });
