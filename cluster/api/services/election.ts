import { ClusterError, hasCode, toGrpcStatus } from '../../errors.ts';
import { type LeaseId, leaseId, type Revision, revision } from '../../numbers.ts';
import { deleteOperation, keysWithPrefix, putOperation } from '../../operations/kv.ts';
import { bigIntToLong, int64ToBigInt, int64ToNumber } from '../../wire/fields.ts';
import type { v3electionpb } from '../../wire/generated/messages.js';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import { keyValueMessage } from '../../wire/responses.ts';
import type { electionMethods, lockMethods } from '../../wire/services.ts';
import type { CallContext, Handler, Handlers, StreamHandler } from '../context.ts';
import { ensureLease, KeyQueue, type KeyQueueEntry, type QueuedKey, watchKeys } from './key-queue.ts';
import type { RequestRunner } from './request-runner.ts';
import { checkKey } from './validation.ts';

const notLeader = () => unknownStatusError('election: not leader');
const noLeader = () => unknownStatusError('election: no leader');

interface Candidate extends QueuedKey {
  readonly name: Uint8Array;
  readonly lease: LeaseId;
}

function candidateOf(leader: v3electionpb.LeaderKey.$Properties | null | undefined): Candidate {
  if (!leader) throw unknownStatusError('"leader" field must be provided');
  const { name, key, rev, lease } = leader;
  return {
    name: name ?? new Uint8Array(0),
    key: key ?? new Uint8Array(0),
    revision: revision(int64ToNumber(rev)),
    lease: leaseId(int64ToBigInt(lease)),
  };
}

/** Implements v3electionpb.Election, except Observe. */
export function electionHandlers(
  runner: RequestRunner,
): Handlers<typeof electionMethods, 'campaign' | 'proclaim' | 'leader' | 'resign'> {
  const queueOf = (name: Uint8Array, context: CallContext): KeyQueue => new KeyQueue(runner, name, context);

  const win = async (queue: KeyQueue, queued: KeyQueueEntry, lease: LeaseId, value: Uint8Array): Promise<void> => {
    try {
      if (queued.value !== undefined && Buffer.compare(queued.value, value) !== 0) {
        const header = await queue.change(queued, { ...putOperation(queued.key, value), lease });
        if (header === undefined) throw notLeader();
      }
      if (!queued.isFirst) await queue.untilFirst(queued, notLeader);
    } catch (error) {
      // If the call was cancelled while a leader was updating its value, that leader keeps its key and still leads.
      const keepsLeading = queued.isFirst && hasCode(error, 'cancelled');
      if (!keepsLeading) await queue.giveUp(queued);
      throw error;
    }
  };

  return {
    campaign: throughClient(async ({ name, lease, value }, context) => {
      const session = await ensureLease(runner, leaseId(int64ToBigInt(lease)), context);
      const queue = queueOf(name, context);
      const queued = await queue.enter(session, value);
      await win(queue, queued, session, value);
      // As in etcd, the header is from the start of the campaign, not from when it was won.
      return {
        header: queued.header,
        leader: { name, key: queued.key, rev: queued.revision, lease: bigIntToLong(session) },
      };
    }),

    proclaim: throughClient(async ({ leader, value }, context) => {
      const queued = candidateOf(leader);
      const lease = await ensureLease(runner, queued.lease, context);
      const header = await queueOf(queued.name, context).change(queued, { ...putOperation(queued.key, value), lease });
      if (header === undefined) throw notLeader();
      return { header };
    }),

    leader: throughClient(async ({ name }, context) => {
      const { kv, header } = await queueOf(name, context).foremost();
      if (kv === undefined) throw noLeader();
      return { header, kv: keyValueMessage(kv) };
    }),

    /** Succeeds even if the caller is not the leader. */
    resign: throughClient(async ({ leader }, context) => {
      const queued = candidateOf(leader);
      const header = await queueOf(queued.name, context).change(queued, deleteOperation(queued.key));
      return { header: header ?? runner.header() };
    }),
  };
}

type Observe = (typeof electionMethods)['observe'];

/**
 * Implements v3electionpb.Election/Observe: sends the current leader, each value that it proclaims, and then the same
 * for every later leader.
 */
export function observeHandler(runner: RequestRunner): StreamHandler<RequestOf<Observe>, ResponseOf<Observe>> {
  return async function* observe({ name }, context) {
    const queue = new KeyQueue(runner, name, context);
    try {
      while (!context.signal.aborted) {
        const { kv, header } = await queue.foremost();
        const at = revision(int64ToNumber(header.revision));
        if (kv === undefined) await firstPut(runner, name, context, revision(at + 1));
        else {
          yield { header, kv: keyValueMessage(kv) };
          yield* proclaimed(runner, kv.key, context, revision(at + 1));
        }
      }
    } catch (error) {
      throw toUnknown(error);
    }
  };
}

/** Resolves once there may be a leader. */
async function firstPut(runner: RequestRunner, name: Uint8Array, context: CallContext, from: Revision): Promise<void> {
  const ranges = [keysWithPrefix(Buffer.concat([name, Buffer.from('/')]))];
  for await (const { events } of watchKeys(runner, context, { ranges, from, puts: true })) {
    if (events.length === 0 || events.some(({ change }) => !change.tombstone)) return;
  }
}

/** Sends the key's values until it is deleted. */
async function* proclaimed(
  runner: RequestRunner,
  key: Uint8Array,
  context: CallContext,
  from: Revision,
): AsyncGenerator<ResponseOf<Observe>> {
  for await (const { events, revision: at } of watchKeys(runner, context, { ranges: [{ key }], from, puts: true })) {
    if (events.length === 0) return;
    for (const { revision: modRevision, change } of events) {
      if (change.tombstone) return;
      const { value, create: createRevision, version, lease } = change;
      yield {
        header: runner.header(at),
        kv: keyValueMessage({ key, value, createRevision, modRevision, version, lease }),
      };
    }
  }
}

const lost = () => unknownStatusError('mutex: session is expired');
const noValue = new Uint8Array(0);

/** Implements v3lockpb.Lock. */
export function lockHandlers(runner: RequestRunner): Handlers<typeof lockMethods> {
  return {
    lock: throughClient(async ({ name, lease }, context) => {
      const session = await ensureLease(runner, leaseId(int64ToBigInt(lease)), context);
      const queue = new KeyQueue(runner, name, context);
      const queued = await queue.enter(session, noValue);
      const { key } = queued;
      if (queued.isFirst) return { header: queued.header, key };
      try {
        return { header: await queue.untilFirst(queued, lost), key };
      } catch (error) {
        await queue.giveUp(queued);
        throw error;
      }
    }),

    /** As in etcd, deletes any key that is given. */
    unlock: throughClient(async ({ key }, context) => {
      checkKey({ key });
      const { header } = await runner.propose(deleteOperation(key), 'delete-range', context);
      return { header };
    }),
  };
}

// Locks and elections are recipes of etcd's client library. etcd's server runs them with an internal client, and
// returns that client's errors with their text and the code Unknown. The functions below imitate that.

/** An error that clients receive with this text and the code Unknown. */
export const unknownStatusError = (text: string): ClusterError => new ClusterError('remote', text);

const toUnknown = (error: unknown): unknown =>
  error instanceof ClusterError && error.code !== 'remote' ? unknownStatusError(toGrpcStatus(error).text) : error;

const throughClient =
  <Request, Response>(handler: Handler<Request, Response>): Handler<Request, Response> =>
  async (request, context) => {
    try {
      return await handler(request, context);
    } catch (error) {
      throw toUnknown(error);
    }
  };
