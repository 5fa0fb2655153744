// A leaked kit has an open watch, and the administrator restarts etcd and copies the revocation list in any order.

import { spawn } from 'node:child_process';
import { copyFile, cp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { credentialFlags } from '../../../lifecycle/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { until } from '../../../support/wait.ts';
import { startTimeErrorMs } from '../credentials/table.ts';
import { adopted, test } from './adopted.ts';

const key = '/app/watched';

/** `revoke` repeats the command, and `ask` is `quorate restart`, which only prints the steps for this etcd. */
type Step = 'restart' | 'copy' | 'revoke' | 'ask';

const orders: readonly (readonly Step[])[] = [['restart', 'copy', 'revoke'], ['ask', 'restart', 'copy'], ['copy']];

for (const order of orders)
  test(`status names a revoked key that receives values after: ${order.join(', ')}`, async (t) => {
    const { cluster, dir, run } = await adopted(t, { auth: 'certificate' });
    const copyList = () => copyFile(join(dir, 'pki/ca.crl.der'), cluster.crlFile);
    await run(0, 'user', 'add', 'ann', '--role', 'app');
    await copyList();
    await cluster.restart({ readsCrl: true });

    const kit = temporaryFolder(t);
    await cp(join(dir, 'users/ann'), kit, { recursive: true });
    const flags = credentialFlags({ ...cluster.app, certificate: join(kit, 'ann.crt'), key: join(kit, 'ann.key') });
    const watch = spawn('etcdctl', [...flags, 'watch', key], { stdio: ['ignore', 'pipe', 'ignore'] });
    t.teardown(() => watch.kill());
    let events = '';
    watch.stdout.on('data', (chunk) => {
      events += chunk;
    });
    const receivesValues = async (): Promise<void> => {
      const value = crypto.randomUUID();
      await until('the watch receives a value', async () => {
        await cluster.etcdctl(['put', key, value]);
        return events.includes(value);
      });
    };
    await receivesValues();

    const refusal = await run(1, 'cert', 'revoke', 'ann', '--reason', 'key-compromise', '--yes');
    t.regex(refusal, /give each member a copy of .*; then, to close the connections .*quorate restart/);
    t.is(refusal.match(/quorate restart/g)?.length, 1, refusal);
    const steps: Record<Step, () => Promise<unknown>> = {
      restart: () => cluster.restart().then(() => delay(2 * startTimeErrorMs)),
      copy: copyList,
      revoke: () => run(2, 'cert', 'revoke', 'ann', '--yes'),
      ask: async () => t.regex(await run(2, 'restart'), /still works at n0, and a restart alone does not end that/),
    };
    const naming = /certificate of ann (?:still works|was revoked, but etcd keeps serving)/;
    for (const step of order) {
      await steps[step]();
      await receivesValues();
      t.regex(await run(0, 'status'), naming, `after ${step}`);
    }

    await run(2, 'restart');
    await cluster.restart();
    t.notRegex(await run(0, 'status'), naming);
  });
