import test from 'ava';
import type { ConsensusStatus } from '../../../cluster/consensus.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { ConfirmedLeadership, handleLeaseRequests, type LeaseRequest } from '../../../cluster/lease/requests.ts';
import { term } from '../../../cluster/numbers.ts';
import { electLeader, id } from './leader.ts';

const renew = (lease: number): LeaseRequest => ({ kind: 'renew', id: id(lease), caller: undefined });
const remaining = (lease: number): LeaseRequest => ({ ...renew(lease), kind: 'remaining' });

/** The caller may renew every lease except 3. */
async function serveLeases(...given: Parameters<typeof electLeader>) {
  const leader = await electLeader(...given);
  const reads = { count: 0 };
  const consensus = {
    status: () => ({ commitIndex: 1, appliedIndex: 1 }) as ConsensusStatus,
    linearize: async () => {
      reads.count += 1;
    },
  };
  const leadership = new ConfirmedLeadership({ consensus, clock: leader.clock, certainMs: 100 });
  const check = (_: unknown, lease: bigint): void => {
    if (lease === id(3)) throw new ClusterError('permission-denied', 'the keys are not writable');
  };
  const send = async (...requests: readonly LeaseRequest[]) => {
    const responses = await handleLeaseRequests({ ...leader, leadership, check }, requests);
    return responses.map((response) => (response.kind === 'seconds' ? response.seconds : response.kind));
  };
  return { ...leader, reads, send };
}

test('a lease is renewed only if it exists, has time left, and the caller is permitted', async (t) => {
  const { send, metrics, runUntil } = await serveLeases([1, 5, 5], { proposalMs: 9000 });
  await runUntil(1000);
  t.deepEqual(await send(...[1, 2, 3, 4].map(renew)), ['ending', 5, 'refused', undefined]);
  t.is(metrics.renewed, 1);
  await runUntil(1500);
  t.deepEqual(await send(...[1, 2, 3, 4].map(remaining)), [0, 4, 3, undefined]);
});

test('only renewals may rely on a recent read index', async (t) => {
  const { send, reads, runUntil } = await serveLeases([5]);
  await send(renew(1));
  await send(renew(1));
  t.is(reads.count, 1);
  await send(renew(1), remaining(1));
  t.is(reads.count, 2);
  await runUntil(100);
  await send(renew(1));
  t.is(reads.count, 3);
});

test('only a permitted renewal clears the checkpoint of a lease', async (t) => {
  const { send, proposals, runUntil } = await serveLeases([1000, 1000, 1000]);
  await runUntil(300_000);
  await send(renew(1), remaining(2), renew(3));
  t.deepEqual(proposals.slice(1), ['300000: checkpoint 1=0 in term 2']);
});

test('a leader that loses its term during a renewal does not confirm it', async (t) => {
  const { send, lessor } = await serveLeases([5]);
  const response = send(renew(1));
  lessor.leadsIn(term(4));
  await t.throwsAsync(response, { code: 'not-leader' });
});
