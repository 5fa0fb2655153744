// A real kube-apiserver lists, watches and patches a large cluster's worth of objects on slow disks.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { json, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ApiServer, startApiServer } from '../test/interop/api-server.ts';
import { mapConcurrent } from '../wizard/util/concurrent.ts';
import { retry } from '../wizard/util/poll.ts';
import type { Cluster } from './clusters.ts';
import { withDelayedSyncs } from './disks.ts';
import { median, percentile } from './figures.ts';
import { withMembers } from './probes.ts';
import { anonymousMegabytes, say, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const maps = '/api/v1/namespaces/default/configmaps';
const objectBytes = 20_000;
const syncMs = 10;

interface Call {
  readonly method?: 'POST' | 'PATCH';
  readonly body?: object;
  /** The API server reads whole objects from the store, but sends only their metadata. */
  readonly as?: 'PartialObjectMetadata' | 'PartialObjectMetadataList';
  readonly timeoutMs?: number;
}

async function send(server: ApiServer, path: string, call: Call = {}): Promise<IncomingMessage> {
  const { method = 'GET', body, as, timeoutMs = 90_000 } = call;
  const headers = {
    authorization: `Bearer ${server.token}`,
    accept: as === undefined ? '*/*' : `application/json;as=${as};g=meta.k8s.io;v=v1`,
    'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
  };
  const options = { method, headers, ca: readFileSync(server.caFile), signal: AbortSignal.timeout(timeoutMs) };
  const sent = request(server.url + path, options);
  sent.on('error', () => {}).end(JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  if ((response.statusCode ?? 0) >= 300) throw new Error(`${method} ${path}: ${await text(response)}`);
  return response;
}

const write = async (server: ApiServer, method: 'POST' | 'PATCH', path: string, body: object): Promise<unknown> =>
  text(await send(server, path, { method, body, as: 'PartialObjectMetadata' }));

interface Page {
  readonly items: readonly unknown[];
  readonly metadata: { readonly continue?: string; readonly resourceVersion: string };
}

/**
 * Lists in pages, as kubectl does.
 * @returns the list's resource version
 */
async function listAll(server: ApiServer, expected: number): Promise<string> {
  for (let [next, count] = ['', 0]; ;) {
    const response = await send(server, `${maps}?limit=500&continue=${next}`, { as: 'PartialObjectMetadataList' });
    const { items, metadata } = (await json(response)) as Page;
    [next, count] = [metadata.continue ?? '', count + items.length];
    if (next !== '') continue;
    if (count !== expected) throw new Error(`listed ${count} of ${expected} objects`);
    return metadata.resourceVersion;
  }
}

/** The API server's own count, which includes requests that it has retried. */
async function storageErrors(server: ApiServer): Promise<number> {
  const series = (await text(await send(server, '/metrics'))).matchAll(/^etcd_request_errors_total\S* (\S+)$/gm);
  return [...series].reduce((sum, [, count]) => sum + Number(count), 0);
}

async function serve(server: ApiServer, { pids }: Cluster, objects: number, minutes: number): Promise<Round> {
  const watchSeconds = minutes * 60 + 600;
  const query = `watch=1&timeoutSeconds=${watchSeconds}&resourceVersion=${await listAll(server, objects)}`;
  const watch = await send(server, `${maps}?${query}`, { as: 'PartialObjectMetadata', timeoutMs: watchSeconds * 1000 });
  let events = 0;
  let failed = 0;
  createInterface(watch)
    .on('error', () => {})
    .on('line', (line) => {
      if (line.startsWith('{"type":"MODIFIED"')) events += 1;
    });
  const end = performance.now() + minutes * 60_000;
  const repeat = async (pauseMs: number, work: (round: number) => Promise<number>): Promise<number[]> => {
    const results = [];
    for (let round = 0; performance.now() < end; round += 1) {
      try {
        results.push(await work(round));
      } catch (error) {
        failed += 1;
        say(String(error));
      }
      await sleep(pauseMs);
    }
    return results;
  };
  const [lists, patches, memory] = await Promise.all([
    repeat(20_000, () => secondsOf(() => listAll(server, objects))),
    repeat(100, (n) => secondsOf(() => write(server, 'PATCH', `${maps}/m${n % objects}`, { data: { n: `${n}` } }))),
    repeat(2000, async () => anonymousMegabytes(pids)),
  ]);
  for (let waited = 0; waited < 10 && events < patches.length; waited += 1) await sleep(1000);
  const quarter = (n: number) => median(memory.slice(((n - 1) * memory.length) / 4, (n * memory.length) / 4));
  return {
    lists: lists.length,
    'list s': median(lists),
    patches: patches.length,
    'patch p99 ms': percentile(patches, 0.99) * 1000,
    failed,
    'missed events': patches.length - events,
    'storage errors': await storageErrors(server),
    ...Object.fromEntries([1, 2, 3, 4].map((n) => [`MB, quarter ${n}`, quarter(n)])),
  };
}

async function measureCluster(cluster: Cluster, megabytes: number, minutes: number): Promise<Round> {
  // Otherwise its cache serves every page.
  const server = await startApiServer(cluster.dir, cluster.access, ['--feature-gates=ListFromCacheSnapshot=false']);
  try {
    for (const path of ['/readyz', '/api/v1/namespaces/default'])
      await retry({ maxAttempts: 121, intervalMs: 1_000 }, async () => text(await send(server, path)));
    const names = Array.from({ length: (megabytes * 1e6) / objectBytes }, (_, n) => `m${n}`);
    const data = { value: 'v'.repeat(objectBytes) };
    await mapConcurrent(names, (name) => write(server, 'POST', maps, { metadata: { name }, data }), 16);
    return await withMembers(cluster, (members) =>
      withDelayedSyncs(members, syncMs, () => serve(server, cluster, names.length, minutes)),
    );
  } finally {
    await server.stop();
  }
}

export const measureKubernetes = async (
  clusters: readonly Cluster[],
  megabytes: number,
  minutes: number,
): Promise<Section> =>
  sectionOf(
    await measure(clusters, 1, {
      [`${megabytes} MB for ${minutes} minutes`]: (cluster) => measureCluster(cluster, megabytes, minutes),
    }),
  );
