import { once } from 'node:events';
import { createServer, type ServerHttp2Session } from 'node:http2';
import test, { type ExecutionContext } from 'ava';
import type { ClientTls, TransportOptions } from '../../../cluster/client/channel.ts';
import { ChannelPool } from '../../../cluster/client/channel-pool.ts';
import { EtcdClient } from '../../../cluster/client/client.ts';
import { parseEndpoint } from '../../../cluster/client/endpoint.ts';
import { testAuthority } from '../../support/certificates.ts';
import { freePort } from '../../support/ports.ts';
import { until } from '../../support/wait.ts';

/** A gRPC server that counts its connections, and responds to every call with an empty message unless it hangs. */
async function listen(t: ExecutionContext, port: number) {
  const state = { accepted: 0, open: new Set<ServerHttp2Session>(), hangs: false };
  const server = createServer((_, response) => {
    if (state.hangs) return;
    response.writeHead(200, { 'content-type': 'application/grpc' });
    response.addTrailers({ 'grpc-status': '0' });
    response.end(Buffer.alloc(5));
  });
  server.on('session', (session) => {
    state.accepted += 1;
    state.open.add(session);
    session.once('close', () => state.open.delete(session));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.teardown(() => {
    for (const session of state.open) session.destroy();
    server.close();
  });
  return state;
}

async function poolFor(t: ExecutionContext, maxIdleMs = 600_000) {
  const port = await freePort();
  const pool = new ChannelPool(maxIdleMs);
  t.teardown(() => pool.clear());
  const open = (): EtcdClient => EtcdClient.connectIn(pool, { endpoints: [`127.0.0.1:${port}`] });
  const put = async (timeoutMs = 30_000): Promise<void> => {
    const client = open();
    await client.put('key', 'value', { timeoutMs }).finally(() => client.close());
  };
  return { port, pool, open, put };
}

test('concurrent and successive clients of a pool share one connection, until it is cleared', async (t) => {
  const { port, pool, put } = await poolFor(t);
  const server = await listen(t, port);
  await Promise.all([put(), put()]);
  await put();
  t.is(server.accepted, 1);
  pool.clear();
  await until('the connection is closed', () => server.open.size === 0);
  await put();
  t.is(server.accepted, 2);
});

test('a client keeps its connection when the pool is cleared, or another client is closed twice', async (t) => {
  const { port, pool, open } = await poolFor(t);
  const server = await listen(t, port);
  const [client, other] = [open(), open()];
  await client.put('key', 'value');
  pool.clear();
  other.close();
  other.close();
  await client.put('key', 'value');
  t.is(server.accepted, 1);
  client.close();
  await until('the connection is closed', () => server.open.size === 0);
});

test("a new client reaches a server that has just started, without waiting for another client's backoff", async (t) => {
  const { port, open, put } = await poolFor(t);
  const earlier = open();
  t.teardown(() => earlier.close());
  await t.throwsAsync(earlier.put('key', 'value'), { code: 'connection-failed' });
  await listen(t, port);
  await t.notThrowsAsync(put);
});

test('a connection on which a call has timed out is not reused', async (t) => {
  const { port, put } = await poolFor(t);
  const server = await listen(t, port);
  await put();
  server.hangs = true;
  await t.throwsAsync(put(50), { code: 'timeout' });
  server.hangs = false;
  await put();
  t.is(server.accepted, 2);
});

test('a pool closes a connection that no client has used for a while', async (t) => {
  const { port, put } = await poolFor(t, 10);
  const server = await listen(t, port);
  await put();
  await until('the connection is closed', () => server.open.size === 0);
  t.is(server.accepted, 1);
});

test('clients with another certificate, CA or tunnel do not share a channel', async (t) => {
  const pool = new ChannelPool();
  const endpoint = parseEndpoint('https://127.0.0.1:2379', true);
  const channelOf = (tls: ClientTls, options: TransportOptions = {}) => {
    const held = pool.acquire(endpoint, tls, options);
    t.teardown(() => held.release());
    return held.channel;
  };
  t.teardown(() => pool.clear());
  const authority = await testAuthority(t);
  const root = await authority.client('root');
  const first = channelOf(root);
  t.is(channelOf({ ...root }), first);
  t.not(channelOf(await authority.client('root')), first);
  t.not(channelOf({ ...root, ca: (await testAuthority(t)).ca }), first);
  t.not(channelOf(root, { sockets: new Map([[endpoint.text, '/tunnel']]) }), first);
});
