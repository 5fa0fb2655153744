import { once } from 'node:events';
import { request as requestHttp1 } from 'node:http';
import { connect, constants, type OutgoingHttpHeaders } from 'node:http2';
import test, { type ExecutionContext } from 'ava';
import { authMethods, electionMethods, kvMethods, leaseMethods, lockMethods } from '../../../cluster/wire/services.ts';
import { bytes } from '../../support/bytes.ts';
import { until } from '../../support/wait.ts';
import { GrpcJs, verdict } from '../api/grpc-js.ts';
import { framed } from '../api/raw-calls.ts';
import { type LocalMember, startMembers } from './members.ts';

async function metric({ url }: LocalMember, name: string): Promise<number> {
  const response = await fetch(`${url}/metrics`, { headers: { connection: 'close' } });
  return Number(new RegExp(`^${name} (.*)$`, 'm').exec(await response.text())?.[1]);
}

const untilPending = (member: LocalMember, count: number): Promise<unknown> =>
  until(`${count} writes wait`, async () => (await metric(member, 'etcd_server_proposals_pending')) === count);

/** Runs `work` while the member has no leader, so that its writes wait. Returns once it has applied a later write. */
async function withoutLeader(member: LocalMember, other: LocalMember, work: () => Promise<void>): Promise<void> {
  await other.stop();
  await until('there is no leader', async () => (await metric(member, 'etcd_server_has_leader')) === 0);
  await work();
  await other.start();
  await member.ask((client) => client.put('later', ''));
}

async function keysOf(member: LocalMember): Promise<string[]> {
  const { kvs } = await member.ask((client) => client.range({ key: Buffer.of(0), end: Buffer.of(0) }));
  return kvs.map(({ key }) => Buffer.from(key).toString());
}

/** A put that has been sent. */
interface OpenPut {
  readonly responded: Promise<unknown>;
  cancel(): void;
  disconnect(): void;
}

type SendPut = (t: ExecutionContext, url: string, key: string, headers?: OutgoingHttpHeaders) => OpenPut;

function sendHttp2(t: ExecutionContext, url: string, headers: OutgoingHttpHeaders, body: Buffer | string): OpenPut {
  const session = connect(url).on('error', () => {});
  t.teardown(() => session.destroy());
  const stream = session.request({ ':method': 'POST', ...headers }).on('error', () => {});
  stream.end(body);
  return {
    responded: once(stream.resume(), 'response').catch(() => {}),
    cancel: () => stream.close(constants.NGHTTP2_CANCEL),
    disconnect: () => session.destroy(),
  };
}

const jsonPut = (key: string): string => JSON.stringify({ key: bytes(key).toString('base64') });

const transports: Readonly<Record<string, SendPut>> = {
  gRPC(t, url, key, headers) {
    const { path, requestSerialize } = kvMethods.put;
    const message = framed(requestSerialize({ key: bytes(key) }));
    return sendHttp2(t, url, { ':path': path, 'content-type': 'application/grpc', ...headers }, message);
  },
  'the gateway over HTTP/2': (t, url, key, headers) =>
    sendHttp2(t, url, { ':path': '/v3/kv/put', ...headers }, jsonPut(key)),
  'the gateway over HTTP/1.1'(t, url, key, headers = {}) {
    const request = requestHttp1(`${url}/v3/kv/put`, { method: 'POST', agent: false, headers }).on('error', () => {});
    t.teardown(() => void request.destroy());
    request.end(jsonPut(key));
    return {
      responded: once(request, 'response').catch(() => {}),
      cancel: () => request.destroy(),
      disconnect: () => request.socket?.resetAndDestroy(),
    };
  },
};

for (const [transport, sendPut] of Object.entries(transports)) {
  test(`a put through ${transport} is not made after a deadline, a cancellation or a disconnect`, async (t) => {
    const { member, other } = await startMembers(t, ['member', 'other']);
    await withoutLeader(member, other, async () => {
      const cancelled = sendPut(t, member.url, 'cancelled');
      const disconnected = sendPut(t, member.url, 'disconnected');
      sendPut(t, member.url, 'awaited');
      await untilPending(member, 3);
      cancelled.cancel();
      disconnected.disconnect();
      await sendPut(t, member.url, 'expired', { 'grpc-timeout': '100m' }).responded;
    });
    t.deepEqual(await keysOf(member), ['awaited', 'later']);
  });
}

test('no service makes a change after its call has been cancelled', async (t) => {
  const { member, other } = await startMembers(t, ['member', 'other']);
  const calls = new GrpcJs(t, member.url);
  await calls.ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
  await calls.ask(kvMethods.put, { key: bytes('kept'), lease: 1 });
  const changes = [
    [kvMethods.txn, { success: [{ requestPut: { key: bytes('txn') } }] }],
    [kvMethods.deleteRange, { key: bytes('kept'), prevKv: true }],
    [leaseMethods.leaseGrant, { ID: 2, TTL: 600 }],
    [leaseMethods.leaseRevoke, { ID: 1 }],
    [lockMethods.lock, { name: bytes('lock'), lease: 1 }],
    [lockMethods.unlock, { key: bytes('kept') }],
    [electionMethods.campaign, { name: bytes('election'), lease: 1 }],
    [authMethods.roleAdd, { name: 'role' }],
  ] as const;
  await withoutLeader(member, other, async () => {
    const client = new AbortController();
    const verdicts = changes.map(([method, request]) => verdict(calls.ask<unknown>(method, request, client)));
    await untilPending(member, changes.length);
    client.abort();
    await Promise.all(verdicts);
  });
  t.deepEqual(await keysOf(member), ['kept', 'later']);
  t.is((await calls.ask(leaseMethods.leaseLeases, {})).leases.length, 1);
  t.deepEqual((await calls.ask(authMethods.roleList, {})).roles, []);
});

test('a cancelled wait for a lock or an election deletes its key once there is a leader again', async (t) => {
  const { member, other } = await startMembers(t, ['member', 'other']);
  const calls = new GrpcJs(t, member.url);
  for (const ID of [1, 2, 3]) await calls.ask(leaseMethods.leaseGrant, { ID, TTL: 600 });
  const name = bytes('queue');
  await calls.ask(lockMethods.lock, { name, lease: 1 });
  const client = new AbortController();
  void verdict(calls.ask(lockMethods.lock, { name, lease: 2 }, client));
  void verdict(calls.ask(electionMethods.campaign, { name, lease: 3 }, client));
  await until(
    'both wait for the holder',
    async () => (await metric(member, 'etcd_debugging_mvcc_watch_stream_total')) === 2,
  );
  await withoutLeader(member, other, async () => {
    client.abort();
    await untilPending(member, 2);
  });
  t.deepEqual(await keysOf(member), ['later', 'queue/1']);
});
