import test from 'ava';
import { encodeCommand } from '../../../cluster/apply/command.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { index, memberId, noMember, term } from '../../../cluster/numbers.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { put } from '../store/operations.ts';
import { buildRig, codeOf, defaults, heartbeat, leaderRig, lonelyRig, peer, self } from './rig.ts';

const propose = ({ consensus }: { consensus: Awaited<ReturnType<typeof lonelyRig>>['consensus'] }, value = 'v') =>
  consensus.propose(put('k', value), undefined);

const { requestTimeoutMs, sweepMs } = defaults;

test('a proposal resolves once it is applied, and a read sees it', async (t) => {
  const rig = await leaderRig(t);
  const outcome = propose(rig);
  await rig.pass(10);
  t.is((await outcome).result.kind, 'put');
  const read = rig.consensus.linearize();
  await rig.pass(10);
  await read;
  t.is(rig.consensus.status().appliedIndex, rig.consensus.status().commitIndex);
});

test('proposals above the limit are refused, and accepted again when others have finished', async (t) => {
  const rig = await lonelyRig(t, { maxWaiting: 2 });
  const waiting = [codeOf(propose(rig)), codeOf(propose(rig))];
  t.is(await codeOf(propose(rig)), 'too-many-requests');
  await rig.pass(requestTimeoutMs + sweepMs);
  t.deepEqual(await Promise.all(waiting), ['timeout', 'timeout']);
  const later = codeOf(propose(rig));
  await rig.pass(requestTimeoutMs + sweepMs);
  t.is(await later, 'timeout');
});

test('reads above the limit are refused', async (t) => {
  const rig = await lonelyRig(t, { maxWaiting: 2 });
  const waiting = [codeOf(rig.consensus.linearize()), codeOf(rig.consensus.linearize())];
  t.is(await codeOf(rig.consensus.linearize()), 'too-many-requests');
  await rig.pass(requestTimeoutMs + sweepMs);
  t.deepEqual(await Promise.all(waiting), ['timeout', 'timeout']);
});

test('pending requests without a leader get no error about possibly lost changes', async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive(heartbeat);
  t.is(rig.driver.leadership.leader, heartbeat.from);
  await rig.pass(1500);
  const waiting = [codeOf(propose(rig)), codeOf(rig.consensus.linearize())];
  await rig.pass(requestTimeoutMs + sweepMs);
  t.is(rig.driver.leadership.leader, noMember);
  t.deepEqual(await Promise.all(waiting), ['timeout', 'timeout']);
});

test('changes that were sent shortly before a new leader was elected fail with an error about the leader change', async (t) => {
  const rig = await lonelyRig(t, { requestTimeoutMs: 7000 });
  await rig.receive(heartbeat);
  const early = codeOf(propose(rig));
  await rig.pass(3000);
  const waiting = [codeOf(propose(rig)), codeOf(rig.consensus.linearize())];
  await rig.pass(1000);
  for (let ms = 0; ms < 6500; ms += 500) {
    await rig.receive({ ...heartbeat, term: term(9), from: memberId(3n) });
    await rig.pass(499);
  }
  t.is(await early, 'timeout');
  t.deepEqual(await Promise.all(waiting), ['timeout-leader-failure', 'timeout']);
});

/** The append with which the leader of a term starts it, in an empty log. */
const firstAppend = (leaderTerm: number): Extract<Message, { kind: 'append' }> => ({
  kind: 'append',
  from: memberId(3n),
  to: self,
  term: term(leaderTerm),
  prevIndex: index(0),
  prevTerm: term(0),
  entries: [{ index: index(1), term: term(leaderTerm), kind: 'empty', data: new Uint8Array() }],
  commit: index(1),
});

test('a forwarded change of membership fails when the next term begins, and is not repeated', async (t) => {
  const rig = await lonelyRig(t, { requestTimeoutMs: 60_000 });
  await rig.receive(heartbeat);
  const lost = codeOf(rig.consensus.propose({ kind: 'member-remove', id: peer, strict: true }, undefined));
  await rig.pass(10);
  await rig.receive(firstAppend(2));
  const sentToNewLeader = codeOf(propose(rig));
  await rig.pass(100);
  t.is(await Promise.race([lost, 'pending']), 'timeout-leader-failure');
  t.is(await Promise.race([sentToNewLeader, 'pending']), 'pending');
  t.deepEqual(
    rig.sent.map(({ kind }) => kind).filter((kind) => kind.startsWith('propose')),
    ['propose-membership', 'propose'],
  );
});

