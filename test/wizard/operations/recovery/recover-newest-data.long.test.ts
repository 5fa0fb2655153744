// `quorate recover` never discards the newest data without being told to.

import { cpSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { readMemberPid } from '../../../../wizard/dir/pid-files.ts';
import { stopMember, stopMembers } from '../../../../wizard/members/runtime/local/member-process.ts';
import { rebuildStateSection } from '../../../../wizard/operations/migrations/rebuild-record.ts';
import { memberSchema } from '../../../../wizard/plan/schema.ts';
import { testEngine } from '../../../support/engines.ts';
import { rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { inKit } from '../../../support/shell.ts';

const engine = testEngine();

const storedValue = async ({ at }: TestCluster, key: string): Promise<string> =>
  (await inKit(at('users/root'), 'root', `etcdctl get --command-timeout=30s --print-value-only ${key}`)).stdout.trim();

function loseData({ at }: TestCluster, ...names: readonly string[]): void {
  for (const name of names) rmSync(at(`data/${name}`), { recursive: true });
}

async function killRecovery(cluster: TestCluster, after: string): Promise<void> {
  const killHook = new URL('../../../lifecycle/kill-hook.ts', import.meta.url);
  const { stderr } = await cluster.run(['recover', '--yes', '--verbose'], {
    NODE_OPTIONS: `--import=${killHook}`,
    KILL_AFTER: after,
  });
  if (!stderr.trimEnd().split('\n').at(-1)?.includes(after)) throw new Error(`the recovery was not killed: ${stderr}`);
}

/** What 0.2.0 recorded while it rebuilt the cluster from m1. */
const recordOf = ({ members }: TestCluster, stage: 'start' | 'add') => ({
  survivor: 'm1',
  joining: members.slice(1).map((member) => memberSchema.parse({ ...member, host: '127.0.0.1' })),
  unreachable: [],
  stage,
});

const { test } = requires('etcdctl', ...(engine === 'etcd' ? ['etcd'] : []));

test(`an abandoned recovery is not resumed on a cluster that has accepted writes since: ${engine}`, async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await runOk(`snapshot save ${cluster.at('start.db')}`);
  await runOk('down');
  loseData(cluster, 'm2', 'm3');
  await killRecovery(cluster, 'created a new cluster');
  const { stderr } = await run('status');
  t.regex(stderr, /an interrupted recovery/);
  t.deepEqual(new Set(stderr.match(/(?<=^hint: quorate )\S+/gm)), new Set(['recover']), stderr);
  // The survivor may have missed a revocation, so nothing else starts it.
  for (const line of ['up -d', 'apply --live --yes', 'restart --yes', 'member remove m3 --yes']) {
    t.is((await run(line)).code, 1, line);
    t.is(await readMemberPid(cluster.dir, 'm1'), undefined, line);
  }
  await runOk(`snapshot restore ${cluster.at('start.db')} --yes`);

  for (const others of ['running', 'stopped']) {
    // A restore with 0.2.0 left the record behind.
    await rebuildStateSection.write(onDisk(cluster.dir), recordOf(cluster, 'start'));
    await stopMember(cluster.dir, 'm1');
    await runOk(`kv put /app/a ${others}`);
    if (others === 'stopped') await runOk('down');
    t.notRegex(await runOk('recover --yes'), /unfinished|new cluster/);
    t.is(await storedValue(cluster, '/app/a'), others);
    t.is(await rebuildStateSection.read(onDisk(cluster.dir)), undefined);
  }
});

test(`a new cluster takes the place of an abandoned recovery whose data is gone: ${engine}`, async (t) => {
  const { cluster, runOk } = await prepared(t, { engine, count: 2, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await runOk('down');
  loseData(cluster, 'm2');
  await killRecovery(cluster, 'created a new cluster');
  rmSync(cluster.at('data'), { recursive: true });
  await runOk('up -d --new-cluster');
  await runOk('down');
  t.notRegex(await runOk('up -d'), /interrupted/);
});

requires('etcdctl').test('members that a recovery of 0.2.0 took out of the plan return after a restore', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { count: 2, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await runOk(`snapshot save ${cluster.at('start.db')}`);
  await runOk('member remove m2 --yes');
  await rebuildStateSection.write(onDisk(cluster.dir), recordOf(cluster, 'add'));
  await runOk('down');
  rmSync(cluster.at('data'), { recursive: true });
  await runOk(`snapshot restore ${cluster.at('start.db')}`);
  t.regex((await run('status')).stderr, /has taken m2 out of the plan\nhint: quorate recover/);
  // A later interruption leaves a member in the plan without its files.
  rmSync(cluster.at('members/m1'), { recursive: true });
  await runOk('recover --yes');
  t.regex((await inKit(cluster.at('users/root'), 'root', 'etcdctl member list')).stdout, /started, m2, .*false/);
  t.notRegex(await runOk('status'), /interrupted/);
});

requires('etcdctl').test('of two survivors, the one with the newer log is kept', async (t) => {
  const { cluster, runOk } = await prepared(t, { count: 4, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await stopMember(cluster.dir, 'm1');
  await runOk('kv put /app/a late');
  await runOk('down');
  loseData(cluster, 'm3', 'm4');
  t.regex(await runOk('recover --yes --drop m3 m4'), /created a new cluster from the data of m2/);
  t.is(await storedValue(cluster, '/app/a'), 'late');
});

requires('etcdctl').test(
  'a member that has more writes than the majority is not replaced without a decision',
  async (t) => {
    const { cluster, run, runOk } = await prepared(t, { count: 3, keyType: 'ecdsa-p256' });
    const client = rootClient(t, cluster, cluster.members.slice(2));
    await runOk('up -d');
    await runOk('down');
    cpSync(cluster.at('data'), cluster.at('earlier'), { recursive: true });
    await runOk('up -d');
    for (const value of ['first', 'acknowledged']) await client.put('/app/a', value);
    await runOk('down');
    cpSync(cluster.at('data/m3/store'), cluster.at('ahead'), { recursive: true });
    // The disks are rolled back. The new log grows longer than the lost one, but has fewer writes.
    rmSync(cluster.at('data'), { recursive: true });
    cpSync(cluster.at('earlier'), cluster.at('data'), { recursive: true });
    await runOk('up -d');
    await runOk('kv put /app/a other');
    for (let entry = 0; entry < 10; entry += 1) await runOk('kv del /app/absent');
    await runOk('down');
    cpSync(cluster.at('ahead'), cluster.at('data/m3/store'), { recursive: true });

    const { code, stderr } = await run('recover --yes');
    t.is(code, 1, stderr);
    const [, hinted = ''] =
      /the data of m3 differs, and has more writes.*\nhint: to keep the data of m3 \(revision \d+\) and discard that of m1, m2: quorate (.*?);/.exec(
        stderr,
      ) ?? [];
    t.regex(hinted, /^recover --replace m1 m2 --dir /, stderr);
    await runOk(`${hinted} --yes`);
    t.is(await storedValue(cluster, '/app/a'), 'acknowledged');
  },
);

requires('etcdctl').test('a port in use stops nothing, and an unfinished recovery takes new options', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { count: 3, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await rootClient(t, cluster, cluster.members.slice(0, 1)).put('/app/a', 'kept');
  await stopMembers(cluster.dir, ['m2', 'm3']);
  loseData(cluster, 'm2', 'm3');
  const [taken, clientPort, peerPort] = await freePorts(3);
  const server = createServer().listen(taken, '127.0.0.1');
  t.teardown(() => server.close());
  const [pid, plan] = [cluster.pid('m1'), readFileSync(cluster.at('quorate.yaml'), 'utf8')];
  t.regex((await run(`recover --yes --replace m2=127.0.0.1:${taken},${peerPort}`)).stderr, /^error: .*is in use/m);
  t.deepEqual([cluster.pid('m1'), readFileSync(cluster.at('quorate.yaml'), 'utf8')], [pid, plan]);

  await killRecovery(cluster, 'created a new cluster');
  await runOk('down');
  const line = `recover --yes --replace m2=127.0.0.1:${clientPort},${peerPort} --drop m3`;
  await runOk(line);
  t.regex(await runOk(line), /needs no recovery/);
  t.regex((await run(`recover --replace m1=127.0.0.1:${clientPort}`)).stderr, /is the address of m2/);
  const { stdout } = await inKit(cluster.at('users/root'), 'root', 'etcdctl member list');
  t.deepEqual(stdout.match(/(?<=started, )m\d/g)?.sort(), ['m1', 'm2']);
  t.true(stdout.includes(`:${clientPort}, false`), stdout);
  t.is(await storedValue(cluster, '/app/a'), 'kept');
});
