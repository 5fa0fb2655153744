import type { ClusterId, Index, MemberId, Term } from './numbers.ts';
import type { Action, ActionOutcome, Caller } from './operations/action.ts';

/** The client's call for which an action is proposed. It is polled, which costs much less than an AbortSignal. */
export interface Requester {
  /** False once the call has ended: by its deadline, a cancellation or a closed connection. */
  readonly isWaiting: boolean;
}

/** The replicated log as api/ sees it; implemented by the driver. */
export interface Consensus {
  /**
   * Proposes an action, and resolves once it is applied on this member.
   *
   * Once the requester has stopped waiting, the action is neither sent nor repeated, and `cancelled` means that it will
   * never be applied. An action that was already sent still reports its outcome, so that a handler can undo it.
   * @param requester - omitted for the member's own actions
   * @throws {@link ClusterError} the error with which the applier refused the action; `no-leader`, `too-many-requests`,
   *   `request-too-large`, `timeout`, `stopped`, `cancelled`
   */
  propose(action: Action, caller: Caller | undefined, requester?: Requester): Promise<ActionOutcome>;
  /** Resolves once everything committed before the call is applied here (read index, thesis 6.4). */
  linearize(signal?: AbortSignal): Promise<void>;
  /**
   * Transfers leadership from this member, and resolves once the other member leads.
   * @throws {@link ClusterError} `timeout-leader-transfer`, `cancelled`, `stopped`
   */
  moveLeader(to: MemberId, signal: AbortSignal): Promise<void>;
  status(): ConsensusStatus;
}

export interface ConsensusStatus {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** 0 if no leader is known. */
  readonly leader: MemberId;
  readonly term: Term;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
}
