import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { createCaCsr } from '../../../wizard/certificates/ca.ts';
import { takeLock, withLock } from '../../../wizard/dir/lock.ts';
import { processIdentity } from '../../../wizard/dir/process-identity.ts';
import { deploy, removeFromHosts } from '../../../wizard/operations/deploy/deploy.ts';
import { addMember } from '../../../wizard/operations/members/add.ts';
import { runCaRotation } from '../../../wizard/operations/rotation/rotate.ts';
import type { Plan } from '../../../wizard/plan/plan.ts';
import { defaultPlan } from '../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { testWorkspace } from '../../support/workspace.ts';

test('users that are added at the same time are all there, and none of their kits is set aside', async (t) => {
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
    withLock(dir, {}, async () => {
      order.push(`${name} begins`);
      await (await takeLock(dir)).release();
      await withLock(dir, {}, () => delay(50));
      order.push(`${name} ends`);
    });
  await Promise.all([work('one'), work('one')]);
  t.deepEqual(order, ['one begins', 'one ends', 'one begins', 'one ends']);
});

test('the time limit begins again whenever the lock changes hands', async (t) => {
  const dir = temporaryFolder(t);
  const path = join(dir, 'run/apply.lock');
  const first = await takeLock(dir);
  const waiting = takeLock(dir, { timeoutMs: 2_000 });
  for (let turn = 0; turn < 6; turn += 1) {
    writeFileSync(path, JSON.stringify({ ...processIdentity(process.pid), command: `command ${turn}` }));
    await delay(500);
  }
  await first.release();
  await t.notThrowsAsync(waiting);
});

test("a command that times out on DIR's lock names the process and command that hold it", async (t) => {
  const cluster = await appliedCluster(t);
  const holder = { ...processIdentity(process.pid), command: 'member add' };
  writeFileSync(join(cluster.dir, 'run/apply.lock'), JSON.stringify(holder));
  const { code, stderr } = await cluster.run(['user', 'add', 'ann', '--role', 'writer']);
  t.is(code, 1);
  const what = `${cluster.dir} is in use by process ${process.pid} on ${hostname()} (quorate member add)`;
  t.true(stderr.startsWith(`error: ${what}\nhint: wait until it has finished; `), stderr);
  t.false(readFileSync(cluster.at('quorate.yaml'), 'utf8').includes('ann'));
});

test('an operation that a program calls waits for DIR as a command does', async (t) => {
  const dir = temporaryFolder(t);
  const lock = await takeLock(dir);
  t.teardown(() => lock.release());
  const nothing = async (): Promise<void> => {};
  const agree = async (): Promise<boolean> => true;
  const plan: Plan = { ...defaultPlan, cluster: { ...defaultPlan.cluster, run: 'systemd' } };
  const workspace = testWorkspace(dir, plan, { signal: AbortSignal.timeout(300) });
  const operations: readonly Promise<unknown>[] = [
    addMember(workspace, { name: 'm4', host: '127.0.0.1', clientPort: 4379, peerPort: 4380 }, {}),
    runCaRotation(workspace, {
      newKeys: false,
      confirmWarnings: async () => {},
      confirmFinish: nothing,
      syncPortal: nothing,
      finish: false,
    }),
    createCaCsr(workspace, plan),
    deploy(workspace, { members: [] }),
    removeFromHosts(workspace, [], { agree: nothing, agreeToLoseData: agree }),
  ];
  await Promise.all(operations.map((operation) => t.throwsAsync(operation, { name: 'AbortError' })));
});
