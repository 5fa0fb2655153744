// The load program. Runs in a separate process: `node bench/load.ts '{"kind":"requests",…}'` prints the results.
import type { ClientHttp2Session } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type AlternatingOptions, alternatingLoad } from './alternating-load.ts';
import { type Access, ask, connectAll, requestOf } from './client.ts';
import { percentile } from './figures.ts';
import { cpuSeconds } from './processes.ts';
import { type Client, connectClients, range, type Work } from './requests.ts';
import { type WatchOptions, watchLoad } from './watch-load.ts';

/**
 * Clients that each send a request when the previous one has finished. Ends after `seconds`, `requests` or a
 * compaction.
 */
export interface RequestOptions extends Access {
  readonly kind: 'requests';
  readonly work: Work;
  /** The number of keys that `fill` creates and the other loads use. */
  readonly keys: number;
  readonly clients: number;
  readonly connections: number;
  readonly seconds: number;
  readonly requests?: number;
  /** Compacts all revisions meanwhile, and ends when the compaction is complete. */
  readonly compacting?: boolean;
  /** Counts failed requests, instead of ending at the first one. */
  readonly mayFail?: boolean;
}

export interface LoadResult {
  /** Successful ones. */
  readonly requests: number;
  readonly failed?: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Of the load program. */
  readonly cpuSeconds: number;
}

const resultOf = (latencies: readonly number[], start: number, cpuBefore: number): LoadResult => ({
  requests: latencies.length,
  seconds: (performance.now() - start) / 1000,
  p50Ms: percentile(latencies, 0.5),
  p99Ms: percentile(latencies, 0.99),
  cpuSeconds: cpuSeconds([process.pid]) - cpuBefore,
});

async function requestLoad(options: RequestOptions): Promise<LoadResult> {
  const clients = await connectClients(options);
  const latencies: number[] = [];
  const maxRequests = options.requests ?? Number.POSITIVE_INFINITY;
  const start = performance.now();
  const cpuBefore = cpuSeconds([process.pid]);
  let end = start + options.seconds * 1000;
  if (options.compacting) {
    compact(options).then(() => {
      end = 0;
    }, fail);
  }
  let sent = 0;
  await Promise.all(
    clients.map(async (client) => {
      for (let begin = performance.now(); begin < end && sent < maxRequests;) {
        sent += 1;
        try {
          await client(sent);
          latencies.push(performance.now() - begin);
        } catch (error) {
          if (!options.mayFail) throw error;
        }
        begin = performance.now();
      }
    }),
  );
  return { failed: sent - latencies.length, ...resultOf(latencies, start, cpuBefore) };
}

async function compact(access: Access): Promise<void> {
  const [session] = (await connectAll(access, 1)) as [ClientHttp2Session];
  const { header } = etcdserverpb.RangeResponse.decode(await ask(session, range({ key: Buffer.from('bench/') })));
  const order = { revision: header?.revision ?? 0, physical: true };
  await ask(session, requestOf('KV/Compact', etcdserverpb.CompactionRequest.encode(order)));
}

function fail(error: unknown): never {
  process.stderr.write(`${error instanceof Error ? error.message : error}\n`);
  process.exit(1);
}

/**
 * A client that puts at a fixed rate without waiting for responses, so that its latency does not depend on its
 * throughput.
 */
export interface SteadyOptions extends Access {
  readonly kind: 'steady';
  readonly seconds: number;
}

const putsPerSecond = 50;

async function steadyLoad(options: SteadyOptions): Promise<LoadResult> {
  const [client] = (await connectClients({ ...options, work: 'put', keys: 10_000, clients: 1, connections: 1 })) as [
    Client,
  ];
  const latencies: number[] = [];
  const all: Promise<void>[] = [];
  const start = performance.now();
  const cpuBefore = cpuSeconds([process.pid]);
  for (let n = 0; n < options.seconds * putsPerSecond; n++) {
    const due = start + (n * 1000) / putsPerSecond;
    await delay(Math.max(0, due - performance.now()));
    const began = performance.now();
    all.push(client(n).then(() => void latencies.push(performance.now() - began)));
  }
  await Promise.all(all);
  return resultOf(latencies, start, cpuBefore);
}

export type LoadOptions = RequestOptions | SteadyOptions | WatchOptions | AlternatingOptions;

const options = JSON.parse(process.argv[2] ?? '') as LoadOptions;
const run = { requests: requestLoad, steady: steadyLoad, watch: watchLoad, alternating: alternatingLoad }[
  options.kind
] as (options: LoadOptions) => Promise<unknown>;
process.stdout.write(`${JSON.stringify(await run(options).catch(fail))}\n`, () => process.exit());
