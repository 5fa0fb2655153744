import test from 'ava';
import { quotaCostBytes } from '../../../cluster/alarms/alarms.ts';
import { memberId, revision } from '../../../cluster/numbers.ts';
import type { Action, AlarmKind } from '../../../cluster/operations/action.ts';
import { inside, put, range, remove, txn } from '../apply/kv-words.ts';
import { openReplica } from '../apply/replica.ts';
import * as op from '../auth/operations.ts';

type Change = 'raise' | 'activate' | 'disarm';
const change = (kind: Change, alarm: AlarmKind, member = 1n): Action => ({
  kind: 'alarm',
  change: kind,
  member: memberId(member),
  alarm,
});
const compact: Action = { kind: 'compact', revision: revision(1) };
const shrinking: readonly Action[] = [remove('a'), txn({ success: [range('a'), remove('a')] }), compact];
const growing: readonly Action[] = [put('b'), txn({ success: [put('b')] }), txn({ failure: [put('b')] })];

test('while NOSPACE is raised, requests that add data are refused and those that free space are served', async (t) => {
  const { run } = await openReplica(t);
  t.is(run(put('a')), 'put');
  t.is(run(change('raise', 'no-space')), 'alarms');
  for (const action of growing) t.is(run(action), 'no-space');
  t.deepEqual(
    shrinking.map((action) => run(action)),
    ['delete-range', 'txn', 'done'],
  );
  t.is(run(op.addUser('ann')), 'done', 'users are no data');
  run(change('disarm', 'no-space'));
  for (const action of growing) t.not(run(action), 'no-space');
});

test('puts in a branch that is not taken count too', async (t) => {
  const { run } = await openReplica(t);
  run(change('raise', 'no-space'));
  for (const depth of [0, 1, 3]) t.is(run(inside(depth, put('b'))), 'no-space', `${depth}`);
});

test('while CORRUPT is raised, all members refuse reads and writes', async (t) => {
  const { run, alarms } = await openReplica(t);
  run(put('a'));
  run(change('raise', 'corrupt', 2n));
  for (const action of [...growing, ...shrinking]) t.is(run(action), 'corrupt');
  t.throws(() => alarms.checkRead(), { code: 'corrupt' });
  t.is(run(op.addUser('ann')), 'done');
  run(change('disarm', 'corrupt', 2n));
  t.notThrows(() => alarms.checkRead());
  t.is(run(put('b')), 'put');
});

test('alarms survive a restart, and each belongs to a member', async (t) => {
  const replica = await openReplica(t);
  for (const action of [
    change('raise', 'corrupt', 0xffffffffffffffffn),
    change('activate', 'no-space', 2n),
    change('raise', 'no-space', 1n),
    change('raise', 'no-space', 1n),
  ])
    t.is(replica.run(action), 'alarms');
  const { alarms, run } = await replica.restart();
  t.deepEqual(alarms.list(), [
    { member: memberId(1n), alarm: 'no-space' },
    { member: memberId(2n), alarm: 'no-space' },
    { member: memberId(0xffffffffffffffffn), alarm: 'corrupt' },
  ]);
  run(change('disarm', 'no-space', 1n));
  run(change('disarm', 'no-space', 9n));
  t.deepEqual(alarms.list('no-space'), [{ member: memberId(2n), alarm: 'no-space' }]);
});

test('only root raises and disarms alarms, and members can raise their own', async (t) => {
  const { run, as } = await openReplica(t);
  for (const operation of [op.addUser('ann'), ...op.withRoot]) run(operation);
  t.is(run(change('activate', 'no-space')), 'user-empty');
  t.is(run(change('disarm', 'no-space'), as('ann')), 'permission-denied');
  t.is(run(change('activate', 'no-space'), as('root')), 'alarms');
  t.is(run(change('raise', 'no-space')), 'alarms');
  t.is(run({ kind: 'downgrade', target: '3.5.0' }, as('ann')), 'permission-denied');
  t.is(run({ kind: 'downgrade', target: '3.5.0' }, as('root')), 'done');
});

test('the target of a downgrade survives a restart', async (t) => {
  const replica = await openReplica(t);
  replica.run({ kind: 'downgrade', target: '3.5.0' });
  const { downgrade, run } = await replica.restart();
  t.is(downgrade.target, '3.5.0');
  run({ kind: 'downgrade', target: undefined });
  t.is(downgrade.target, undefined);
});

test('a request is charged for its puts with their metadata, in the larger branch', (t) => {
  const one = 256 + 'k'.length + 'v'.length;
  t.is(quotaCostBytes(put('k')), one);
  t.is(quotaCostBytes(txn({ success: [put('k'), range('k')], failure: [put('a'), put('b')] })), 2 * one);
  t.is(quotaCostBytes(txn({ success: [txn({ failure: [put('k')] }), put('a')] })), 2 * one);
  t.is(quotaCostBytes(txn({ success: [range('k'), remove('k')] })), 0);
  t.is(quotaCostBytes(remove('k')), 0);
});
