import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { systemClock } from '../../../../cluster/clock.ts';
import { Compactor } from '../../../../cluster/member/compactor.ts';
import { formatHexId, memberId, noMember } from '../../../../cluster/numbers.ts';
import { kvMethods, maintenanceMethods } from '../../../../cluster/wire/services.ts';
import { until } from '../../../support/wait.ts';
import { addPasswordless, addRole, enable, grant } from '../../auth/operations.ts';
import { startMember, type TestMember } from '../member.ts';
import { ask, framed, openSession, statusText } from '../raw-calls.ts';
import { answered, callsTo } from '../situations.ts';

// conformance: Maintenance.Downgrade{*} Maintenance.MoveLeader{*} Maintenance.Alarm{*}

const self = memberId(0xfedcba9876543210n);
const no: number = 0;

async function fixture(t: ExecutionContext) {
  const member = await startMember(t);
  const calls = callsTo(member.endpoint);
  t.teardown(() => calls.close());
  const put = (bytes: number) =>
    answered(calls, () => calls.anywhere(kvMethods.put, { key: Buffer.from('k'), value: Buffer.alloc(bytes) }, 'once'));
  const alarm = (action: number, type = no, id = 0n) =>
    calls.anywhere(maintenanceMethods.alarm, { action, alarm: type, memberID: idOf(id) }, 'once');
  const downgrade = (action: number, version = '') =>
    answered(calls, () => calls.anywhere(maintenanceMethods.downgrade, { action, version }, 'once'));
  const moveLeader = (id: bigint) =>
    answered(calls, () => calls.anywhere(maintenanceMethods.moveLeader, { targetID: idOf(id) }, 'once'));
  const status = () => calls.anywhere(maintenanceMethods.status, {}, 'once');
  return { member, calls, put, alarm, downgrade, moveLeader, status };
}

const idOf = (id: bigint) => BigInt.asUintN(64, id).toString() as never;

function fill({ state }: TestMember, size: number, quota: number): void {
  state.storage = { size: () => size, sizeInUse: () => size, defragment: async () => {}, quota, openReads: () => 0 };
}

const full = '8 etcdserver: mvcc: database space exceeded';

test('a put above the quota raises NOSPACE, and further growth is refused until it is disarmed', async (t) => {
  const { member, put, alarm, status, calls } = await fixture(t);
  fill(member, 10_000, 20_000);
  t.is(await put(9000), 'OK');
  t.is(await put(9800), full);
  t.is(await put(1), full, 'the alarm holds for what there would be room for');
  const { alarms } = await alarm(0);
  t.deepEqual(
    alarms.map(({ memberID, alarm: type }) => [String(memberID), type]),
    [[self.toString(), 1]],
  );
  t.deepEqual((await status()).errors, [`memberID:${self} alarm:NOSPACE `]);
  t.is(await answered(calls, () => calls.anywhere(kvMethods.deleteRange, { key: Buffer.from('k') }, 'once')), 'OK');
  t.is((await alarm(2, 1, self)).alarms.length, 1);
  t.is((await alarm(0)).alarms.length, 0);
  t.is(await put(1), 'OK');
});

test('a put without permission raises no alarm', async (t) => {
  const { member, put } = await fixture(t);
  for (const action of [addPasswordless('root'), addRole('root'), grant('root', 'root'), enable])
    await member.log.propose(action, undefined);
  fill(member, 20_000, 20_000);
  t.is(await put(1), '3 etcdserver: user name is empty');
  t.deepEqual(member.state.alarms.list(), []);
});

test('an unknown alarm changes nothing, and one that is not raised can be disarmed', async (t) => {
  const { alarm } = await fixture(t);
  t.deepEqual((await alarm(1, 0)).alarms, []);
  t.deepEqual((await alarm(2, 1, self)).alarms, []);
  t.is((await alarm(1, 2, 5n)).alarms.length, 1);
  t.deepEqual((await alarm(0, 1)).alarms, []);
  t.is((await alarm(0, 2)).alarms.length, 1);
});

