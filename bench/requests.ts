import { randomBytes } from 'node:crypto';
import type { ClientHttp2Session } from 'node:http2';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type Access, ask, connectAll, converse, type Request, requestOf } from './client.ts';
import { UnaryConnection } from './unary-connection.ts';

const value = randomBytes(256);
const largeValue = randomBytes(16 * 1024);
const leaseSeconds = 600;
const listLimit = 10_000;
export const putsPerBatch = 100;

const keyOf = (n: number): Buffer => Buffer.from(`bench/${String(n).padStart(14, '0')}`);
/** Visits the keys 0 … keys-1 in a scattered order, as in real use. */
const scattered = (n: number, keys: number): Buffer => keyOf((n * 7_368_787) % keys);

export const range = (fields: etcdserverpb.RangeRequest.$Properties): Request =>
  requestOf('KV/Range', etcdserverpb.RangeRequest.encode(fields));
export const put = (key: Buffer, value: Uint8Array): Request =>
  requestOf('KV/Put', etcdserverpb.PutRequest.encode({ key, value }));
const fill = (n: number, keys: number): Request => put(scattered(n, keys), value);

/** The n-th request of each load, on this many keys. */
const requests = {
  put: fill,
  fill,
  'large-put': (n, keys) => put(scattered(n, keys), largeValue),
  get: (n, keys) => range({ key: scattered(n, keys) }),
  'serializable-get': (n, keys) => range({ key: scattered(n, keys), serializable: true }),
  list: (n, keys) => range({ ...from(keyOf((n * listLimit) % keys)), limit: listLimit }),
  count: () => range({ ...from(keyOf(0)), countOnly: true }),
  txn: (n, keys) => txn(scattered(n, keys)),
  batch,
} satisfies Readonly<Record<string, (n: number, keys: number) => Request>>;

const from = (key: Buffer) => ({ key, rangeEnd: Buffer.from('bench0'), serializable: true });

/** Like a lock or a controller: puts a key if a compare succeeds, otherwise reads it. */
function txn(key: Buffer): Request {
  const { CompareTarget, CompareResult } = etcdserverpb.Compare;
  const compare = { key, target: CompareTarget.VERSION, result: CompareResult.GREATER, version: -1 };
  const success = [{ requestPut: { key, value } }];
  const failure = [{ requestRange: { key } }];
  return requestOf('KV/Txn', etcdserverpb.TxnRequest.encode({ compare: [compare], success, failure }));
}

function batch(n: number, keys: number): Request {
  const success = Array.from({ length: putsPerBatch }, (_, at) => ({
    requestPut: { key: scattered(n * putsPerBatch + at, keys), value },
  }));
  return requestOf('KV/Txn', etcdserverpb.TxnRequest.encode({ success }));
}

export type Work = keyof typeof requests | 'keepalive';

/** Sends the n-th request of all clients, and waits for its response. */
export type Client = (n: number) => Promise<void>;

interface Clients {
  readonly work: Work;
  readonly keys: number;
  readonly clients: number;
  readonly connections: number;
}

/** Connects the clients of a load, which share the connections evenly. */
export async function connectClients(options: Access & Clients): Promise<Client[]> {
  const { work, keys, clients, connections } = options;
  const spread = <Item>(items: readonly Item[]): Item[] =>
    Array.from({ length: clients }, (_, n) => items[n % items.length] as Item);
  if (work === 'keepalive') return Promise.all(spread(await connectAll(options, connections)).map(keepingAlive));
  const opened = await Promise.all(Array.from({ length: connections }, (_, n) => UnaryConnection.open(options, n)));
  const request = requests[work];
  return spread(opened).map((connection) => (n) => connection.call(request(n, keys)));
}

/** Grants a lease and renews it on a single stream. */
async function keepingAlive(session: ClientHttp2Session): Promise<Client> {
  const grant = requestOf('Lease/LeaseGrant', etcdserverpb.LeaseGrantRequest.encode({ TTL: leaseSeconds }));
  const { ID } = etcdserverpb.LeaseGrantResponse.decode(await ask(session, grant));
  const { path, frame } = requestOf('Lease/LeaseKeepAlive', etcdserverpb.LeaseKeepAliveRequest.encode({ ID }));
  let [answered, failed]: [() => void, (error: Error) => void] = [() => {}, () => {}];
  const stream = converse(
    session,
    path,
    () => answered(),
    (error) => failed(error),
  );
  return () =>
    new Promise((resolve, reject) => {
      [answered, failed] = [resolve, reject];
      stream.write(frame);
    });
}
