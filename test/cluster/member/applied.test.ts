import test from 'ava';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { systemClock } from '../../../cluster/clock.ts';
import { LeaseDeadlines } from '../../../cluster/lease/index.ts';
import { MemberState } from '../../../cluster/member/state.ts';
import { Metrics } from '../../../cluster/metrics.ts';
import { leaseId, revision } from '../../../cluster/numbers.ts';
import type { Action } from '../../../cluster/operations/action.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { put } from '../apply/kv-words.ts';
import { commandEntry, entry } from '../apply/replica.ts';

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
