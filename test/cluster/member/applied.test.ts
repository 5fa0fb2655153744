import test from 'ava';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.js';
import { systemClock } from '../../../cluster/clock.js';
import { LeaseDeadlines } from '../../../cluster/lease/index.js';
import { MemberState } from '../../../cluster/member/state.js';
import { Metrics } from '../../../cluster/metrics.js';
import { leaseId, revision } from '../../../cluster/numbers.js';
import type { Action } from '../../../cluster/operations/action.js';
import { temporaryFolder } from '../../support/folders.js';
import { put } from '../apply/kv-words.js';
import { commandEntry, entry } from '../apply/replica.js';

const actions: readonly Action[] = [
  put('a'),
  { ...put('a'), lease: leaseId(9n) },
  { kind: 'compact', revision: revision(2) },
  { kind: 'compact', revision: revision(2) },
  { kind: 'lease-grant', id: leaseId(5n), seconds: 60 },
  { kind: 'lease-revoke', id: leaseId(5n) },
  { kind: 'bootstrap', access: undefined },
];

test("applied entries are timed by etcd's operation names and by success, including failed compactions", async (t) => {
  const store = temporaryFolder(t);
  const metrics = new Metrics();
  const state = await MemberState.open(
    { root: store, log: store, store, snapshots: store },
    {
      tokens: new SimpleTokenStore({ now: () => 0 }),
      leaseFollower: new LeaseDeadlines(() => 0),
      metrics,
      onApplied() {},
      onReplaced() {},
      inline: true,
      clock: systemClock,
    },
  );
  t.teardown(() => state.close());
  for (const [at, action] of actions.entries()) state.apply(commandEntry(at + 1, action));
  state.apply(entry(actions.length + 1, 'empty'));
  const counts = [...metrics.applies].map(([name, { succeeded, failed }]) => [name, succeeded.count, failed.count]);
  t.deepEqual(counts, [
    ['Put', 1, 1],
    ['Compaction', 2, 0],
    ['LeaseGrant', 1, 0],
    ['LeaseRevoke', 1, 0],
  ]);
});
