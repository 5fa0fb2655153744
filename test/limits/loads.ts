import type { Socket } from 'node:net';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import type { etcdserverpb } from '../../cluster/wire/generated/messages.js';
import { kvMethods, watchMethods } from '../../cluster/wire/services.ts';
import { type Client, encode, type Outcome, outcomeOf } from './client.ts';
import type { Member } from './members.ts';
import type { Scene } from './scene.ts';

export const kibibyte = 1024;
export const mebibyte = 1024 ** 2;

export const times = <Item>(count: number, create: (n: number) => Item): Item[] =>
  Array.from({ length: Math.ceil(count) }, (_, n) => create(n));

export const atOnce = <Result>(count: number, work: (n: number) => Promise<Result>): Promise<Result[]> =>
  Promise.all(times(count, work));

export async function inBatches<Result>(
  count: number,
  size: number,
  work: (n: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let first = 0; first < count; first += size)
    results.push(...(await atOnce(Math.min(size, count - first), (n) => work(first + n))));
  return results;
}

/** Starts calls without waiting for their results, but never more at once than the 5,000 frames that Node's client queues. */
export async function startInBatches<Result>(
  { session }: Client,
  count: number,
  start: () => Result,
): Promise<Awaited<Result>[]> {
  const started: Result[] = [];
  while (started.length < count) {
    started.push(...times(Math.min(2000, count - started.length), start));
    await nextTurn();
    await new Promise((resolve) => session.ping(resolve));
    // Leaves the callback of Node's HTTP/2 client.
    await nextTurn();
  }
  return Promise.all(started);
}

/** Starts all calls at once, with `perConnection` of them on each connection. */
export async function spread(
  scene: Scene,
  {
    calls,
    perConnection,
    member,
  }: { readonly calls: number; readonly perConnection: number; readonly member?: Member | undefined },
  call: (client: Client, n: number) => Promise<Outcome>,
): Promise<Outcome[]> {
  const clients = await inBatches(calls / perConnection, 100, () => scene.connect(member));
  return atOnce(calls, (n) => call(clients[n % clients.length] as Client, n));
}

/** Returns when the watch is created, and leaves it open. */
export function watchThroughGateway({ session }: Client): Promise<Outcome> {
  const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' });
  stream.resume().write('{"create_request":{"key":"aw=="}}');
  return new Promise((resolve) => {
    stream.on('response', ({ ':status': status }) => resolve(status === 200 ? 'OK' : `HTTP ${status}`));
    stream.on('error', ({ message }) => resolve(message));
  });
}

/** The same on a gRPC stream of its own. */
export function openWatch(client: Client): Promise<Outcome> {
  const stream = client.open(watchMethods.watch);
  stream.write(encode(watchMethods.watch, { createRequest: { key: Buffer.from('k') } }));
  const created = new Promise<Outcome>((resolve) => stream.once('data', () => resolve('OK')));
  return Promise.race([created, outcomeOf(stream)]);
}

export const numberedKey = (n: number): Buffer => Buffer.from(`k/${String(n).padStart(8, '0')}`);
export const numberedKeys = { key: Buffer.from('k/'), rangeEnd: Buffer.from('k0') };

/** Executes many operations in few transactions. */
export async function transact(
  client: Client,
  operations: readonly etcdserverpb.RequestOp.$Properties[],
  perTxn = 128,
): Promise<void> {
  await inBatches(operations.length / perTxn, 8, (n) =>
    client.ask(kvMethods.txn, { success: operations.slice(n * perTxn, (n + 1) * perTxn) }),
  );
}

/** Stores numbered keys. */
export function fill(client: Client, keys: number, valueBytes = 1, lease = 0): Promise<void> {
  const value = Buffer.alloc(valueBytes);
  const puts = times(keys, (n) => ({ requestPut: { key: numberedKey(n), value, lease } }));
  return transact(client, puts, Math.min(128, Math.floor(mebibyte / valueBytes)));
}

/** Sends bytes, and waits until the member closes the connection. Returns the last HTTP/1.1 status line, if any. */
export function sendAndWait(socket: Socket, bytes: string | Buffer, patienceMs = 30_000): Promise<Outcome> {
  let outcome = 'closed';
  socket.on('data', (chunk: Buffer) => {
    outcome = /^HTTP\/1\.1 (.*)/.exec(chunk.toString())?.[1]?.replace('200 OK', 'OK') ?? outcome;
  });
  socket.write(bytes);
  const closed = new Promise<Outcome>((resolve) => socket.once('close', () => resolve(outcome)));
  return Promise.race([closed, delay(patienceMs, 'still open', { ref: false })]);
}