test('a fenced change is repeated only once the next term has a committed entry, unless it was cancelled', async (t) => {
  const rig = await lonelyRig(t);
  const forwarded = (): number[] =>
    rig.sent.flatMap((message) => (message.kind === 'propose' ? message.data.map(() => message.term) : []));
  await rig.receive(heartbeat);
  const requester = { isWaiting: true };
  void codeOf(propose(rig));
  const abandoned = codeOf(rig.consensus.propose(put('k', 'v'), undefined, requester));
  await rig.pass(10);
  requester.isWaiting = false;
  await rig.receive({ ...firstAppend(2), commit: index(0) });
  await rig.pass(200);
  t.deepEqual(forwarded(), [1, 1]);
  await rig.receive(firstAppend(2));
  t.deepEqual(forwarded(), [1, 1, 2]);
  t.is(await abandoned, 'cancelled');
});

for (const action of [put('k', 'v'), { kind: 'member-remove', id: peer, strict: true } as const]) {
  test(`a ${action.kind} that waits for a leader is not sent after its call has ended`, async (t) => {
    const rig = await lonelyRig(t);
    const requester = { isWaiting: true };
    const outcome = codeOf(rig.consensus.propose(action, undefined, requester));
    await rig.pass(10);
    requester.isWaiting = false;
    await rig.receive(heartbeat);
    t.false(rig.sent.some(({ kind }) => kind.startsWith('propose')));
    t.is(await outcome, 'cancelled');
  });
}

test('a leader does not append a write whose call has ended', async (t) => {
  const rig = await leaderRig(t);
  const last = rig.log.lastIndex();
  const outcome = codeOf(rig.consensus.propose(put('k', 'v'), undefined, { isWaiting: false }));
  await rig.pass(10);
  t.is(rig.log.lastIndex(), last);
  t.is(await outcome, 'cancelled');
});

test('a write that is in the log reports its outcome, even after its call has ended', async (t) => {
  const rig = await leaderRig(t);
  rig.delaySyncs(300);
  const requester = { isWaiting: true };
  const outcome = codeOf(rig.consensus.propose(put('k', 'v'), undefined, requester));
  await rig.pass(10);
  requester.isWaiting = false;
  await rig.pass(800);
  t.is(await outcome, 'resolved');
});

test('writes whose calls have ended make room for others, also without a leader', async (t) => {
  const rig = await lonelyRig(t, { maxWaiting: 1 });
  void codeOf(rig.consensus.propose(put('k', 'v'), undefined, { isWaiting: false }));
  await rig.pass(150);
  const next = codeOf(propose(rig));
  await rig.pass(2 * requestTimeoutMs);
  t.is(await next, 'timeout');
});

test("a warning says when the leader's log contradicts a committed entry", async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive(firstAppend(2));
  await rig.pass(100);
  const next = { ...firstAppend(3), prevIndex: index(1), entries: [] };
  await rig.receive({ ...next, prevTerm: term(2) });
  t.deepEqual(rig.warnings, []);
  await rig.receive({ ...next, prevTerm: term(3) });
  t.deepEqual(rig.warnings, ["the leader's log contradicts an entry that is committed here"]);
});

test('changes that were sent over a lost connection fail with an error about the connection', async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive(heartbeat);
  const waiting = [codeOf(propose(rig)), codeOf(rig.consensus.linearize())];
  rig.disconnect();
  for (let ms = 0; ms < requestTimeoutMs + sweepMs; ms += 100) {
    await rig.receive(heartbeat);
    await rig.pass(99);
  }
  t.deepEqual(await Promise.all(waiting), ['timeout-connection-lost', 'timeout']);
});

test('a forwarded proposal and a forwarded read without an answer end at their deadline', async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive(heartbeat);
  const waiting = [codeOf(propose(rig)), codeOf(rig.consensus.linearize())];
  for (let ms = 0; ms < requestTimeoutMs + sweepMs; ms += 100) {
    await rig.receive(heartbeat);
    await rig.pass(99);
  }
  t.deepEqual(await Promise.all(waiting), ['timeout', 'timeout']);
  t.true(rig.sent.some(({ kind }) => kind === 'propose') && rig.sent.some(({ kind }) => kind === 'read-index'));
});

test('a proposal that has timed out is not sent when a leader is elected', async (t) => {
  const rig = await lonelyRig(t);
  const late = codeOf(propose(rig, 'late'));
  await rig.pass(requestTimeoutMs + sweepMs);
  t.is(await late, 'timeout');
  const inTime = codeOf(propose(rig, 'in time'));
  await rig.receive(heartbeat);
  const forwarded = rig.sent.flatMap((message) => (message.kind === 'propose' ? message.data : []));
  t.deepEqual(
    forwarded.map((data) => Buffer.from(data).includes('in time')),
    [true],
  );
  await rig.pass(requestTimeoutMs + sweepMs);
  t.is(await inTime, 'timeout');
});

