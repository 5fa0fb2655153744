import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { ClusterError } from '../../../cluster/errors.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { CorruptionChecker, HashKvResponder, Maintenance } from '../../../cluster/maintenance/index.ts';
import { index, type MemberId, memberId, noMember, revision, term } from '../../../cluster/numbers.ts';
import type { Put } from '../../../cluster/operations/kv.ts';
import { Backend, Kv } from '../../../cluster/store/index.ts';
import { freshFolder } from '../store/folder.ts';
import { put } from '../store/operations.ts';

// Three members with stores of their own, of which one finds out about the others.

interface TestMember {
  readonly id: MemberId;
  readonly backend: Backend;
  readonly kv: Kv;
  readonly maintenance: Maintenance;
  readonly answers: HashKvResponder;
  apply(change: (kv: Kv) => unknown): void;
}

async function memberOf(t: ExecutionContext, number: number): Promise<TestMember> {
  const folder = await freshFolder(t);
  const backend = await Backend.open({ path: join(folder, 'state.mdb'), inline: true });
  t.teardown(() => backend.close());
  const maintenance = new Maintenance({ view: () => backend.view(), term: () => term(1), folder });
  const apply = (change: (kv: Kv) => unknown): void =>
    backend.transact(index(backend.appliedIndex + 1), () => void change(kv));
  const kv = new Kv(backend.table);
  const answers = new HashKvResponder((at) => maintenance.hashKeys(at));
  return { id: memberId(BigInt(number)), backend, kv, maintenance, answers, apply };
}

const values: readonly Put[] = Array.from({ length: 30 }, (_, n) => put(`k${n % 7}`, `v${n}`));

async function three(t: ExecutionContext): Promise<readonly [TestMember, TestMember, TestMember]> {
  const members = [await memberOf(t, 1), await memberOf(t, 2), await memberOf(t, 3)] as const;
  for (const { apply } of members) for (const value of values) apply((kv) => kv.apply(value));
  return members;
}

/** One bit of one value on the disk. */
const damage = ({ backend }: TestMember): void => {
  const table = backend.table('revisions');
  const [key, row] = [...table.range()][11] ?? [];
  if (key === undefined || row === undefined) throw new Error('no such row');
  const changed = Buffer.from(row);
  changed[changed.length - 1] = (changed[changed.length - 1] ?? 0) ^ 1;
  backend.transact(backend.appliedIndex, () => table.put(key, changed));
};

interface Found {
  readonly check: CorruptionChecker;
  readonly alarms: readonly bigint[];
}

/** What `self` comes to; `silent` do not answer. */
function checkOf(self: TestMember, all: readonly TestMember[], silent: readonly TestMember[] = []): Found {
  const alarms: bigint[] = [];
  const check = new CorruptionChecker({
    self: self.id,
    peers: () => all.filter((member) => member !== self).map(({ id }) => id),
    hashKeys: (at) => self.maintenance.hashKeys(at),
    verify: async (id) => all.find((member) => member.id === id)?.maintenance.verifyNow(),
    ask: async (to, request) => {
      const peer = all.find(({ id }) => id === to);
      if (peer === undefined || silent.includes(peer)) throw new Error('not reached');
      return peer.answers.answer(request);
    },
    linearize: async () => {},
    raise: (member) => alarms.push(member),
    logger: silentLogger,
  });
  return { check, alarms };
}

const found = async ({ check, alarms }: Found): Promise<readonly bigint[]> => {
  await check.now();
  return alarms;
};

test('members with the same data raise no alarm, also with different compactions', async (t) => {
  const all = await three(t);
  for (const { apply } of all) apply((kv) => kv.compact(revision(20)));
  all[0].apply((kv) => kv.compactStep(1000));
  all[1].apply((kv) => kv.compactStep(3));
  t.deepEqual(await found(checkOf(all[0], all)), []);
  await t.notThrowsAsync(checkOf(all[2], all).check.atStart());
});

test('a member whose data differs from the majority is reported, leader or follower', async (t) => {
  const all = await three(t);
  damage(all[1]);
  t.deepEqual(await found(checkOf(all[0], all)), [2n]);
  t.deepEqual(await found(checkOf(all[1], all)), [2n]);
});

test('if there is no majority with the same data, the alarm is raised without a member', async (t) => {
  const all = await three(t);
  damage(all[1]);
  t.deepEqual(await found(checkOf(all[0], all, [all[2]])), [noMember]);
});

test('a member that is behind, compacted differently or unreachable is not suspected', async (t) => {
  const all = await three(t);
  all[0].apply((kv) => kv.apply(put('more', '1')));
  t.deepEqual(await found(checkOf(all[0], all)), [], 'behind');
  for (const { apply } of all.slice(1)) apply((kv) => kv.apply(put('more', '1')));
  all[0].apply((kv) => kv.compact(revision(9)));
  t.deepEqual(await found(checkOf(all[0], all)), [], 'not compacted yet');
  t.deepEqual(await found(checkOf(all[0], all, all.slice(1))), [], 'not reached');
});

test('a member with more revisions is compared at one that all have', async (t) => {
  const all = await three(t);
  for (const value of ['1', '2', '3']) all[0].apply((kv) => kv.apply(put('acknowledged', value)));
  for (const { apply } of all.slice(1)) apply((kv) => kv.apply(put('other', '1')));
  t.deepEqual(await found(checkOf(all[0], all)), [1n]);
  await t.throwsAsync(checkOf(all[0], all).check.atStart(), { message: /differs from 2, 3 at revision 32$/ });
});

test('a follower with more revisions than its leader is reported', async (t) => {
  const all = await three(t);
  all[2].apply((kv) => kv.apply(put('more', '1')));
  t.deepEqual(await found(checkOf(all[0], all)), [3n]);
});

test('a member with different data than its peers does not start', async (t) => {
  const all = await three(t);
  damage(all[0]);
  const error = await t.throwsAsync<ClusterError>(checkOf(all[0], all).check.atStart());
  t.is(error.code, 'corrupt');
  t.regex(error.message, /^the data of this member, 1, differs from 2, 3 at revision 31$/);
  t.regex(error.hint ?? '', /empty their data folders/);
});

test('a member with the data of the majority starts, even if another one differs', async (t) => {
  const all = await three(t);
  damage(all[1]);
  await t.notThrowsAsync(checkOf(all[0], all).check.atStart());
  await t.throwsAsync(
    checkOf(all[0], all, [all[2]]).check.atStart(),
    { code: 'corrupt' },
    'of two it is not known which',
  );
});

test('concurrent requests for the same hash share its computation', async (t) => {
  let made = 0;
  let finish: () => void = () => {};
  const slow = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const answers = new HashKvResponder(async (at) => {
    made += 1;
    await slow;
    return { hash: 7, revision: at, compacted: undefined, latest: at };
  });
  const request = Buffer.of(0x08, 5);
  const [first, again] = [answers.answer(request), answers.answer(request)];
  finish();
  t.deepEqual(await first, await again);
  t.is(made, 1);
  await answers.answer(request);
  t.is(made, 2, 'a later request is about a later state');
});
