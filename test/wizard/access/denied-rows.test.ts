import test from 'ava';
import { type DeniedRequest, mergeMembers } from '../../../wizard/access/denied.ts';

const denied = (member: string, user: string, time: string, count: number): DeniedRequest => ({
  member,
  user,
  time,
  count,
  remote: '192.0.2.1',
  method: '/etcdserverpb.KV/Put',
  keys: ['key /a'],
});

test('a request that several members have denied is one row, at its last time', (t) => {
  const other = denied('m1', 'bob', '10:01', 1);
  const merged = mergeMembers([denied('m1', 'ann', '10:00', 2), other, denied('m2', 'ann', '10:02', 3)]);
  t.deepEqual(merged, [other, denied('m2', 'ann', '10:02', 5)]);
});
