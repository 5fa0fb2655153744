// Large responses, and how other requests are served beside them.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import type { ClientHttp2Session } from 'node:http2';
import { request } from 'node:https';
import { finished } from 'node:stream/promises';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type Access, call, requestOf } from './client.ts';
import type { Cluster } from './clusters.ts';
import { median, percentile } from './figures.ts';
import { type Members, type Probed, probe, putOf, withMembers } from './probes.ts';
import { memoryMegabytes, secondsOf } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const gatewayReaders = 15;
const keysPerTxn = 100;

/** Writes the keys `NAME/0`, `NAME/1` and so on. */
export async function fill(
  session: ClientHttp2Session,
  name: string,
  keys: number,
  valueBytes: number,
  lease = 0,
): Promise<void> {
  const value = Buffer.alloc(valueBytes, 'v');
  for (let first = 0; first < keys; first += keysPerTxn) {
    const success = Array.from({ length: keysPerTxn }, (_, n) => ({
      requestPut: { key: Buffer.from(`${name}/${first + n}`), value, lease },
    }));
    await call(session, requestOf('KV/Txn', etcdserverpb.TxnRequest.encode({ success })));
  }
}

const figuresOf = (name: string, { latenciesMs, failed }: Probed): Round => ({
  [`${name} p50 ms`]: median(latenciesMs),
  [`${name} p99 ms`]: percentile(latenciesMs, 0.99),
  [`failed ${name}s`]: failed,
});

async function readJson({ ca, cert, key }: Access, endpoint: string): Promise<void> {
  const sent = request(`https://${endpoint}/v3/kv/range`, {
    method: 'POST',
    ca: readFileSync(ca),
    cert: readFileSync(cert),
    key: readFileSync(key),
    agent: false,
    signal: AbortSignal.timeout(300_000),
  });
  sent.on('error', () => {}).end(JSON.stringify({ key: btoa('routes/'), range_end: btoa('routes0') }));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  await finished(response.resume());
  if (response.statusCode !== 200) throw new Error(`the gateway returned ${response.statusCode}`);
}

async function readThroughGateway(access: Access, [leader, follower]: Members): Promise<Round> {
  // With auth enabled, etcd's gateway rejects client certificates that have a common name.
  await call(leader.session, requestOf('Auth/AuthDisable', etcdserverpb.AuthDisableRequest.encode({})));
  await fill(leader.session, 'routes', 60_000, 800);
  const reads = Promise.allSettled(Array.from({ length: gatewayReaders }, () => readJson(access, leader.endpoint)));
  const seconds = secondsOf(() => reads);
  const puts = await probe(follower.session, putOf('small', 256), 50, reads);
  return {
    seconds: await seconds,
    'failed readers': (await reads).filter(({ status }) => status === 'rejected').length,
    'peak MB': memoryMegabytes([leader.pid]).peak,
    ...figuresOf('put', puts),
  };
}

async function listBesideSmallCalls([{ session, pid }]: Members): Promise<Round> {
  const rangeOf = (key: string, end = '') =>
    requestOf('KV/Range', etcdserverpb.RangeRequest.encode({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }));
  const seconds = secondsOf(() => call(session, rangeOf('objects/', 'objects0')));
  const [gets, puts] = await Promise.all([
    probe(session, rangeOf('objects/0'), 50, seconds),
    probe(session, putOf('objects/1', 5000), 50, seconds),
  ]);
  if (session.destroyed) throw new Error('the member closed the connection');
  return {
    seconds: await seconds,
    'peak MB': memoryMegabytes([pid]).peak,
    ...figuresOf('get', gets),
    ...figuresOf('put', puts),
  };
}

/** @param beginFresh - creates new clusters, so that each peak of memory belongs to one load */
export async function measureLists(
  beginFresh: () => Promise<readonly Cluster[]>,
  megabytes: number,
  rounds: number,
): Promise<Section> {
  const gateway = await measure(beginFresh, 1, {
    [`${gatewayReaders} gateway readers of 48 MB`]: (cluster) =>
      withMembers(cluster, (members) => readThroughGateway(cluster.access, members)),
  });
  const clusters = await beginFresh();
  const list = (cluster: Cluster) => withMembers(cluster, listBesideSmallCalls);
  const first = await measure(clusters, 1, {
    [`first list of ${megabytes} MB`]: (cluster) =>
      withMembers(cluster, async (members) => {
        await fill(members[0].session, 'objects', megabytes * 200, 5000);
        return listBesideSmallCalls(members);
      }),
  });
  return sectionOf(gateway, { ...first, ...(await measure(clusters, rounds, { 'later lists': list })) });
}
