import test from 'ava';
import { encodeCommand } from '../../../cluster/apply/command.ts';
import { type LogFields, silentLogger } from '../../../cluster/logger.ts';
import { createSlowApplyLogger } from '../../../cluster/member/logs/slow-applies.ts';
import { Metrics } from '../../../cluster/metrics.ts';
import { index, leaseId, memberId, term } from '../../../cluster/numbers.ts';
import type { Action } from '../../../cluster/operations/action.ts';
import { describeAction } from '../../../cluster/operations/describe.ts';
import type { Put } from '../../../cluster/operations/kv.ts';

const put: Put = {
  kind: 'put' as const,
  key: Buffer.from('a"\n'),
  value: Buffer.from('secret'),
  lease: leaseId(5n),
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
};

test('an entry that took too long is counted, and logged without its value', (t) => {
  const said: [string, LogFields | undefined][] = [];
  const metrics = new Metrics();
  const note = createSlowApplyLogger({ ...silentLogger, warn: (...line) => said.push(line as never) }, metrics, 100);
  const data = encodeCommand({ proposal: { proposer: memberId(1n), sequence: 1 }, caller: undefined, action: put });
  for (const at of [1, 2]) note({ index: index(at), term: term(1), kind: 'command', data }, 123.4567);
  t.is(metrics.slowApplies, 2);
  // Once a second: whoever is slow is so for many.
  t.is(said.length, 1);
  t.deepEqual(said[0], [
    'apply request took too long',
    {
      took: '123.457ms',
      'expected-duration': '100ms',
      prefix: '',
      request: String.raw`put:<key:"a\"\n" value_size:6 lease:5 >`,
    },
  ]);
});

test('logged requests contain no passwords, hashes, tokens or values', (t) => {
  const actions: Action[] = [
    put,
    {
      kind: 'txn',
      compare: [{ key: Buffer.from('k'), result: 'equal', against: { target: 'value', value: Buffer.from('secret') } }],
      success: [put],
      failure: [],
    },
    { kind: 'user-add', user: 'ada', passwordHash: 'secret', noPassword: false },
    { kind: 'user-change-password', user: 'ada', passwordHash: 'secret', noPassword: false },
    { kind: 'authenticate', user: 'ada', token: 'secret' },
    {
      kind: 'bootstrap',
      access: { roles: [], users: [{ name: 'ada', roles: [], passwordHash: 'secret' }], enable: true },
    },
  ];
  for (const action of actions) t.false(describeAction(action).includes('secret'), describeAction(action));
  t.is(describeAction({ kind: 'user-grant-role', user: 'ada', role: 'r' }), 'user-grant-role:<user:"ada" role:"r">');
});

test('a binary key is escaped, and a long one is truncated', (t) => {
  const text = (key: Uint8Array) => describeAction({ kind: 'delete-range', key, prevKv: false });
  t.is(text(Uint8Array.of(0x61, 0xff, 0x22)), String.raw`delete_range:<key:"a\xff\x22" >`);
  t.is(text(Buffer.alloc(1000, 'k')), `delete_range:<key:"${'k'.repeat(128)}"... (1000 bytes) >`);
});
