// A load that switches between two clusters in short slices, so that changes in the machine's speed affect both alike.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Access } from './client.ts';
import { cpuSeconds } from './processes.ts';
import { type Client, connectClients, type Work } from './requests.ts';

export interface AlternatingOptions {
  readonly kind: 'alternating';
  readonly clusters: readonly { readonly access: Access; readonly pids: readonly number[] }[];
  readonly work: Work;
  readonly clients: number;
  readonly connections: number;
  /** For each cluster, after a third as many that are not counted. */
  readonly seconds: number;
}

export interface Throughput {
  readonly requestsPerSecond: number;
  /** Of all members. */
  readonly cpuMsPerRequest: number;
}

const sliceMs = 500;
/** Lets members commit their data files before the other cluster's slice. */
const pauseMs = 100;

let sent = 0;

async function runSlice(clients: readonly Client[], pids: readonly number[]): Promise<Throughput> {
  const cpuBefore = cpuSeconds(pids);
  const began = performance.now();
  const sentBefore = sent;
  const work = async (client: Client): Promise<void> => {
    while (performance.now() < began + sliceMs) await client(++sent);
  };
  await Promise.all(clients.map(work));
  const requests = sent - sentBefore;
  const requestsPerSecond = (1000 * requests) / (performance.now() - began);
  await sleep(pauseMs);
  return { requestsPerSecond, cpuMsPerRequest: (1000 * (cpuSeconds(pids) - cpuBefore)) / requests };
}

/** @returns the slices of each cluster */
export async function alternatingLoad(options: AlternatingOptions): Promise<Throughput[][]> {
  const sides: { clients: Client[]; pids: readonly number[]; measured: Throughput[] }[] = [];
  for (const { access, pids } of options.clusters)
    sides.push({ clients: await connectClients({ ...options, ...access, keys: 10_000 }), pids, measured: [] });
  const slices = Math.ceil((1000 * options.seconds) / sliceMs);
  for (let slice = 0; slice < slices / 3; slice++) for (const { clients, pids } of sides) await runSlice(clients, pids);
  for (let slice = 0; slice < slices; slice++)
    for (const { clients, pids, measured } of sides) measured.push(await runSlice(clients, pids));
  return sides.map(({ measured }) => measured);
}
