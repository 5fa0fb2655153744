// A load that switches between two clusters in short slices, so that changes in the machine's speed affect both alike.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Access } from './client.js';
import { type Client, connectClients, type Work } from './requests.js';

export interface AlternatingOptions {
  readonly kind: 'alternating';
  readonly clusters: readonly Access[];
  readonly work: Work;
  readonly clients: number;
  readonly connections: number;
  /** For each cluster, after a third as many that are not counted. */
  readonly seconds: number;
}

const sliceMs = 500;
/** Lets members commit their data files before the other cluster's slice. */
const pauseMs = 100;

let sent = 0;

/** @returns requests per second */
async function runSlice(clients: readonly Client[]): Promise<number> {
  await sleep(pauseMs);
  const began = performance.now();
  const sentBefore = sent;
  const work = async (client: Client): Promise<void> => {
    while (performance.now() < began + sliceMs) await client(++sent);
  };
  await Promise.all(clients.map(work));
  return (1000 * (sent - sentBefore)) / (performance.now() - began);
}

/** @returns the mean rate of each cluster */
export async function alternatingLoad(options: AlternatingOptions): Promise<number[]> {
  const sides: { clients: Client[]; rate: number }[] = [];
  for (const access of options.clusters)
    sides.push({ clients: await connectClients({ ...options, ...access, keys: 10_000 }), rate: 0 });
  const slices = Math.ceil((1000 * options.seconds) / sliceMs);
  for (let slice = 0; slice < slices / 3; slice++) for (const { clients } of sides) await runSlice(clients);
  for (let slice = 0; slice < slices; slice++)
    for (const side of sides) side.rate += (await runSlice(side.clients)) / slices;
  return sides.map(({ rate }) => rate);
}
