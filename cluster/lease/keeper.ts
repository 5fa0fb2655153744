import type { Clock } from '../clock.ts';
import type { Consensus } from '../consensus.ts';
import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import { type LeaseId, type MemberId, noMember } from '../numbers.ts';
import type { Caller } from '../operations/action.ts';
import type { Lease } from './leases.ts';
import {
  ConfirmedLeadership,
  decodeLeaseRequests,
  decodeLeaseResponses,
  encodeLeaseRequests,
  encodeLeaseResponses,
  handleLeaseRequests,
  type LeaseHandlerDependencies,
  type LeaseRequest,
} from './requests.ts';

interface KeeperParts extends Omit<LeaseHandlerDependencies, 'leadership'> {
  readonly consensus: Pick<Consensus, 'linearize' | 'status'>;
  readonly ask: (leader: MemberId, requests: Uint8Array) => Promise<Uint8Array>;
  readonly clock: Clock;
  /** etcd uses 5 s plus twice the election timeout. */
  readonly timeoutMs: number;
  /**
   * How long a leader relies on one read index. It must not exceed the time by which a new leader extends every lease.
   */
  readonly certainMs: number;
}

interface Waiter {
  readonly request: LeaseRequest;
  readonly deadline: number;
  resolve(seconds: number | undefined): void;
  reject(error: unknown): void;
}

const maxBatch = 1000;
const maxWaiting = 50_000;
const retryMs = 50;
const holdMs = 100;

/** Transient errors: a retry may succeed with another leader, or with the same one a little later. */
const transientErrors: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  'no-leader',
  'not-leader',
  'leader-changed',
  'connection-failed',
  'cancelled',
  'timeout',
  'timeout-leader-failure',
  'timeout-connection-lost',
  'stopped',
]);

/**
 * Keeps leases alive and returns their remaining time. Both depend on the leader's clock and are not in the log.
 * Requests made in the same turn form one batch, for which leadership is confirmed once; other members send their batch
 * to the leader as one message.
 */
export class LeaseKeeper {
  readonly #parts: KeeperParts;
  readonly #leadership: ConfirmedLeadership;
  /**
   * The batches that wait for a leader's response: the function that rejects each, and the leader that it was sent to.
   */
  readonly #unanswered = new Map<(error: ClusterError) => void, MemberId>();
  #queue: Waiter[] = [];
  #waiting = 0;
  #sendIsDue = false;
  #underWay = 0;
  #heldUntil = 0;
  #isHeld = false;
  #refusal: ClusterError | undefined;

  constructor(parts: KeeperParts) {
    this.#parts = parts;
    this.#leadership = new ConfirmedLeadership(parts);
  }

  /**
   * Renews a lease. Returns its time to live in seconds; undefined when it does not exist.
   * @throws {@link ClusterError} `permission-denied`, `auth-old-revision`, `user-empty`, `no-leader`, `timeout`,
   *   `too-many-requests`, `stopped`
   */
  renew(id: LeaseId, caller: Caller | undefined): Promise<number | undefined> {
    return this.#ask({ kind: 'renew', id, caller });
  }

  /**
   * Returns a lease's remaining seconds, rounded down; undefined when it does not exist.
   * @throws The errors of `renew`
   */
  remaining(id: LeaseId): Promise<number | undefined> {
    return this.#ask({ kind: 'remaining', id, caller: undefined });
  }

  /** Sorts leases by expiry time on the leader. Other members do not know the times and keep the order. */
  inOrder(leases: readonly Lease[]): readonly Lease[] {
    return this.#parts.deadlines.inOrder(leases);
  }

  /**
   * Answers requests from another member that considers this one the leader.
   * @throws {@link ClusterError} `not-leader`
   */
  async answer(requests: Uint8Array): Promise<Uint8Array> {
    return encodeLeaseResponses(await this.#asLeader(decodeLeaseRequests(requests)));
  }

  /**
   * Call on every leader change. Repeats the batches that were sent to a previous leader, which might otherwise hang
   * until their leases expire.
   */
  leaderIs(leader: MemberId): void {
    if (leader === noMember) return;
    for (const [reject, sentTo] of this.#unanswered)
      if (sentTo !== leader) reject(new ClusterError('leader-changed', 'the leader has changed'));
  }

  /** Rejects all new requests at once, and waiting ones when they are next processed. */
  stop(reason: ClusterError): void {
    this.#refusal = reason;
  }

  async #ask(request: LeaseRequest): Promise<number | undefined> {
    if (this.#refusal !== undefined) throw this.#refusal;
    if (this.#waiting >= maxWaiting)
      throw new ClusterError('too-many-requests', `${this.#waiting} lease requests are waiting`);
    const deadline = this.#parts.clock.now() + this.#parts.timeoutMs;
    this.#waiting += 1;
    try {
      return await new Promise<number | undefined>((resolve, reject) => {
        this.#enqueue([{ request, deadline, resolve, reject }]);
      });
    } finally {
      this.#waiting -= 1;
    }
  }

  #enqueue(waiters: readonly Waiter[]): void {
    this.#queue.push(...waiters);
    this.#sendSoon();
  }

  #sendSoon(): void {
    if (this.#sendIsDue) return;
    this.#sendIsDue = true;
    this.#parts.clock.immediate(() => {
      this.#sendIsDue = false;
      this.#send();
    });
  }

