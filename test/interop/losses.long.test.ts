// What members do after mistakes of their operator.

import { spawn } from 'node:child_process';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { Backend, Kv } from '../../cluster/store/index.ts';
import { buildLaunchCommand } from '../../wizard/members/runtime/local/launch.ts';
import type { Member } from '../../wizard/plan/plan.ts';
import { put } from '../cluster/store/operations.ts';
import { freePorts } from '../support/ports.ts';
import { releasedMain } from '../support/released.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

const { serial } = requires('etcdctl');
const forced = { ETCD_FORCE_NEW_CLUSTER: 'true' };

async function three(t: ExecutionContext, program?: string): Promise<LocalCluster> {
  const cluster = await LocalCluster.start('included', 3, program);
  t.teardown(() => cluster.stop());
  return cluster;
}

const puts = (cluster: LocalCluster, members: readonly string[], key = '/app/k'): Promise<boolean> =>
  cluster
    .as('app', (client) => client.put(key, 'value', { timeoutMs: 500 }), members)
    .then(
      () => true,
      () => false,
    );

const logs = (cluster: LocalCluster, member: string, pattern: RegExp): Promise<unknown> =>
  until(`${member} logs ${pattern}`, async () => pattern.test(cluster.log(member)));

async function leaderOf(cluster: LocalCluster): Promise<string> {
  const { members } = JSON.parse((await cluster.quorate('status', '--json')).stdout);
  return members.find(({ state }: { state: string }) => state === 'leader').name;
}

serial('--force-new-cluster is refused while the others have a leader', async (t) => {
  const cluster = await three(t);
  await cluster.kill(['m3'], 'SIGTERM');
  await until('the others serve', () => puts(cluster, ['m1', 'm2']));
  await cluster.startMember('m3', forced);
  await logs(cluster, 'm3', /^error: --force-new-cluster: the cluster is running, with m[12] as its leader/m);
  t.is((await cluster.quorate('up', '--detach')).code, 0);
  t.true(await puts(cluster, ['m3']));
});

for (const role of ['leader', 'follower'] as const)
  serial(`members that a former ${role} has dropped take no writes when they return, and exit`, async (t) => {
    const cluster = await three(t);
    const leader = await leaderOf(cluster);
    const survivor = role === 'leader' ? leader : (cluster.members.find((name) => name !== leader) as string);
    const others = cluster.members.filter((name) => name !== survivor);
    await cluster.kill(cluster.members);
    await cluster.startMember(survivor, forced);
    await until('it serves alone', () => puts(cluster, [survivor]));
    t.regex(cluster.log(survivor), /removes all other members.*"removed":\["m.","m."\]/);
    for (const name of others) await cluster.startMember(name, {});
    for (const name of others) await logs(cluster, name, /was removed from the cluster/);
    t.false(await puts(cluster, others));
    for (const name of others) await logs(cluster, name, /^error: this member, .* was removed/m);
  });

/** m1 and m2 acknowledge writes; then m2 is set back, and goes on with m3. */
async function loseWrites(cluster: LocalCluster): Promise<void> {
  const [data, copy] = [join(cluster.dir, 'data/m2'), join(cluster.dir, 'copy')];
  await cluster.kill(cluster.members, 'SIGTERM');
  await cp(data, copy, { recursive: true });
  for (const name of ['m1', 'm2']) await cluster.startMember(name, {});
  for (let count = 0; count < 6; count += 1) await until('m1 and m2 serve', () => puts(cluster, ['m1']));
  await cluster.kill(['m1', 'm2']);
  await rm(data, { recursive: true });
  await cp(copy, data, { recursive: true });
  for (const name of ['m2', 'm3']) await cluster.startMember(name, {});
  for (let count = 0; count < 12; count += 1) await until('m2 and m3 serve', () => puts(cluster, ['m2'], '/app/other'));
}

