import { randomFillSync } from 'node:crypto';
import { ClusterError } from '../../errors.ts';
import { checkLeaseTtl } from '../../lease/index.ts';
import { type LeaseId, leaseId, noLease } from '../../numbers.ts';
import { bigIntToLong, int64ToBigInt, int64ToNumber, type ProtoInt64 } from '../../wire/fields.ts';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import type { leaseMethods } from '../../wire/services.ts';
import type { BidirectionalHandler, CallContext, Handlers } from '../context.ts';
import type { RequestRunner } from './request-runner.ts';

/** Implements etcdserverpb.Lease. */
export function leaseHandlers(
  runner: RequestRunner,
): Handlers<typeof leaseMethods, 'leaseGrant' | 'leaseRevoke' | 'leaseTimeToLive' | 'leaseLeases'> {
  const { leases, leaseKeeper, leaseSecondsMin, kv, permissions } = runner.state;
  return {
    /** A TTL below the minimum is raised instead of refused. */
    async leaseGrant({ ID, TTL }, context) {
      await runner.checkAuthenticated(context);
      const id = idOf(ID) === noLease ? randomLeaseId() : idOf(ID);
      const seconds = Math.max(leaseSecondsMin, int64ToNumber(TTL));
      checkLeaseTtl(seconds);
      const { header } = await runner.change({ kind: 'lease-grant', id, seconds }, context);
      return { header, ID: bigIntToLong(id), TTL: seconds };
    },

    leaseRevoke: ({ ID }, context) => runner.change({ kind: 'lease-revoke', id: idOf(ID) }, context),

    /** A missing lease is answered with TTL -1, not with an error. */
    async leaseTimeToLive({ ID, keys }, context) {
      await runner.checkAuthenticated(context);
      const id = idOf(ID);
      const known = await runner.readLinearized(context, (caller) => {
        if (keys) permissions.checkLeasesRead(caller, [id]);
        return { lease: leases.get(id), keys: keys ? kv.keysOf(id) : [] };
      });
      const seconds = known.lease && (await leaseKeeper.remaining(id));
      const header = runner.header();
      if (known.lease === undefined || seconds === undefined) return { header, ID: bigIntToLong(id), TTL: -1 };
      return { header, ID: bigIntToLong(id), TTL: seconds, grantedTTL: known.lease.seconds, keys: [...known.keys] };
    },

    /**
     * Sorted by expiry time, as in etcd. Needs read permission for all attached keys, because a lease reveals something
     * about them.
     */
    leaseLeases: (_, context) =>
      runner.readLinearized(context, (caller) => {
        const all = leaseKeeper.inOrder([...leases.list()]);
        permissions.checkLeasesRead(
          caller,
          all.map(({ id }) => id),
        );
        return { header: runner.header(), leases: all.map(({ id }) => ({ ID: bigIntToLong(id) })) };
      }),
  };
}

const idOf = (field: ProtoInt64 | null | undefined): LeaseId => leaseId(int64ToBigInt(field));

const drawn = Buffer.alloc(8);

/**
 * A random positive ID, as in etcd. A collision (1 in 2^63) is rejected like a duplicate ID that a client has chosen.
 */
export function randomLeaseId(): LeaseId {
  randomFillSync(drawn);
  return leaseId(BigInt.asUintN(63, drawn.readBigUInt64BE()) || 1n);
}

type KeepAlive = (typeof leaseMethods)['leaseKeepAlive'];

/** Limit for concurrent keep-alive requests per stream. Clients renew all their leases at once on one stream. */
const maxOpen = 256;

/** Implements etcdserverpb.Lease/LeaseKeepAlive. A missing lease is answered with TTL 0, not with an error. */
export function keepAliveHandler(
  runner: RequestRunner,
): BidirectionalHandler<RequestOf<KeepAlive>, ResponseOf<KeepAlive>> {
  const { leaseKeeper } = runner.state;
  const keepAlive = async ({ ID }: RequestOf<KeepAlive>, context: CallContext) => {
    // The header is created before the renewal. Otherwise a client could be told that a lease was alive at a revision
    // at which it was already revoked.
    const header = runner.header();
    const id = leaseId(int64ToBigInt(ID));
    const seconds = await runner.elsewhere(context, (caller) => leaseKeeper.renew(id, caller));
    return { header, ID: bigIntToLong(id), TTL: seconds ?? 0 };
  };
  return async (requests, context, replies) => {
    const accepted = untilAborted(requests, context.signal);
    const answers = mapConcurrentInOrder(accepted, maxOpen, (request) => keepAlive(request, context));
    for await (const answer of answers) await replies.send(answer);
  };
}

/** @throws {@link ClusterError} `cancelled` if the signal aborts before the requests have ended */
async function* untilAborted<Request>(requests: AsyncIterable<Request>, signal: AbortSignal): AsyncGenerator<Request> {
  const iterator = requests[Symbol.asyncIterator]();
  let stopWaiting = (): void => {};
  signal.addEventListener('abort', () => stopWaiting(), { once: true });
  while (!signal.aborted) {
    // Promise.race would leak here: a promise that lasts as long as the stream would retain every request.
    const next = await new Promise<IteratorResult<Request> | undefined>((resolve, reject) => {
      stopWaiting = () => resolve(undefined);
      iterator.next().then(resolve, reject);
    });
    if (next?.done) return;
    if (next !== undefined) yield next.value;
  }
  throw new ClusterError('cancelled', 'the call accepts no more requests');
}

type Event<Request> =
  | { readonly kind: 'asked'; readonly request: Request }
  | { readonly kind: 'answered' }
  | { readonly kind: 'ended' }
  | { readonly kind: 'failed'; readonly error: unknown };

/**
 * Processes up to `maxOpen` requests concurrently, and yields their responses in order. A slow request delays the later
 * responses, but not their processing. The first error, from `answer` or from `requests`, is thrown after all earlier
 * responses.
 */
export async function* mapConcurrentInOrder<Request, Answer>(
  requests: AsyncIterable<Request>,
  maxOpen: number,
  answer: (request: Request) => Promise<Answer>,
): AsyncGenerator<Answer> {
  const iterator = requests[Symbol.asyncIterator]();
  const next = (): Promise<Event<Request>> =>
    iterator.next().then(
      ({ done, value }) => (done ? { kind: 'ended' } : { kind: 'asked', request: value }),
      (error: unknown) => ({ kind: 'failed', error }),
    );
  const open: Promise<Answer>[] = [];
  let coming: Promise<Event<Request>> | undefined = next();
  for (;;) {
    const first = open[0];
    if (first === undefined && coming === undefined) return;
    const event = await firstOf(open.length < maxOpen ? coming : undefined, first);
    if (event.kind === 'answered') {
      open.shift();
      if (first !== undefined) yield await first;
    } else if (event.kind === 'asked') {
      open.push(handled(answer(event.request)));
      coming = next();
    } else {
      if (event.kind === 'failed') open.push(handled(Promise.reject(event.error)));
      coming = undefined;
    }
  }
}

function firstOf<Request>(
  coming: Promise<Event<Request>> | undefined,
  first: Promise<unknown> | undefined,
): Promise<Event<Request>> {
  const answered = first?.then((): Event<Request> => ({ kind: 'answered' }));
  if (coming !== undefined && answered !== undefined) return Promise.race([answered, coming]);
  const only = answered ?? coming;
  if (only !== undefined) return only;
  throw new Error('nothing to wait for');
}

/** Prevents an unhandled rejection after the client has disconnected or an earlier request has failed. */
function handled<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => {});
  return promise;
}
