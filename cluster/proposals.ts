import type { ProposalId } from './apply/command.ts';
import type { Requester } from './consensus.ts';
import { ClusterError } from './errors.ts';
import { Metrics } from './metrics.ts';
import type { MemberId } from './numbers.ts';
import type { ActionOutcome } from './operations/action.ts';

interface Waiter {
  readonly deadline: number;
  readonly bytes: number;
  readonly requester: Requester | undefined;
  resolve(outcome: ActionOutcome): void;
  reject(error: ClusterError): void;
}

/** Callers waiting for their entry to be applied on this member, by the proposal id in the entry. */
export class PendingProposals {
  readonly #proposer: MemberId;
  // The waiters are in the order of their deadlines, so the first expires next.
  readonly #waiters = new Map<number, Waiter>();
  readonly #metrics: Metrics;
  #sequence: number;
  #bytes = 0;

  /** `firstSequence` must be random at each start, so that entries proposed before a restart match no caller. */
  constructor(proposer: MemberId, firstSequence: number, metrics = new Metrics()) {
    this.#proposer = proposer;
    this.#sequence = firstSequence;
    this.#metrics = metrics;
  }

  get size(): number {
    return this.#waiters.size;
  }

  /** The total size of the waiting proposals' commands. */
  get bytes(): number {
    return this.#bytes;
  }

  has({ sequence }: ProposalId): boolean {
    return this.#waiters.has(sequence);
  }

  nextId(): ProposalId {
    this.#sequence += 1;
    return { proposer: this.#proposer, sequence: this.#sequence };
  }

  /**
   * Waits for a proposal's outcome, and rejects with a ClusterError. `deadline` is in the driver's clock, and must not
   * be earlier than the deadline of the previous call.
   */
  wait(
    { sequence }: ProposalId,
    bytes: number,
    deadline: number,
    requester: Requester | undefined,
  ): Promise<ActionOutcome> {
    return new Promise((resolve, reject) => {
      this.#waiters.set(sequence, { deadline, bytes, requester, resolve, reject });
      this.#bytes += bytes;
    });
  }

  /** Answers a proposal's caller. Proposals of other members, and expired proposals, are ignored. */
  settle(id: ProposalId, result: ActionOutcome | ClusterError): void {
    if (id.proposer !== this.#proposer) return;
    const waiter = this.#waiters.get(id.sequence);
    if (waiter === undefined) return;
    this.#waiters.delete(id.sequence);
    this.#bytes -= waiter.bytes;
    if (result instanceof ClusterError) waiter.reject(result);
    else waiter.resolve(result);
  }

  /** Fails the proposals whose deadline has passed. They may still be applied later, so the error must be a timeout. */
  expire(now: number, refusal: () => ClusterError): void {
    for (const [sequence, waiter] of this.#waiters) {
      if (waiter.deadline > now) return;
      this.#reject(sequence, refusal());
    }
  }

  /** Fails a proposal as its timeout would, so that its client need not wait for the timeout. */
  abandon({ sequence }: ProposalId): void {
    this.#reject(sequence, new ClusterError('timeout-leader-failure', 'the leader was lost before it answered'));
  }

  /**
   * Fails a proposal whose requester has stopped waiting. Call only for a proposal that is known not to be in the log.
   */
  withdrawIfUnwanted({ sequence }: ProposalId): void {
    const requester = this.#waiters.get(sequence)?.requester;
    if (requester === undefined || requester.isWaiting) return;
    this.#reject(sequence, new ClusterError('cancelled', 'the call has ended, so its write was not made'));
  }

  failAll(error: ClusterError): void {
    for (const sequence of [...this.#waiters.keys()]) this.#reject(sequence, error);
  }

  #reject(sequence: number, error: ClusterError): void {
    const waiter = this.#waiters.get(sequence);
    if (waiter === undefined) return;
    this.#waiters.delete(sequence);
    this.#bytes -= waiter.bytes;
    this.#metrics.proposalsFailed += 1;
    waiter.reject(error);
  }
}
