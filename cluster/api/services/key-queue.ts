import { ClusterError } from '../../errors.ts';
import { type LeaseId, noLease, type Revision, revision } from '../../numbers.ts';
import type { Caller } from '../../operations/action.ts';
import {
  type Compare,
  deleteOperation,
  type KeyRange,
  type KeyValue,
  keysWithPrefix,
  type Operation,
  type OperationResult,
  putOperation,
  type Range,
  rangeOperation,
  type Txn,
} from '../../operations/kv.ts';
import type { Event } from '../../watch/index.ts';
import { int64ToNumber } from '../../wire/fields.ts';
import type { Header } from '../../wire/responses.ts';
import type { CallContext } from '../context.ts';
import { randomLeaseId } from './lease.ts';
import type { RequestRunner } from './request-runner.ts';
import { checkTxn } from './validation.ts';

/** A key in a queue. The order is given by `revision`, at which the key was created. */
export interface QueuedKey {
  readonly key: Uint8Array;
  readonly revision: Revision;
}

export interface KeyQueueEntry extends QueuedKey {
  readonly header: Header;
  readonly isFirst: boolean;
  /** The current value, if the lease already had a key in the queue. */
  readonly value: Uint8Array | undefined;
}

/** Limit for lock and election names, because the txn that enqueues a key contains the name five times. */
const maxNameBytes = 256 * 1024;

/**
 * The queue on which locks and elections are based, compatible with etcd's client library: keys `NAME/LEASE`
 * (hexadecimal), each attached to its lease. The key created first is the current holder, until it is deleted.
 *
 *     create   7  /lock/a1   the holder
 *              9  /lock/b2   waits for the deletion of /lock/a1
 *             12  /lock/c3   waits for the deletion of /lock/b2, so each deletion wakes one client
 *
 * All operations run with the caller's permissions, which must include reading and writing these keys.
 */
export class KeyQueue {
  readonly #runner: RequestRunner;
  readonly #context: CallContext;
  readonly #keys: KeyRange;

  /** @throws {@link ClusterError} `request-too-large` */
  constructor(runner: RequestRunner, name: Uint8Array, context: CallContext) {
    if (name.length > maxNameBytes)
      throw new ClusterError('request-too-large', `names are limited to ${maxNameBytes} bytes`);
    this.#runner = runner;
    this.#context = context;
    this.#keys = keysWithPrefix(Buffer.concat([name, Buffer.from('/')]));
  }

  /**
   * Adds a key for the lease, or finds the existing one.
   * @throws {@link ClusterError} `lease-not-found`
   */
  async enter(lease: LeaseId, value: Uint8Array): Promise<KeyQueueEntry> {
    const key = Buffer.concat([this.#keys.key, Buffer.from(lease.toString(16))]);
    const own = rangeOperation({ key });
    const first = this.#first();
    const { result, header } = await this.#propose({
      kind: 'txn',
      compare: [created(key, revision(0))],
      success: [{ ...putOperation(key, value), lease }, first],
      failure: [own, first],
    });
    const [mine, foremost] = result.results.map((each) => keyValueIn(each));
    const at = result.succeeded ? revision(int64ToNumber(header.revision)) : (mine?.createRevision ?? revision(0));
    const isFirst = foremost === undefined || foremost.createRevision === at;
    return { key, revision: at, header, isFirst, value: result.succeeded ? undefined : mine?.value };
  }

