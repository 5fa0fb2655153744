import type { ClusterId, Index, MemberId, Term } from './numbers.js';
import type { Action, ActionOutcome, Caller } from './operations/action.js';

/** The replicated log as api/ sees it; implemented by the driver. */
export interface Consensus {
  /**
   * Resolves once the action is applied on this member. Rejects with a ClusterError: the reason for which apply refused
   * it, or no-leader, too-many-requests, request-too-large, timeout, stopped, cancelled.
   */
  propose(action: Action, caller: Caller | undefined, signal?: AbortSignal): Promise<ActionOutcome>;
  /** Resolves once everything committed before the call is applied here (read index, thesis 6.4). */
  linearize(signal?: AbortSignal): Promise<void>;
  /**
   * Transfers leadership from this member. Resolves once the other member leads; rejects with a ClusterError:
   * timeout-leader-transfer, cancelled, stopped.
   */
  moveLeader(to: MemberId, signal: AbortSignal): Promise<void>;
  status(): ConsensusStatus;
}

export interface ConsensusStatus {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  /** 0: unknown. */
  readonly leader: MemberId;
  readonly term: Term;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
}
