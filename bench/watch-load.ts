import type { ClientHttp2Session } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type Access, call, connectAll, converse, requestOf } from './client.ts';
import { percentile } from './figures.ts';
import { memoryMegabytes } from './processes.ts';
import { put } from './requests.ts';

export interface WatchOptions extends Access {
  readonly kind: 'watch';
  /**
   * `shared`: 100 watchers of the same prefix, which all get every change. `own`: 10,000 watchers, each of a key of its
   * own, so that each change goes to one.
   */
  readonly keys: 'shared' | 'own';
  readonly seconds: number;
  /** The member whose memory is measured. */
  readonly pid: number;
}

export interface WatchResult {
  readonly deliveries: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Memory of the member: before the watchers were created, with all of them, and after the events. */
  readonly restMegabytes: number;
  readonly watchedMegabytes: number;
  readonly toldMegabytes: number;
}

const connections = 10;
const streams = 100;
const putsPerSecond = 100;
const watchersPerStream = { shared: 1, own: 100 };
const prefix = 'watched/';
const deliveryMs = 10_000;

const watchedKey = (n: number): Buffer => Buffer.from(`${prefix}${String(n).padStart(8, '0')}`);

/** Puts at a fixed rate, and measures the time from each put to its event at each watcher. */
export async function watchLoad(options: WatchOptions): Promise<WatchResult> {
  const megabytes = (): number => memoryMegabytes([options.pid]).now;
  const restMegabytes = megabytes();
  const sessions = await connectAll(options, connections);
  const sentAt: number[] = [];
  const latencies: number[] = [];
  const onEvent = (value: Uint8Array): void => {
    latencies.push(performance.now() - (sentAt[Buffer.from(value).readUInt32BE()] ?? Number.NaN));
  };
  await Promise.all(
    Array.from({ length: streams }, (_, n) =>
      watchOn(sessions[n % sessions.length] as ClientHttp2Session, n, options.keys, onEvent),
    ),
  );
  const watchedMegabytes = megabytes();
  await putSteadily(sessions, options, sentAt);
  const deliveries = sentAt.length * (options.keys === 'shared' ? streams : 1);
  const deadline = performance.now() + deliveryMs;
  while (latencies.length < deliveries && performance.now() < deadline) await delay(10);
  if (latencies.length !== deliveries) throw new Error(`${latencies.length} of ${deliveries} events arrived`);
  const p50Ms = percentile(latencies, 0.5);
  const p99Ms = percentile(latencies, 0.99);
  return { deliveries, p50Ms, p99Ms, restMegabytes, watchedMegabytes, toldMegabytes: megabytes() };
}

/** Resolves when all watchers of the stream are created. */
function watchOn(
  session: ClientHttp2Session,
  stream: number,
  keys: WatchOptions['keys'],
  onEvent: (value: Uint8Array) => void,
): Promise<void> {
  const count = watchersPerStream[keys];
  const requests = Array.from({ length: count }, (_, n) => {
    const shared = { key: Buffer.from(prefix), rangeEnd: Buffer.from('watched0') };
    const createRequest = keys === 'shared' ? shared : { key: watchedKey(stream * count + n) };
    return requestOf('Watch/Watch', etcdserverpb.WatchRequest.encode({ createRequest }));
  });
  return new Promise((resolve, reject) => {
    let created = 0;
    const onMessage = (message: Buffer): void => {
      const response = etcdserverpb.WatchResponse.decode(message);
      if (response.canceled) reject(new Error(`a watcher was cancelled: ${response.cancelReason}`));
      if (response.created && ++created === count) resolve();
      for (const { kv } of response.events) onEvent(kv?.value ?? new Uint8Array(4));
    };
    const talk = converse(session, requests[0]?.path ?? '', onMessage, reject);
    for (const { frame } of requests) talk.write(frame);
  });
}

async function putSteadily(sessions: readonly ClientHttp2Session[], { seconds, keys }: WatchOptions, sentAt: number[]) {
  const start = performance.now();
  const puts: Promise<void>[] = [];
  while (sentAt.length < putsPerSecond * seconds) {
    const due = ((performance.now() - start) / 1000) * putsPerSecond;
    while (sentAt.length < Math.min(due, putsPerSecond * seconds)) {
      const n = sentAt.length;
      const value = Buffer.alloc(256);
      value.writeUInt32BE(n);
      const key = watchedKey((n * 7919) % (streams * watchersPerStream[keys]));
      sentAt.push(performance.now());
      puts.push(call(sessions[n % sessions.length] as ClientHttp2Session, put(key, value)));
    }
    await delay(1);
  }
  await Promise.all(puts);
}
