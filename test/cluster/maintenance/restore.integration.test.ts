import { appendFile, chown, copyFile, mkdir, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { connect, type EtcdClient } from '../../../cluster/client/client.ts';
import { readMemberConfig } from '../../../cluster/config/index.ts';
import type { ClusterError } from '../../../cluster/errors.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { SnapshotReader } from '../../../cluster/maintenance/index.ts';
import { Member } from '../../../cluster/member/member.ts';
import { restoreSnapshot, type SnapshotRestoreOptions } from '../../../cluster/member/restore/restore.ts';
import { revision } from '../../../cluster/numbers.ts';
import { everything } from '../../../cluster/operations/kv.ts';
import { snapshotStatus } from '../../../cluster/snapshots.ts';
import { etcdMinorVersion, startEtcd } from '../../support/etcd.ts';
import { etcdctlFor, etcdutl } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { requires } from '../../support/required-tools.ts';
import { startMember } from '../api/member.ts';
import { access, answersOf, history, saved, signedIn } from './history.ts';

// What a snapshot holds, of ours or of a real etcd, is what a cluster of ours begins with.

const etcd = requires('etcd', 'etcdctl');

function clientOf(t: ExecutionContext, endpoint: string): EtcdClient {
  const client = connect({ endpoints: [endpoint] });
  t.teardown(() => client.close());
  return client;
}

interface ChangeId {
  readonly order: SnapshotRestoreOptions;
  readonly dataDir: string;
  readonly flags: readonly string[];
  readonly endpoint: string;
}

/** Where one member is to be restored to, and the flags that it is started with then. */
async function placeFor(
  t: ExecutionContext,
  file: string,
  rest: Partial<SnapshotRestoreOptions> = {},
): Promise<ChangeId> {
  const dataDir = join(temporaryFolder(t), 'data');
  const [peerPort, port] = [await freePort(), await freePort()];
  const [peer, endpoint] = [`http://127.0.0.1:${peerPort}`, `http://127.0.0.1:${port}`];
  const members = [{ name: 'm1', peerUrls: [peer] }];
  const targets = [{ name: 'm1', dataDir }];
  const flags = [
    '--name=m1',
    `--data-dir=${dataDir}`,
    '--initial-cluster-token=t',
    `--listen-client-urls=${endpoint}`,
    `--advertise-client-urls=${endpoint}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=m1=${peer}`,
  ];
  return {
    order: { file, members, token: 't', targets, skipHashCheck: false, bump: 0, ...rest },
    dataDir,
    flags,
    endpoint,
  };
}

async function started(t: ExecutionContext, { flags, endpoint }: ChangeId): Promise<EtcdClient> {
  const { config } = readMemberConfig(flags, {});
  const options = { config, logger: silentLogger, version: '0.0.0-test' };
  const member = await Member.start(options, new AbortController().signal);
  t.teardown(() => member.close());
  return clientOf(t, endpoint);
}

const play = async (client: EtcdClient): Promise<void> => {
  for (const step of [...history, ...access]) await step(client);
};

etcd.test(
  'our store serves a snapshot and a data folder of a real etcd: all revisions, leases, users and roles',
  async (t) => {
    const real = await startEtcd(t);
    const theirs = clientOf(t, real.endpoint);
    await play(theirs);
    const expected = await answersOf(theirs);
    const file = join(temporaryFolder(t), 'etcd.db');
    await etcdctlFor({ endpoints: [real.endpoint] })('snapshot', 'save', file);
    await real.stop();
    const onDisk = join(real.dataFolder, 'member/snap/db');

    for (const [path, skipHashCheck] of [
      [file, false],
      [onDisk, true],
    ] as const) {
      const changeId = await placeFor(t, path, { skipHashCheck });
      const restored = await restoreSnapshot(changeId.order);
      t.like(restored, { revision: expected.latest, leases: 1, users: 3, roles: 2, authEnabled: false });
      const ours = await started(t, changeId);
      t.deepEqual(await answersOf(ours), expected);
      await ours.auth.enable();
      await t.throwsAsync(signedIn(ours, 'ann', 'wrong'), { message: /authentication failed/ });
      await signedIn(ours, 'ann', 'geheim');
      const root = await signedIn(ours, 'root', 'rootpw');
      t.deepEqual(await answersOf(ours, root), expected);
    }
  },
);

etcd.test('nothing is lost from our store to etcd and back, including enabled auth', async (t) => {
  const first = await startMember(t);
  const ours = first.client();
  await play(ours);
  const before = await answersOf(ours);
  await ours.auth.enable();
  const root = await signedIn(ours, 'root', 'rootpw');
  const out = await saved(t, ours, first.endpoint, root.token);
  const real = await startEtcd(t, undefined, out);
  const theirs = clientOf(t, real.endpoint);
  await t.throwsAsync(theirs.get('k0'), { message: /user name is empty/ });
  const theirRoot = await signedIn(theirs, 'root', 'rootpw');
  t.deepEqual(await answersOf(theirs, theirRoot), before);
  const back = await saved(t, theirs, real.endpoint, theirRoot.token);
  const changeId = await placeFor(t, back);
  t.like(await restoreSnapshot(changeId.order), { authEnabled: true, users: 3 });
  const again = await started(t, changeId);
  await t.throwsAsync(again.get('k0'), { message: /user name is empty/ });
  t.deepEqual(await answersOf(again, await signedIn(again, 'root', 'rootpw')), before);
});

etcd.test('the status of a snapshot file is the same as in etcdctl', async (t) => {
  const real = await startEtcd(t);
  const theirs = clientOf(t, real.endpoint);
  await play(theirs);
  const member = await startMember(t);
  await play(member.client());
  for (const [client, endpoint] of [
    [theirs, real.endpoint],
    [member.client(), member.endpoint],
  ] as const) {
    const file = await saved(t, client, endpoint);
    const stdout = await etcdutl('snapshot', 'status', file, '-w', 'json');
    const { hash, revision: latest, totalKey, totalSize } = JSON.parse(stdout) as Record<string, number>;
    const status = await snapshotStatus(file);
    t.like(status, { hash, revision: latest, size: totalSize, hasDigest: true });
    t.is(totalKey, etcdMinorVersion() < 6 ? status.rows : status.keys);
    t.is(status.keys, (await client.range({ ...everything, countOnly: true })).count);
  }
});

/** A snapshot of ours with all of the history. */
async function snapshotOf(t: ExecutionContext): Promise<string> {
  const member = await startMember(t);
  const client = member.client();
  await play(client);
  return saved(t, client, member.endpoint);
}

test('a bumped revision is one that no client has seen, and everything before it is compacted', async (t) => {
  const file = await snapshotOf(t);
  const { revision: latest } = await snapshotStatus(file);
  const changeId = await placeFor(t, file, { bump: 1_000_000 });
  t.like(await restoreSnapshot(changeId.order), { revision: latest + 1_000_000 });
  const client = await started(t, changeId);
  const { kvs, header } = await client.range(everything);
  t.is(Number(header.revision), latest + 1_000_000);
  t.true(kvs.length > 0 && kvs.every(({ modRevision }) => modRevision <= latest));
  await t.throwsAsync(client.range({ ...everything, revision: revision(latest) }), { message: /compacted/ });
  t.is(Number((await client.put('next', '1')).header.revision), latest + 1_000_001);
});

etcd.test('a store with a bumped revision has the same hash as with etcdutl', async (t) => {
  const changeId = await placeFor(t, await snapshotOf(t), { bump: 1000 });
  const { revision: raised } = await restoreSnapshot(changeId.order);
  const ours = await started(t, changeId);
  await ours.put('next', '1');
  const file = await saved(t, ours, changeId.endpoint);
  const snapshot = SnapshotReader.open(file);
  t.teardown(() => snapshot.close());
  const nameless = [...snapshot.changes()].flat().filter(({ key }) => key.length === 0);
  t.deepEqual(
    nameless.map(({ changeId: { main, sub }, tombstone }) => [main, sub, tombstone]),
    [[raised, 0, false]],
  );
  const hashOf = async (client: EtcdClient, endpoint: string) => {
    const { hash, compactRevision } = await client.hashKeys(endpoint);
    return { hash, compactRevision };
  };
  const real = await startEtcd(t, undefined, file);
  const theirs = clientOf(t, real.endpoint);
  const expected = await hashOf(theirs, real.endpoint);
  t.deepEqual(await hashOf(ours, changeId.endpoint), expected);
  const again = await placeFor(t, await saved(t, theirs, real.endpoint));
  await restoreSnapshot(again.order);
  t.deepEqual(await hashOf(await started(t, again), again.endpoint), expected);
  t.is((await snapshotStatus(file)).keys, Number((await ours.range({ ...everything, countOnly: true })).count));
});

test('members that are restored separately from one snapshot form one cluster, different from the original', async (t) => {
  const file = await snapshotOf(t);
  const changeId = await placeFor(t, file);
  const peers = ['m1', 'm2', 'm3'].map((name, n) => ({ name, peerUrls: [`http://127.0.0.1:${2380 + n}`] }));
  const restoreAs = async (name: string, bump = 0) => {
    const targets = [{ name, dataDir: join(temporaryFolder(t), 'data') }];
    return restoreSnapshot({ ...changeId.order, members: peers, targets, bump });
  };
  const [one, two, raised] = [await restoreAs('m1'), await restoreAs('m2'), await restoreAs('m2', 5)];
  t.is(one.clusterId, two.clusterId);
  t.deepEqual(one.members, two.members);
  t.not(raised.clusterId, one.clusterId);
  t.is(new Set(one.members.map(({ id }) => id)).size, 3);
});

const refuses = async (t: ExecutionContext, changeId: ChangeId, code: string, says: RegExp): Promise<void> => {
  const before = await readdir(join(changeId.dataDir, '..'));
  const error = await t.throwsAsync<ClusterError>(restoreSnapshot(changeId.order));
  t.like(error, { code });
  t.regex(error.message, says);
  t.truthy(error.hint);
  t.deepEqual(await readdir(join(changeId.dataDir, '..')), before, 'nothing is left');
};

test('existing data is not changed', async (t) => {
  const changeId = await placeFor(t, await snapshotOf(t));
  await mkdir(changeId.dataDir);
  await writeFile(join(changeId.dataDir, 'precious'), 'x');
  await refuses(t, changeId, 'data-dir-refused', /it is not empty/);
  t.is(await readFile(join(changeId.dataDir, 'precious'), 'utf8'), 'x');
});

test('an empty folder is accepted, as created by systemd, and keeps its owner', async (t) => {
  const changeId = await placeFor(t, await snapshotOf(t));
  await mkdir(changeId.dataDir, { mode: 0o700 });
  // Only root can give files away.
  const user = process.getuid?.() ?? 0;
  const owner = user === 0 ? 65534 : user;
  if (owner === 65534) await chown(changeId.dataDir, owner, owner);
  await restoreSnapshot(changeId.order);
  t.is((await stat(changeId.dataDir)).mode & 0o777, 0o700);
  for (const name of ['', ...(await readdir(changeId.dataDir, { recursive: true }))])
    t.is((await stat(join(changeId.dataDir, name))).uid, owner, name);
  t.true((await (await started(t, changeId)).range(everything)).count > 0);
});

const damages: Readonly<Record<string, readonly [(path: string) => Promise<unknown>, string, RegExp]>> = {
  'cut off': [(path) => truncate(path, 8192), 'snapshot-damaged', /it has \d+ bytes instead of \d+/],
  'without its last bytes': [
    async (path) => truncate(path, (await stat(path)).size - 7),
    'snapshot-refused',
    /it is an incomplete snapshot/,
  ],
  'with a byte more': [(path) => appendFile(path, 'x'), 'snapshot-refused', /has no SHA-256 at its end/],
  'with one bit changed': [
    async (path) => {
      const bytes = await readFile(path);
      bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 4;
      await writeFile(path, bytes);
    },
    'snapshot-damaged',
    /its SHA-256 is [0-9a-f]{64}, but should be [0-9a-f]{64}/,
  ],
  empty: [(path) => truncate(path, 0), 'snapshot-damaged', /it is empty/],
  'of another kind': [(path) => writeFile(path, 'version: 1\n'), 'snapshot-damaged', /is it an etcd snapshot\?/],
  'another database': [(path) => copyFile(process.execPath, path), 'snapshot-damaged', /it has no valid meta page/],
};

for (const [what, [damage, code, says]] of Object.entries(damages)) {
  test(`nothing is created from a snapshot that is ${what}`, async (t) => {
    const file = await snapshotOf(t);
    await damage(file);
    await refuses(t, await placeFor(t, file), code, says);
  });
}

test('a cancelled restore leaves no files', async (t) => {
  const changeId = await placeFor(t, await snapshotOf(t));
  const controller = new AbortController();
  const progress = (): void => controller.abort();
  const error = await t.throwsAsync<ClusterError>(
    restoreSnapshot(changeId.order, { signal: controller.signal, progress }),
  );
  t.is(error.code, 'cancelled');
  t.deepEqual(await readdir(join(changeId.dataDir, '..')), []);
});