  /**
   * Waits until the key is first in the queue. Returns the header of a read that found it there.
   * @param lost - creates the error for the case that the key itself was deleted, for example with its lease
   * @throws {@link ClusterError} `cancelled`, when the client disconnects
   */
  async untilFirst(queued: QueuedKey, lost: () => ClusterError): Promise<Header> {
    for (;;) {
      const { own, before, header } = await this.#runner.readLinearized(this.#context, (caller) => ({
        own: this.#find(caller, rangeOperation({ key: queued.key })),
        before: this.#find(caller, this.#lastBefore(queued)),
        header: this.#runner.header(),
      }));
      if (own?.createRevision !== queued.revision) throw lost();
      if (before === undefined) return header;
      await this.#deletion([before.key, queued.key], revision(int64ToNumber(header.revision) + 1));
    }
  }

  /** Reads the first key of the queue, which belongs to the current holder. */
  async foremost(): Promise<{ readonly kv: KeyValue | undefined; readonly header: Header }> {
    return this.#runner.readLinearized(this.#context, (caller) => ({
      kv: this.#find(caller, this.#first()),
      header: this.#runner.header(),
    }));
  }

  /** Changes or deletes a key in the queue. Returns undefined when it no longer exists. */
  async change(queued: QueuedKey, operation: Operation): Promise<Header | undefined> {
    const { result, header } = await this.#propose(ifStillQueued(queued, operation));
    return result.succeeded ? header : undefined;
  }

  /**
   * Removes the key of a client that stopped waiting, so that others do not wait for it. If this fails, the key is
   * deleted when its lease expires.
   */
  async giveUp(queued: QueuedKey): Promise<void> {
    const deletion = ifStillQueued(queued, deleteOperation(queued.key));
    await this.#runner.cleanUp(deletion, this.#context).catch(() => undefined);
  }

  async #propose(txn: Txn) {
    checkTxn(txn, this.#runner.state.maxTxnOps);
    return this.#runner.propose(txn, 'txn', this.#context);
  }

  #find(caller: Caller | undefined, range: Range): KeyValue | undefined {
    const { permissions, kv } = this.#runner.state;
    permissions.checkRead(caller, range);
    return kv.range(range).kvs[0];
  }

  #first(): Range {
    return rangeOperation({ ...this.#keys, limit: 1, order: 'ascend', target: 'create' });
  }

  #lastBefore(queued: QueuedKey): Range {
    const maxCreateRevision = revision(queued.revision - 1);
    return rangeOperation({
      ...this.#keys,
      limit: 1,
      order: 'descend',
      target: 'create',
      maxCreateRevision,
      keysOnly: true,
    });
  }

  async #deletion(keys: readonly Uint8Array[], from: Revision): Promise<void> {
    const ranges = keys.map((key) => ({ key }));
    for await (const { events } of watchKeys(this.#runner, this.#context, { ranges, from, puts: false })) {
      if (events.length > 0) return;
    }
    throw new ClusterError('cancelled', 'the client disconnected');
  }
}

const created = (key: Uint8Array, at: Revision): Compare => ({
  key,
  result: 'equal',
  against: { target: 'create', number: at },
});

const ifStillQueued = (queued: QueuedKey, operation: Operation): Txn => ({
  kind: 'txn',
  compare: [created(queued.key, queued.revision)],
  success: [operation],
  failure: [],
});

const keyValueIn = (result: OperationResult): KeyValue | undefined =>
  result.kind === 'range' ? result.kvs[0] : undefined;

/** Returns the given lease, or grants one of 60 s for clients without one, as etcd's sessions do. */
export async function ensureLease(runner: RequestRunner, lease: LeaseId, context: CallContext): Promise<LeaseId> {
  if (lease !== noLease) return lease;
  const id = randomLeaseId();
  await runner.change({ kind: 'lease-grant', id, seconds: 60 }, context);
  return id;
}

export interface WatchKeysOptions {
  readonly ranges: readonly KeyRange[];
  readonly from: Revision;
  /** Whether to report puts. Deletions are always reported. */
  readonly puts: boolean;
}

/**
 * Watches keys for a handler that waits for changes, with the caller's permissions. Ends when the client disconnects.
 */
export async function* watchKeys(
  runner: RequestRunner,
  context: CallContext,
  { ranges, from, puts }: WatchKeysOptions,
): AsyncGenerator<{ readonly events: readonly Event[]; readonly revision: Revision }> {
  const { watches, permissions, authenticator } = runner.state;
  const stream = watches.open();
  const close = (): void => stream.close();
  context.signal.addEventListener('abort', close, { once: true });
  try {
    if (context.signal.aborted) return;
    await runner.read(context, (caller) => {
      const user = caller?.user ?? authenticator.certified(context);
      for (const range of ranges) permissions.checkRead(caller, range);
      for (const [at, range] of ranges.entries())
        stream.watch({ ...quiet, range, from, puts, id: BigInt(at + 1), user });
    });
    for await (const answer of stream) {
      if (answer.kind === 'events') yield answer;
      else if (answer.kind === 'denied') throw new ClusterError('permission-denied', 'the keys are no longer readable');
      // The watcher fell too far behind; the handler reads the current state of the keys instead.
      else if (answer.kind === 'compacted') yield { events: [], revision: answer.compacted };
    }
  } finally {
    stream.close();
    context.signal.removeEventListener('abort', close);
  }
}

const quiet = { deletions: true, previous: false, fragments: false, progress: false };
