// node reconnect-load.ts ACCESS COUNT: opens that many connections at once, each with a handshake of its own, and reads
// a key on each. A client that fails tries again. Prints the seconds until all were served, and the number of retries.

import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type Access, ask, requestOf } from './client.ts';
import { secondsOf } from './processes.ts';

const maxAttempts = 10;
const { endpoints, ca, cert, key }: Access = JSON.parse(process.argv[2] ?? '');
const secureContext = createSecureContext({ ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) });
const get = requestOf('KV/Range', etcdserverpb.RangeRequest.encode({ key: Buffer.from('/app/key') }));
let retries = 0;

async function reconnect(endpoint: string | undefined): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const session = connect(`https://${endpoint}`, { secureContext });
    try {
      await new Promise((resolve, reject) => {
        session.on('error', reject).on('close', () => reject(new Error('the connection was closed')));
        ask(session, get).then(resolve, reject);
      });
      return;
    } catch (error) {
      if (attempt === maxAttempts) throw error;
      retries += 1;
      session.destroy();
      await delay(1000);
    }
  }
}

const clients = Array.from({ length: Number(process.argv[3]) }, (_, n) => endpoints[n % endpoints.length]);
const seconds = await secondsOf(() => Promise.all(clients.map(reconnect)));
process.stdout.write(JSON.stringify({ seconds, retries }), () => process.exit());
