import { once } from 'node:events';
import { Agent, type IncomingMessage, request as requestHttp1 } from 'node:http';
import { connect, constants } from 'node:http2';
import { buffer, json, text } from 'node:stream/consumers';
import test, { type ExecutionContext } from 'ava';
import { keysWithPrefix } from '../../../cluster/operations/kv.ts';
import { frameHeaderBytes } from '../../../cluster/wire/grpc-frames.ts';
import {
  electionMethods,
  kvMethods,
  leaseMethods,
  lockMethods,
  maintenanceMethods,
  watchMethods,
} from '../../../cluster/wire/services.ts';
import { bytes } from '../../support/bytes.ts';
import { frame, preface, rawConnection } from '../../support/raw-http2.ts';
import { connectStubbornly, largeValue, stubbornClients } from '../../support/stubborn-clients.ts';
import { until, within } from '../../support/wait.ts';
import { ended, GrpcJs, verdict } from '../api/grpc-js.ts';
import { ask, framed, statusText } from '../api/raw-calls.ts';
import { type LocalMember, startMembers } from './members.ts';

const stopped = 'UNAVAILABLE etcdserver: server stopped';
const renewElsewhere = 'UNAVAILABLE this member is stopping';
const base64 = (plain: string): string => bytes(plain).toString('base64');

async function keysAt(member: LocalMember, prefix: string): Promise<string[]> {
  const { kvs } = await member.ask((client) => client.range({ ...keysWithPrefix(prefix), keysOnly: true }));
  return kvs.map(({ key }) => Buffer.from(key).toString());
}

async function postJson(url: string, body: object, agent: Agent | false = false): Promise<IncomingMessage> {
  const request = requestHttp1(url, { method: 'POST', agent });
  request.end(JSON.stringify(body));
  const [response] = await once(request, 'response');
  return response;
}

/** Returns `acknowledged`, `not sent` if the client knows that, or else what went wrong. */
type Put = (key: string) => Promise<string>;

const clients: Readonly<Record<string, (t: ExecutionContext, url: string) => Put>> = {
  gRPC(t, url) {
    const session = connect(url).on('error', () => {});
    t.teardown(() => session.destroy());
    const { path, requestSerialize } = kvMethods.put;
    return async (key) => {
      if (session.closed) return 'not sent';
      const answer = await ask(session, { path, chunks: [framed(requestSerialize({ key: bytes(key) }))] });
      if (answer.rstCode === constants.NGHTTP2_REFUSED_STREAM) return 'not sent';
      return statusText(answer) === '0' ? 'acknowledged' : `status ${statusText(answer)}`;
    };
  },
  'the gateway'(t, url) {
    const agent = new Agent({ keepAlive: true });
    t.teardown(() => agent.destroy());
    return async (key) => {
      try {
        const response = await postJson(`${url}/v3/kv/put`, { key: base64(key) }, agent);
        const body = await text(response);
        return response.statusCode === 200 ? 'acknowledged' : body;
      } catch (error) {
        const { syscall, message } = error as NodeJS.ErrnoException;
        return syscall === 'connect' ? 'not sent' : message;
      }
    };
  },
};

for (const [transport, connectTo] of Object.entries(clients)) {
  test(`a stop leaves no write through ${transport} with an unknown outcome`, async (t) => {
    const { member } = await startMembers(t, ['member']);
    const put = connectTo(t, member.url);
    const acknowledged: string[] = [];
    const writeUntilFailure = async (writer: number): Promise<string> => {
      for (let count = 0; ; count++) {
        const key = `key/${writer}/${count}`;
        const outcome = await put(key);
        if (outcome !== 'acknowledged') return outcome;
        acknowledged.push(key);
      }
    };
    const writers = Array.from({ length: 10 }, (_, writer) => writeUntilFailure(writer));
    await until('writes are acknowledged', () => acknowledged.length > 50);
    await member.stop();
    t.deepEqual(new Set(await Promise.all(writers)), new Set(['not sent']));
    await member.start();
    t.deepEqual(await keysAt(member, 'key/'), acknowledged.sort());
  });
}

test('a stop ends watches, renewals and observers with a status after which clients resume', async (t) => {
  const { member } = await startMembers(t, ['member']);
  const calls = new GrpcJs(t, member.url);
  await calls.ask(electionMethods.campaign, { name: bytes('election') });
  const watch = calls.open(watchMethods.watch);
  watch.write({ createRequest: { key: bytes('key') } });
  const renewals = calls.open(leaseMethods.leaseKeepAlive);
  renewals.write({ ID: 1 });
  const streams = [watch, renewals, calls.open(electionMethods.observe, { name: bytes('election') })];
  const statuses = Promise.all(streams.map(ended));
  await Promise.all(streams.map((stream) => once(stream, 'data')));
  const jsonWatch = text(await postJson(`${member.url}/v3/watch`, { create_request: { key: base64('key') } }));
  await member.stop();
  t.deepEqual(await statuses, [stopped, renewElsewhere, stopped]);
  t.regex(await jsonWatch, /"message":"etcdserver: server stopped","code":14}}\n$/);
});

