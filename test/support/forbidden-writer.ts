// A client that tries to write outside its prefix from before a cluster's first start. As a program, it prints each
// member's first answer: `node forbidden-writer.ts KIT USER ENDPOINT...`

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient, hasCode } from '#cluster';

const [kit = '', user = '', ...endpoints] = process.argv.slice(2);
const file = (name: string): string => readFileSync(join(kit, name), 'utf8');
const tls = { ca: file('ca.crt'), cert: file(`${user}.crt`), key: file(`${user}.key`) };

async function firstAnswer(endpoint: string): Promise<string> {
  for (;;) {
    const client = EtcdClient.connect({ endpoints: [endpoint], tls });
    try {
      await client.put('/pay/a', 'stolen', { timeoutMs: 3000 });
      return 'accepted';
    } catch (error) {
      if (hasCode(error, 'permission-denied')) return 'denied';
      await delay(50);
    } finally {
      client.close();
    }
  }
}

process.stdout.write('trying\n');
process.stdout.write(`${(await Promise.all(endpoints.map(firstAnswer))).join(' ')}\n`);
