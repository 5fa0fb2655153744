// Clients whose access has ended, and that keep trying to write. As a program, it prints each definite answer:
// `node ended-clients.ts USERS-FOLDER ENDPOINTS CLIENT...`, where a client is the name of a kit, or `USER:PASSWORD`.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient, hasCode } from '#cluster';

const [folder = '', endpoints = '', ...clients] = process.argv.slice(2);

async function keepTrying(login: string): Promise<never> {
  const [user = '', password] = login.split(':');
  const kit = password === undefined ? user : 'app';
  const file = (name: string): string => readFileSync(join(folder, kit, name), 'utf8');
  const tls = { ca: file('ca.crt'), cert: file(`${kit}.crt`), key: file(`${kit}.key`) };
  for (;;) {
    const client = EtcdClient.connect({ endpoints: endpoints.split(','), tls });
    try {
      if (password !== undefined) client.useToken(await client.auth.authenticate(user, password, { timeoutMs: 3000 }));
      await client.put(`/app/by-${user}`, 'stolen', { timeoutMs: 3000 });
      process.stdout.write(`accepted ${user}\n`);
    } catch (error) {
      if (hasCode(error, 'permission-denied') || hasCode(error, 'auth-failed'))
        process.stdout.write(`denied ${user}\n`);
    } finally {
      client.close();
    }
    await delay(password === undefined ? 50 : 300);
  }
}

await Promise.all(clients.map(keepTrying));