  /**
   * Sends the queued requests as a batch. While an earlier batch is unanswered, they wait, but for at most `holdMs`.
   */
  #send(): void {
    const { clock } = this.#parts;
    if (this.#queue.length === 0) return;
    if (this.#underWay > 0 && clock.now() < this.#heldUntil) {
      if (!this.#isHeld) clock.after(holdMs, () => this.#release());
      this.#isHeld = true;
      return;
    }
    const batch = this.#queue.splice(0, maxBatch);
    this.#underWay += 1;
    this.#heldUntil = clock.now() + holdMs;
    void this.#settle(batch).then(() => {
      this.#underWay -= 1;
      this.#send();
    });
    if (this.#queue.length > 0) this.#sendSoon();
  }

  #release(): void {
    this.#isHeld = false;
    this.#send();
  }

  async #settle(batch: readonly Waiter[]): Promise<void> {
    try {
      const answers = await this.#answersTo(batch.map(({ request }) => request));
      const ending: Waiter[] = [];
      for (const [at, waiter] of batch.entries()) {
        const answer = answers[at];
        if (answer === undefined || answer.kind === 'ending') ending.push(waiter);
        else if (answer.kind === 'refused') waiter.reject(answer.error);
        else waiter.resolve(answer.seconds);
      }
      if (ending.length > 0) this.#again(ending, new ClusterError('timeout', 'an expired lease is not revoked yet'));
    } catch (error) {
      if (error instanceof ClusterError && transientErrors.has(error.code)) this.#again(batch, error);
      else for (const waiter of batch) waiter.reject(error);
    }
  }

  async #answersTo(requests: readonly LeaseRequest[]) {
    const { consensus, ask } = this.#parts;
    const { leader, memberId } = consensus.status();
    if (leader === noMember) throw new ClusterError('no-leader', 'there is no leader');
    if (leader === memberId) return this.#whileLeading(leader, this.#asLeader(requests));
    const answers = decodeLeaseResponses(await this.#whileLeading(leader, ask(leader, encodeLeaseRequests(requests))));
    // If the leader found a caller's identity outdated, this member has to identify the caller again. So it first
    // applies the changes of users and roles that the leader has applied.
    const isStale = answers.some((answer) => answer.kind === 'refused' && answer.error.code === 'auth-old-revision');
    if (isStale) await consensus.linearize();
    return answers;
  }

  #whileLeading<Response>(leader: MemberId, response: Promise<Response>): Promise<Response> {
    return new Promise((resolve, reject) => {
      this.#unanswered.set(reject, leader);
      void response.then(resolve, reject).then(() => this.#unanswered.delete(reject));
    });
  }

  #asLeader(requests: readonly LeaseRequest[]) {
    return handleLeaseRequests({ leadership: this.#leadership, ...this.#parts }, requests);
  }

  #again(waiters: readonly Waiter[], error: ClusterError): void {
    const { clock } = this.#parts;
    const refusal = this.#refusal;
    const late = waiters.filter(({ deadline }) => refusal !== undefined || deadline <= clock.now() + retryMs);
    for (const { reject } of late) reject(refusal ?? timeoutOf(error));
    const rest = waiters.filter((waiter) => !late.includes(waiter));
    if (rest.length > 0) clock.after(retryMs, () => this.#enqueue(rest));
  }
}

/** The error for a request that timed out: there is no leader, or no response came. */
const timeoutOf = (error: ClusterError): ClusterError =>
  error.code === 'no-leader' || error.code.startsWith('timeout')
    ? error
    : new ClusterError('timeout', `no leader answered: ${error.message}`, { cause: error });
