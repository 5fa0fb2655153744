import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { aloneIn, takeLock } from '../../../wizard/dir/lock.js';
import { identityOf } from '../../../wizard/dir/process-identity.js';
import { temporaryFolder } from '../apply/folder.js';
import { appliedCluster } from '../run/cluster.js';

test('users that are added at the same time are all there, and none of their kits is set aside', async (t) => {
  t.timeout(90_000);
  const cluster = await appliedCluster(t);
  const names = ['ann', 'bob', 'eve'];
  const runs = await Promise.all(names.map((name) => cluster.run(['user', 'add', name, '--role', 'writer'])));
  for (const { code, stderr } of runs) t.is(code, 0, stderr);
  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  for (const name of names) {
    t.true(plan.includes(`name: ${name},`), plan);
    t.true(existsSync(cluster.at(`users/${name}/${name}.key`)), name);
  }
  t.false(existsSync(cluster.at('retired')));
  t.false(existsSync(cluster.at('run/apply.lock')));
});

test('an operation that finds DIR in use waits for it, and the parts of one do not wait for one another', async (t) => {
  const dir = temporaryFolder(t);
  const order: string[] = [];
  const work = (name: string) =>
    aloneIn(dir, {}, async () => {
      order.push(`${name} begins`);
      await (await takeLock(dir)).release();
      await aloneIn(dir, {}, () => delay(50));
      order.push(`${name} ends`);
    });
  await Promise.all([work('one'), work('one')]);
  t.deepEqual(order, ['one begins', 'one ends', 'one begins', 'one ends']);
});

test('a command that waits in vain says which process and which command hold DIR', async (t) => {
  const cluster = await appliedCluster(t);
  const holder = { ...identityOf(process.pid), command: 'member add' };
  writeFileSync(join(cluster.dir, 'run/apply.lock'), JSON.stringify(holder));
  const { code, stderr } = await cluster.run(['user', 'add', 'ann', '--role', 'writer']);
  t.is(code, 1);
  const what = `${cluster.dir} is in use by process ${process.pid} on ${hostname()} (quorate member add)`;
  t.true(stderr.startsWith(`error: ${what}\nhint: wait until it has finished; `), stderr);
  t.false(readFileSync(cluster.at('quorate.yaml'), 'utf8').includes('ann'));
});
