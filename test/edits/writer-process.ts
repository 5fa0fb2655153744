// node writer-process.ts KIT ENDPOINT…: puts /app/written/0, 1, … until its standard input ends, and prints their
// number. It retries as applications do, and fails if a put is never acknowledged.

import { setTimeout as delay } from 'node:timers/promises';
import { RetryingClient } from '../support/retrying-client.ts';

const pauseMs = 20;

const [kit = '', ...endpoints] = process.argv.slice(2);
const client = new RetryingClient(kit, 'app', endpoints);
let count = 0;
process.stdin.resume();
while (!process.stdin.readableEnded) {
  await client.put(`/app/written/${count}`, String(count));
  count += 1;
  await delay(pauseMs);
}
process.stdout.write(String(count));
client.close();
