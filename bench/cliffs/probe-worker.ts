// Sends small puts from a thread of its own, so that the load program's work does not count as their latency.

import { on } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { connectAll } from '../client.ts';
import { probe, putOf } from '../probes.ts';

const intervalMs = 50;

const [session] = await connectAll(workerData, 1);
if (parentPort === null || session === undefined) throw new Error('this module runs as a worker');
parentPort.postMessage('ready');
// The parent's messages start and end a measurement in turn.
const messages = on(parentPort, 'message');
for (;;) {
  await messages.next();
  parentPort.postMessage(await probe(session, putOf('/app/small', 256), intervalMs, messages.next()));
}
