import type { ProposalId } from './apply/command.js';
import type { Requester } from './consensus.js';
import { ClusterError } from './errors.js';
import { Metrics } from './metrics.js';
import type { MemberId } from './numbers.js';
import type { ActionOutcome } from './operations/action.js';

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
  // In order of deadline: the first one expires next.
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

  /** The size of their commands. */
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

  /** `deadline` is in the driver's clock and not earlier than the previous call's. Rejects with a ClusterError. */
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

  /** Ignores proposals of other members, and expired ones. */
  settle(id: ProposalId, result: ActionOutcome | ClusterError): void {
    if (id.proposer !== this.#proposer) return;
    const waiter = this.#waiters.get(id.sequence);
    if (waiter === undefined) return;
    this.#waiters.delete(id.sequence);
    this.#bytes -= waiter.bytes;
    if (result instanceof ClusterError) waiter.reject(result);
    else waiter.resolve(result);
  }

  /** An expired proposal may still be applied later; the error says so. */
  expire(now: number, refusal: () => ClusterError): void {
    for (const [sequence, waiter] of this.#waiters) {
      if (waiter.deadline > now) return;
      this.#reject(sequence, refusal());
    }
  }

  /** Fails a proposal as its timeout would, so that its client need not wait for that. */
  abandon({ sequence }: ProposalId): void {
    this.#reject(sequence, new ClusterError('timeout-leader-failure', 'the leader was lost before it answered'));
  }

  /** Fails a proposal whose requester has stopped waiting. Call only for one that is known not to be in the log. */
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