test('a stop answers a single renewal that is on its way, and the next one on an open HTTP/1.1 connection', async (t) => {
  const { member } = await startMembers(t, ['member']);
  await new GrpcJs(t, member.url).ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
  const agent = new Agent({ keepAlive: true });
  t.teardown(() => agent.destroy());
  const renewOverHttp1 = async (): Promise<unknown> =>
    json(await postJson(`${member.url}/v3/lease/keepalive`, { ID: 1 }, agent));
  await renewOverHttp1();
  const session = connect(member.url).on('error', () => {});
  t.teardown(() => session.destroy());
  const { path, requestSerialize, responseDeserialize } = leaseMethods.leaseKeepAlive;
  const request = framed(requestSerialize({ ID: 1 }));
  // Like the Go client, this one sends its request after the headers, and leaves its side of the stream open.
  const late = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  await ask(session, { path, chunks: [request] });
  const stopping = member.stop();
  await once(session, 'goaway');
  late.write(request);
  const [overGrpc, overHttp1] = await Promise.all([buffer(late), renewOverHttp1()]);
  await stopping;
  t.is(Number(responseDeserialize(overGrpc.subarray(frameHeaderBytes)).TTL), 600);
  t.like(overHttp1, { result: { TTL: '600' } });
});

test('a stop deletes the keys of those who wait for a lock before it responds, and the holder keeps the lock', async (t) => {
  const { member, other } = await startMembers(t, ['member', 'other', 'third']);
  const calls = new GrpcJs(t, member.url);
  for (const ID of [1, 2, 3, 4]) await calls.ask(leaseMethods.leaseGrant, { ID, TTL: 600 });
  const name = bytes('queue');
  await calls.ask(lockMethods.lock, { name, lease: 1 });
  const waits = {
    'queue/2': verdict(calls.ask(lockMethods.lock, { name, lease: 2 })),
    'queue/3': verdict(calls.ask(electionMethods.campaign, { name, lease: 3 })),
    'queue/4': postJson(`${member.url}/v3/lock/lock`, { name: base64('queue'), lease: 4 }).then(
      (response) => response.resume().statusCode,
    ),
  };
  await until('all wait', async () => (await keysAt(member, 'queue/')).length === 4);
  const outcomes = Object.entries(waits).map(async ([key, wait]) => [await wait, await keysAt(other, key)]);
  await member.stop();
  t.deepEqual(await Promise.all(outcomes), [
    [stopped, []],
    [stopped, []],
    [503, []],
  ]);
  t.deepEqual(await keysAt(other, 'queue/'), ['queue/1']);
});

test('a stop also ends an observer and a wait for a lock whose requests are still arriving', async (t) => {
  const { member } = await startMembers(t, ['member']);
  const session = connect(member.url).on('error', () => {});
  t.teardown(() => session.destroy());
  const late = [electionMethods.observe, lockMethods.lock].map(({ path }) =>
    session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' }).resume(),
  );
  // The requests of both methods have a name as their first field.
  const request = framed(lockMethods.lock.requestSerialize({ name: bytes('queue') }));
  await ask(session, { path: lockMethods.lock.path, chunks: [request] });
  const stopping = member.stop();
  await once(session, 'goaway');
  const responses = await Promise.all(late.map((stream) => once(stream.end(request), 'response')));
  await stopping;
  t.deepEqual(
    responses.map(([headers]) => headers['grpc-message']),
    ['etcdserver: server stopped', 'etcdserver: server stopped'],
  );
});

test('a stop finishes a snapshot that is being downloaded', async (t) => {
  const { member } = await startMembers(t, ['member']);
  await member.ask((client) => client.put('key', Buffer.alloc(1_000_000)));
  const snapshot = new GrpcJs(t, member.url).open(maintenanceMethods.snapshot, {});
  const status = ended(snapshot);
  await once(snapshot, 'readable');
  const stopping = member.stop();
  await once(
    snapshot.on('data', () => {}),
    'end',
  );
  await stopping;
  t.is(await status, 'OK');
});

test('a Go client that has not sent its first request learns that none was processed', async (t) => {
  const { member } = await startMembers(t, ['member']);
  const socket = await rawConnection(member.url);
  socket.write(Buffer.concat([preface, frame('settings', 0, 0, Buffer.alloc(0))]));
  await once(socket, 'readable');
  const received = buffer(socket);
  await member.stop();
  const goaway = frame('goaway', 0, 0, Buffer.alloc(8));
  t.deepEqual((await received).subarray(-goaway.length), goaway);
});

test('clients that never read or never leave do not prevent a stop', async (t) => {
  const { member } = await startMembers(t, ['member']);
  await member.ask((client) => client.put(largeValue.key, largeValue.value));
  for (const client of Object.values(stubbornClients)) {
    const socket = await connectStubbornly(member.url, client);
    t.teardown(() => void socket.destroy());
  }
  // The member has read the earlier connections once it responds on a later one.
  await text(await postJson(`${member.url}/v3/kv/range`, { key: base64('key') }));
  await t.notThrowsAsync(within('the member stops', member.stop(), 30_000));
});
