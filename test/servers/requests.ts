import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { connect, type EtcdClient } from '#cluster';

// node requests.ts HOST PORT KIT SERIAL: a program for the admin's machine. Writes through one member until it presents
// the certificate with this serial, over one connection that stays and over new ones. Prints how many writes there
// were, and the errors.

const [host = '', port = '', kit = '', serial] = process.argv.slice(2);
const timeoutMs = 30_000;
const read = (name: string): Buffer => readFileSync(join(kit, name));
const tls = { ca: read('ca.crt'), cert: read('root.crt'), key: read('root.key') };
const open = (): EtcdClient => connect({ endpoints: [`https://${host}:${port}`], tls });

function served(): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ host, port: Number(port), ...tls }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.end();
    }).on('error', reject);
  });
}

const lasting = open();
await lasting.put('/test', '', { timeoutMs });
const deadline = Date.now() + timeoutMs;
const errors: string[] = [];
let writes = 0;
for (let isNew = false; !isNew && Date.now() < deadline; await pause(50)) {
  const client = open();
  try {
    isNew = (await served()) === serial;
    for (const each of [client, lasting]) await each.put('/test', `${++writes}`);
  } catch (error) {
    errors.push(String(error));
  } finally {
    client.close();
  }
}
lasting.close();
process.stdout.write(JSON.stringify({ writes, errors, serial: await served() }));