test('large proposals are forwarded in several messages', async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive(heartbeat);
  const waiting = [1, 2, 3].map(() => codeOf(propose(rig, 'x'.repeat(600 << 10))));
  await rig.pass(10);
  const messages = rig.sent.flatMap((message) => (message.kind === 'propose' ? [message.data.length] : []));
  t.deepEqual(messages, [1, 1, 1]);
  await rig.pass(2 * requestTimeoutMs);
  t.is((await Promise.all(waiting)).length, 3);
});

test('a cancelled read returns immediately, also if it was cancelled before it started', async (t) => {
  const rig = await lonelyRig(t);
  const caller = new AbortController();
  const waiting = codeOf(rig.consensus.linearize(caller.signal));
  caller.abort();
  t.is(await waiting, 'cancelled');
  t.is(await codeOf(rig.consensus.linearize(caller.signal)), 'cancelled');
});

test('stopping rejects all pending and later calls', async (t) => {
  const rig = await lonelyRig(t);
  const waiting = [codeOf(propose(rig)), codeOf(rig.consensus.linearize())];
  rig.consensus.stop(new ClusterError('stopped', 'this member is stopping'));
  t.deepEqual(await Promise.all(waiting), ['stopped', 'stopped']);
  t.is(await codeOf(propose(rig)), 'stopped');
  t.is(await codeOf(rig.consensus.linearize()), 'stopped');
});

test('a full disk is reported once, and rejects all pending and later calls', async (t) => {
  const rig = await leaderRig(t);
  rig.disk.failNext('write', 'ENOSPC');
  const waiting = [codeOf(propose(rig)), codeOf(propose(rig))];
  await rig.pass(10);
  t.deepEqual(await Promise.all(waiting), ['disk-full', 'disk-full']);
  t.is(await codeOf(rig.consensus.linearize()), 'disk-full');
  await rig.receive(heartbeat);
  await rig.pass(2000);
  t.deepEqual(
    rig.failures.map(({ code }) => code),
    ['disk-full'],
  );
  await rig.driver.stop();
});

test('a violated invariant stops the member', async (t) => {
  const rig = await lonelyRig(t);
  await rig.receive({ ...heartbeat, commit: index(1000) }); // beyond the end of the log
  t.deepEqual(
    rig.failures.map(({ code }) => code),
    ['store-damaged'],
  );
  t.is(await codeOf(propose(rig)), 'store-damaged');
});

for (const syncMs of [2, 10, 30])
  test(`forwarded proposals do not starve the leader's own clients when a sync takes ${syncMs} ms`, async (t) => {
    const rig = await leaderRig(t);
    rig.delaySyncs(syncMs);
    let sequence = 0;
    /** One for each simulated millisecond, so that the log is never idle. */
    async function forwardFor(ms: number): Promise<void> {
      for (const end = sequence + ms; sequence < end; sequence += 1) {
        const command = { proposal: { proposer: peer, sequence }, caller: undefined, action: put('other', 'v') };
        await rig.receive({ kind: 'propose', from: peer, to: self, term: term(0), data: [encodeCommand(command)] });
      }
    }
    await forwardFor(2 * syncMs);
    for (let round = 0; round < 5; round += 1) {
      const outcome = codeOf(propose(rig));
      // The sync in progress, the one that is queued behind it, and the proposal's own.
      await forwardFor(3 * syncMs + 1);
      t.is(await Promise.race([outcome, 'waiting']), 'resolved');
    }
  });

test('a write that is too large for peers is rejected before it is proposed', async (t) => {
  const rig = await lonelyRig(t);
  const outcome = codeOf(rig.consensus.propose(put('k', Buffer.alloc(64 << 20)), undefined));
  await rig.pass(requestTimeoutMs + sweepMs);
  t.is(await outcome, 'request-too-large');
});

test('a first leader that has waited long for its peers does not warn of late heartbeats', async (t) => {
  const rig = await buildRig(t, [self], {}, 30_000);
  rig.driver.campaign();
  await rig.pass(500);
  t.is(rig.driver.leadership.role, 'leader');
  t.deepEqual(rig.warnings, []);
});

test('proposals are refused at once while too many bytes are waiting', async (t) => {
  const rig = await lonelyRig(t, { maxWaitingBytes: 1000 });
  for (let round = 0; round < 2; round++) {
    const large = codeOf(propose(rig, 'v'.repeat(1000)));
    const refused = codeOf(propose(rig));
    await rig.pass(requestTimeoutMs + sweepMs);
    t.deepEqual([await large, await refused], ['timeout', 'too-many-requests']);
  }
});
