import test from 'ava';
import { memberId, revision } from '../../../cluster/numbers.ts';
import { get, put, txn } from '../store/operations.ts';
import { countRowsRead } from '../store/row-counter.ts';
import { commandEntry, openReplica, outcomeText } from './replica.ts';

const other = memberId(8n);
const oldest = { limit: 1, order: 'ascend', target: 'create' } as const;
const lock = (key: string, at = 0) => txn([], [put(key, ''), get('l/', 'l0', { ...oldest, revision: revision(at) })]);

test('only the member that has proposed a lock reads its waiters', async (t) => {
  const { run, apply, backend, kv } = await openReplica(t);
  run(lock('l/1'));
  const read = countRowsRead(backend.table('keys'));
  apply(commandEntry(2, lock('l/2'), undefined, other));
  t.is(read.rows, 0);
  run(lock('l/3'));
  t.is(read.rows, 3);
  t.is(kv.count(get('l/', 'l0')), 3);
});

test('a search at a future revision fails its transaction on the other members too', async (t) => {
  const { apply, kv } = await openReplica(t);
  t.is(outcomeText(apply(commandEntry(1, lock('l/1', 99), undefined, other))), 'future-revision');
  t.is(kv.count(get('l/1')), 0);
});
