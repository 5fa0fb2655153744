import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { revision } from '../../cluster/numbers.ts';
import { changeIdKey } from '../../cluster/store/keys/records.ts';
import { readMemberPid } from '../../wizard/dir/pid-files.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

// The data file of a running member is damaged. Whatever finds that, this member stops, and no other.

const key = '/app/marked';
const marker = 'a value to damage';
/** On pages of its own, which later writes do not copy. */
const value = marker.padEnd(10_000, '.');
const shortLog = { ETCD_SNAPSHOT_COUNT: '10', ETCD_SNAPSHOT_CATCHUP_ENTRIES: '5' };

interface Scene {
  readonly cluster: LocalCluster;
  readonly leader: string;
  readonly follower: string;
}

const dataFile = ({ dir }: LocalCluster, member: string): string => join(dir, 'data', member, 'store', 'data.mdb');

async function start(t: ExecutionContext, settings: Readonly<Record<string, string>>): Promise<Scene> {
  const cluster = await LocalCluster.start('included', 3);
  t.teardown(() => cluster.stop());
  await cluster.as('app', (client) => client.put(key, value));
  for (const member of cluster.members) await untilServed(cluster, member);
  await cluster.kill(cluster.members, 'SIGTERM');
  // Only the path under test may find the damage.
  for (const member of cluster.members)
    await cluster.startMember(member, { ETCD_CORRUPT_CHECK_TIME: '0s', ...settings });
  for (const member of cluster.members) await untilServed(cluster, member);
  const leader = await cluster.leader();
  return { cluster, leader, follower: cluster.members.find((name) => name !== leader) as string };
}

async function untilServed(cluster: LocalCluster, member: string): Promise<void> {
  await until(`${member} serves the right value`, async () => {
    const found = await cluster.as('app', (client) => client.get(key), [member]).catch(() => undefined);
    return Buffer.from(found?.value ?? []).toString() === value;
  });
}

/** Changes the last of these bytes, wherever the file has them. */
function damage(cluster: LocalCluster, member: string, bytes = Buffer.from(marker)): void {
  const path = dataFile(cluster, member);
  const content = readFileSync(path);
  assert(content.includes(bytes), 'the data file has these bytes');
  const file = openSync(path, 'r+');
  for (let at = content.indexOf(bytes); at >= 0; at = content.indexOf(bytes, at + 1))
    writeSync(file, 'X', at + bytes.length - 1);
  closeSync(file);
}

/** Stops the follower, and writes until it needs a snapshot. */
async function leaveBehind({ cluster, leader, follower }: Scene, valueBytes: number): Promise<void> {
  await cluster.kill([follower], 'SIGTERM');
  for (let n = 0; n < 40; n++)
    await cluster.as('app', (client) => client.put(`/app/${n}`, Buffer.alloc(valueBytes)), [leader]);
}

async function checkOnlyOneStops(t: ExecutionContext, cluster: LocalCluster, damaged: string): Promise<void> {
  await until(`${damaged} has stopped`, async () => (await readMemberPid(cluster.dir, damaged)) === undefined);
  for (const member of cluster.members.filter((name) => name !== damaged)) {
    await untilServed(cluster, member);
    await cluster.as('app', (client) => client.put('/app/after', member), [member]);
  }
  const { stdout, stderr } = await cluster.quorate('status');
  t.regex(stdout + stderr, new RegExp(`${damaged}/store/data.mdb is damaged`));
  t.regex(stdout + stderr, new RegExp(`member replace ${damaged}`));
}

for (const [source, valueBytes] of [
  ['a copy', 10],
  ['the data file', 1_000_000],
] as const)
  test.serial(`a damaged leader stops when it sends a snapshot from ${source}`, async (t) => {
    const scene = await start(t, shortLog);
    const { cluster, leader, follower } = scene;
    await leaveBehind(scene, valueBytes);
    damage(cluster, leader);
    await cluster.startMember(follower, shortLog);
    await checkOnlyOneStops(t, cluster, leader);
    t.regex(cluster.log(leader), /failed to send a snapshot/);
  });

for (const role of ['leader', 'follower'] as const)
  test.serial(`a comparison stops a damaged ${role}, and raises no alarm that blocks the others`, async (t) => {
    const { cluster, [role]: damaged } = await start(t, { ETCD_CORRUPT_CHECK_TIME: '1s' });
    damage(cluster, damaged);
    await checkOnlyOneStops(t, cluster, damaged);
  });

test.serial('a defragmentation stops a damaged member', async (t) => {
  const { cluster, follower } = await start(t, {});
  damage(cluster, follower);
  await t.throwsAsync(cluster.as('root', (client) => client.defragment(client.endpoints[0] as string), [follower]));
  await checkOnlyOneStops(t, cluster, follower);
});

test.serial('a read that misses a row stops the member', async (t) => {
  const { cluster, follower } = await start(t, {});
  // In LMDB's page, the key of the value's row follows its length.
  const rowKey = changeIdKey({ main: revision(2), sub: 0 });
  damage(cluster, follower, Buffer.concat([Buffer.of(rowKey.length, 0), rowKey]));
  await t.throwsAsync(cluster.as('app', (client) => client.get(key), [follower]));
  await checkOnlyOneStops(t, cluster, follower);
});