serial('a member with writes that the others have lost says so, or raises CORRUPT', async (t) => {
  const cluster = await three(t);
  await loseWrites(cluster);
  await cluster.startMember('m1', {});
  // It depends on whether the two elections had the same term.
  await logs(cluster, 'm1', /leader's log contradicts an entry that is committed here|data of a member differs/);
  await until('status fails', async () => (await cluster.quorate('status')).code === 1);
  t.log(/contradicts/.test(cluster.log('m1')) ? 'contradiction' : 'CORRUPT');
  t.is((await cluster.quorate('recover', '--replace', 'm1', '--yes')).code, 0);
});

serial('status fails when members have applied the same entries and differ in revision', async (t) => {
  const cluster = await three(t);
  await cluster.kill(cluster.members, 'SIGTERM');
  const backend = await Backend.open({ path: join(cluster.dir, 'data/m3/store/data.mdb') });
  const kv = new Kv((name) => backend.table(name));
  backend.transact(backend.appliedIndex, () => kv.apply(put('/app/only-here', 'value')));
  await backend.commit();
  await backend.close();
  // Without the members' own comparison there is no alarm that status could report instead.
  for (const name of cluster.members) await cluster.startMember(name, { ETCD_CORRUPT_CHECK_TIME: '0' });
  await until('all serve', () => puts(cluster, ['m3']));
  await until('status finds it', async () =>
    /"isDiverged": ?true/.test((await cluster.quorate('status', '--json')).stdout),
  );
  const { code, stdout, stderr } = await cluster.quorate('status');
  t.is(code, 1);
  t.regex(stdout + stderr, /members with the same APPLIED have different revisions/);
  t.is((await cluster.shell('root', 'etcdctl alarm list')).stdout, '');
});

serial('a member that was set back while the others run exits without saying that it is ready', async (t) => {
  const cluster = await three(t);
  const leader = await leaderOf(cluster);
  const follower = cluster.members.find((name) => name !== leader) as string;
  const [data, copy] = [join(cluster.dir, 'data', follower), join(cluster.dir, 'copy')];
  await cluster.kill([follower], 'SIGTERM');
  await cp(data, copy, { recursive: true });
  await cluster.startMember(follower, {});
  for (let count = 0; count < 6; count += 1) await until('it serves', () => puts(cluster, [follower]));
  await cluster.kill([follower], 'SIGTERM');
  await rm(data, { recursive: true });
  await cp(copy, data, { recursive: true });
  await cluster.startMember(follower, {});
  await logs(cluster, follower, /^error: .*lost data/m);
  const log = cluster.log(follower);
  t.regex(log, /stopping after an error/);
  t.notRegex(log.slice(log.indexOf('stopping after an error')), /ready to serve|published local member/);
});

serial('a second process with the data of a member is reported', async (t) => {
  const cluster = await three(t);
  const clone = join(cluster.dir, 'clone');
  await cluster.kill(['m3'], 'SIGTERM');
  await cp(join(cluster.dir, 'data/m3'), clone, { recursive: true });
  const [client, peer] = (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`);
  const { file, args, environment } = await buildLaunchCommand(
    cluster.plan,
    cluster.plan.members[2] as Member,
    cluster.dir,
  );
  const settings = { ETCD_DATA_DIR: clone, ETCD_LISTEN_CLIENT_URLS: client, ETCD_LISTEN_PEER_URLS: peer };
  const child = spawn(file, args, { env: { ...environment, ...settings }, stdio: 'ignore' });
  t.teardown(() => child.kill('SIGKILL'));
  await cluster.startMember('m3', {});
  await logs(cluster, 'm1', /a member is connected twice.*"name":"m3"/);
  t.true(await puts(cluster, ['m3']));
});

serial('a killed leader is replaced without waiting for the election timeout', async (t) => {
  const cluster = await three(t);
  // Longer than this test waits.
  const patient = { ETCD_ELECTION_TIMEOUT: '50000' };
  for (const name of cluster.members) {
    await cluster.kill([name], 'SIGTERM');
    await cluster.startMember(name, patient);
    await until(`${name} serves`, () => puts(cluster, [name]));
  }
  for (let round = 0; round < 3; round += 1) {
    const leader = await leaderOf(cluster);
    await cluster.kill([leader]);
    const others = cluster.members.filter((name) => name !== leader);
    await t.notThrowsAsync(until('a put succeeds', () => puts(cluster, others)));
    await cluster.startMember(leader, patient);
    await until(`${leader} serves`, () => puts(cluster, [leader]));
  }
});

serial('a killed leader is replaced in every mix with the previous release', async (t) => {
  const cluster = await three(t, await releasedMain());
  for (let round = 0; round < 4; round += 1) {
    const leader = await leaderOf(cluster);
    await cluster.kill([leader]);
    const others = cluster.members.filter((name) => name !== leader);
    await t.notThrowsAsync(until('a put succeeds', () => puts(cluster, others)));
    await cluster.startMember(leader, {});
    await until(`${leader} serves`, () => puts(cluster, [leader]));
  }
  t.is((await cluster.shell('root', 'etcdctl alarm list')).stdout, '');
});
