// Searches for the loads at which the included store falls furthest behind etcd.

import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { connectAll } from '../client.ts';
import type { Cluster } from '../clusters.ts';
import { median } from '../figures.ts';
import { type Probed, withMembers } from '../probes.ts';
import { anonymousMegabytes, cpuSeconds, say } from '../processes.ts';
import type { Round, Section } from '../section.ts';
import { type Operation, operations, type Site } from './operations.ts';
import { populate } from './populate.ts';
import { type Case, cliffTable } from './report.ts';
import { baseShape, type Dimension, factors, type Shape, scaledShape } from './shape.ts';

/** V8 compiles the code for an operation while a member serves its first requests; etcd only fills its caches. */
const warmUpMs = { included: 2000, etcd: 200 };
const measuredMs = 1000;
const timeoutMs = 120_000;
/** The other requests of a failed round may still occupy the members. */
const recoveryMs = 10_000;
const sampleMs = 50;

/**
 * Runs at least one round.
 * @returns how many
 * @throws if one fails or times out
 */
async function repeat({ run }: Operation, site: Site, ms: number): Promise<number> {
  const end = performance.now() + ms;
  const timeout = sleep(timeoutMs, undefined, { ref: false }).then(() => Promise.reject(new Error('timed out')));
  let rounds = 0;
  do {
    await Promise.race([run(site), timeout]);
    rounds += 1;
  } while (performance.now() < end);
  return rounds;
}

async function measureOperation(
  { pids, engine }: Cluster,
  site: Site,
  prober: Worker,
  operation: Operation,
): Promise<Round> {
  if (!operation.runsOnce) await repeat(operation, site, warmUpMs[engine]);
  let peakMegabytes = anonymousMegabytes(pids);
  const sampler = setInterval(() => {
    peakMegabytes = Math.max(peakMegabytes, anonymousMegabytes(pids));
  }, sampleMs);
  const probed = once(prober, 'message');
  prober.postMessage('start');
  const began = performance.now();
  const cpuBefore = cpuSeconds(pids);
  const rounds = await repeat(operation, site, operation.runsOnce ? 0 : measuredMs).finally(() => {
    clearInterval(sampler);
    prober.postMessage('end');
  });
  const ms = (performance.now() - began) / rounds;
  const cpuMs = ((cpuSeconds(pids) - cpuBefore) * 1000) / rounds;
  const { latenciesMs, failed }: Probed = (await probed)[0];
  return { ms, cpuMs, peakMegabytes, putMs: median(latenciesMs), failed };
}

/** By operation, without those that fail. */
async function measureShape(cluster: Cluster, shape: Shape): Promise<Readonly<Record<string, Round>>> {
  const kit = join(cluster.dir, 'users/app');
  const access = { ...cluster.access, cert: join(kit, 'app.crt'), key: join(kit, 'app.key') };
  const [root] = await connectAll(cluster.access, 1);
  if (root === undefined) throw new Error('there is no connection');
  const site = { shape, access, root, sessions: await connectAll(access, shape.connections) };
  const prober = new Worker(new URL('probe-worker.ts', import.meta.url), { workerData: access });
  const rounds: Record<string, Round> = {};
  try {
    await once(prober, 'message');
    await populate(root, shape);
    for (const [name, operation] of Object.entries(operations)) {
      try {
        rounds[name] = await withMembers(cluster, () => measureOperation(cluster, site, prober, operation));
      } catch (error) {
        say(`${cluster.engine}, ${name}: ${error}`);
        await sleep(recoveryMs);
      }
    }
  } finally {
    await prober.terminate();
    for (const session of [root, ...site.sessions]) session.destroy();
  }
  return rounds;
}

export async function measureCliffs(
  beginFresh: () => Promise<readonly Cluster[]>,
  varied: readonly Dimension[],
): Promise<Section> {
  async function casesOf(title: string, shape: Shape, smaller: readonly Case[]): Promise<readonly Case[]> {
    say(`cliffs: ${title}`);
    const byEngine = new Map<string, Readonly<Record<string, Round>>>();
    for (const cluster of await beginFresh()) byEngine.set(cluster.engine, await measureShape(cluster, shape));
    return Object.keys(operations).map((name, at) => ({
      operation: name,
      shape: title,
      included: byEngine.get('included')?.[name],
      etcd: byEngine.get('etcd')?.[name],
      smaller: smaller[at]?.included,
    }));
  }
  const base = await casesOf('base', baseShape, []);
  const cases = [...base];
  for (const dimension of varied) {
    let previous = base;
    for (const factor of factors) {
      const shape = scaledShape(dimension, factor);
      previous = await casesOf(`${dimension} ${shape[dimension]}`, shape, previous);
      cases.push(...previous);
    }
  }
  return { table: cliffTable(cases), data: cases };
}