test('with CORRUPT raised all reads are refused, also serializable ones', async (t) => {
  const { calls, put, alarm } = await fixture(t);
  await put(1);
  await alarm(1, 2, self);
  const corrupt = '15 etcdserver: corrupt cluster';
  const key = Buffer.from('k');
  const read = (serializable: boolean) =>
    answered(calls, () => calls.anywhere(kvMethods.range, { key, serializable }, 'once'));
  t.deepEqual([await read(false), await read(true), await put(1)], [corrupt, corrupt, corrupt]);
  const readingTxn = { success: [{ requestRange: { key } }] };
  t.is(await answered(calls, () => calls.anywhere(kvMethods.txn, readingTxn, 'once')), corrupt);
});

test('the status has the quota, the downgrade and errors', async (t) => {
  const { member, status, downgrade, alarm } = await fixture(t);
  fill(member, 8192, 4_000_000);
  await downgrade(1, '3.5.0');
  await alarm(1, 2, 1n);
  member.log.leader = noMember;
  const { dbSize, dbSizeQuota, downgradeInfo, storageVersion, errors, isLearner } = await status();
  t.deepEqual([Number(dbSize), Number(dbSizeQuota), storageVersion, isLearner], [8192, 4_000_000, '3.6.0', false]);
  t.deepEqual({ ...downgradeInfo }, { enabled: true, targetVersion: '3.5.0' });
  t.deepEqual(errors, ['etcdserver: no leader', 'memberID:1 alarm:CORRUPT ']);
});

test('a downgrade can only go to the previous minor version, one at a time', async (t) => {
  const { downgrade } = await fixture(t);
  const [validate, enableIt, cancel] = [0, 1, 2];
  for (const good of ['3.5', '3.5.0', '3.5.21', 'v3.5.0']) t.is(await downgrade(validate, good), 'OK', good);
  for (const bad of ['', '3', 'x', '3.5.0.0', '3.x']) {
    t.is(await downgrade(validate, bad), '3 etcdserver: wrong downgrade target version format', bad);
  }
  for (const other of ['3.4', '3.6.0', '4.5', '2.5']) {
    t.is(await downgrade(validate, other), '3 etcdserver: invalid downgrade target version', other);
  }
  t.is(await downgrade(enableIt, '3.5.0'), 'OK');
  t.is(await downgrade(enableIt, '3.5.0'), '9 etcdserver: cluster has a downgrade job in progress');
  t.is(await downgrade(validate, '3.5.0'), '9 etcdserver: cluster has a downgrade job in progress');
  t.is(await downgrade(cancel), 'OK');
  t.is(await downgrade(enableIt, '3.5.0'), 'OK');
});

test('only the leader transfers leadership, and only to voting members', async (t) => {
  const { member, moveLeader } = await fixture(t);
  const bad = '9 etcdserver: bad leader transferee';
  t.is(await moveLeader(5n), bad);
  member.state.members.apply({ kind: 'member-attributes', id: self, name: 'm1', clientUrls: [] });
  t.is(await moveLeader(self), 'OK', formatHexId(self));
  member.log.leader = memberId(5n);
  t.is(await moveLeader(self), '9 etcdserver: not leader');
});

test('a defragmentation still follows when its caller times out during a compaction', async (t) => {
  const member = await startMember(t);
  const state = {
    keys: { compactionPending: true },
    pendingBytes: 0,
    compactStep(): void {},
  };
  const compactor = new Compactor({ clock: systemClock, state, onFailure() {} }, { changes: 1, pauseMs: 10 });
  t.teardown(() => compactor.stop());
  compactor.wake();
  let defragmentations = 0;
  member.state.compactionDone = (signal) => compactor.done(signal);
  member.state.storage = { ...member.state.storage, defragment: async () => void defragmentations++ };
  const call = { path: maintenanceMethods.defragment.path, chunks: [framed(Buffer.of())] };
  const answer = await ask(openSession(t, member), { ...call, headers: { 'grpc-timeout': '500m' } });
  t.is(statusText(answer), '4 Deadline exceeded');
  await delay(50);
  t.is(defragmentations, 0);
  state.keys.compactionPending = false;
  await until('the member has defragmented', () => defragmentations === 1);
});
