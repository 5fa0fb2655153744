import { encodeCommand } from '../apply/command.ts';
import type { Clock } from '../clock.ts';
import type { Consensus, ConsensusStatus, Requester } from '../consensus.ts';
import { ClusterError } from '../errors.ts';
import { majorityOf } from '../members/reconfiguration.ts';
import { Metrics } from '../metrics.ts';
import { type ClusterId, formatHexId, type MemberId, noMember } from '../numbers.ts';
import { type Action, type ActionOutcome, type Caller, entryKindOf } from '../operations/action.ts';
import { maxReplicatedEntryBytes } from '../peers/limits.ts';
import type { PendingProposals } from '../proposals.ts';
import type { Driver } from './driver.ts';
import type { StateMachine } from './machine.ts';
import type { LinearizableReads } from './reads.ts';

export interface ConsensusLimits {
  readonly electionMs: number;
  /** etcd uses 5 s plus twice the election timeout. */
  readonly requestTimeoutMs: number;
  /** Maximum number of waiting proposals, and of waiting reads. */
  readonly maxWaiting: number;
  /** Limit for the data of waiting proposals. The last one may exceed it. */
  readonly maxWaitingBytes: number;
  readonly sweepMs: number;
}

interface ConsensusParts {
  readonly driver: Driver;
  readonly machine: StateMachine;
  readonly proposals: PendingProposals;
  readonly reads: LinearizableReads;
  readonly clock: Clock;
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly connections: PeerConnections;
  readonly metrics?: Metrics;
}

const transferPollMs = 20;

/**
 * Implements Consensus on top of the driver. The number of waiting requests is limited, and each has a deadline and
 * gets a response.
 */
export class RaftConsensus implements Consensus {
  readonly #parts: ConsensusParts;
  readonly #limits: ConsensusLimits;
  readonly #metrics: Metrics;
  readonly #stopSweeping: () => void;
  #refusal: ClusterError | undefined;
  #isRemoved = false;
  #leader = noMember;
  #electedAt = Number.NEGATIVE_INFINITY;

  constructor(parts: ConsensusParts, limits: ConsensusLimits) {
    this.#parts = parts;
    this.#limits = limits;
    this.#metrics = parts.metrics ?? new Metrics();
    this.#stopSweeping = parts.clock.every(limits.sweepMs, () => this.#sweep());
  }

  async propose(action: Action, caller: Caller | undefined, requester?: Requester): Promise<ActionOutcome> {
    const { driver, proposals, clock } = this.#parts;
    const { requestTimeoutMs, maxWaitingBytes } = this.#limits;
    this.#admit(proposals.size);
    if (proposals.bytes >= maxWaitingBytes)
      throw new ClusterError('too-many-requests', `${proposals.bytes} bytes of writes are waiting; retry later`);
    const id = proposals.nextId();
    const data = encodeCommand({ proposal: id, caller, action });
    this.#checkReplicable(data);
    const now = clock.now();
    const outcome = proposals.wait(id, data.length, now + requestTimeoutMs, requester);
    driver.propose({
      kind: entryKindOf(action),
      id,
      data,
      forwardBy: now + requestTimeoutMs / 2,
      proposeBy: now + 0.85 * requestTimeoutMs,
    });
    return outcome;
  }

  async linearize(signal?: AbortSignal): Promise<void> {
    const { driver, reads, clock } = this.#parts;
    this.#admit(reads.size);
    const served = reads.wait(clock.now() + this.#limits.requestTimeoutMs, signal);
    driver.readWaits();
    return served;
  }

  async moveLeader(to: MemberId, signal: AbortSignal): Promise<void> {
    const { driver, clock, memberId, connections } = this.#parts;
    const deadline = clock.now() + this.#limits.requestTimeoutMs;
    driver.transferLeadership(to);
    while (driver.leadership.leader !== to) {
      if (this.#refusal !== undefined) throw this.#refusal;
      if (signal.aborted)
        throw new ClusterError('cancelled', 'the caller cancelled the transfer; it may still succeed');
      if (clock.now() >= deadline || (to !== memberId && connections.connectedMs(to) === 0)) {
        throw new ClusterError(
          'timeout-leader-transfer',
          `member ${formatHexId(to)} did not become leader: it may be unreachable or behind`,
        );
      }
      await new Promise<void>((resolve) => void clock.after(transferPollMs, resolve));
    }
  }

  status(): ConsensusStatus {
    const { driver, machine, clusterId, memberId } = this.#parts;
    const { leader, term } = driver.leadership;
    return { clusterId, memberId, leader, term, commitIndex: driver.commitIndex, appliedIndex: machine.appliedIndex };
  }

  /** Call on every leader change, so that a request that times out can name the change as the cause. */
  leaderIs(leader: MemberId): void {
    if (leader !== noMember && leader !== this.#leader) {
      this.#electedAt = this.#parts.clock.now();
      this.#metrics.leaderChanges += 1;
    }
    this.#leader = leader;
  }

  /**
   * Call when this member was removed. Later requests are rejected, because removed members could form a majority of
   * their own, whose writes would be lost.
   */
  leave(): void {
    this.#isRemoved = true;
  }

  /** Rejects all waiting and all later requests. */
  stop(reason: ClusterError): void {
    this.#refusal = reason;
    this.#stopSweeping();
    this.#parts.proposals.failAll(reason);
    this.#parts.reads.failAll(reason);
  }

  #admit(waiting: number): void {
    if (this.#refusal !== undefined) throw this.#refusal;
    if (this.#isRemoved) throw new ClusterError('stopped', 'this member was removed from the cluster');
    if (waiting >= this.#limits.maxWaiting)
      throw new ClusterError('too-many-requests', `${waiting} requests are waiting; retry later`, { waiting });
  }

  /** Refuses an entry that is too large for the peers. They would reject it, which would block all later entries. */
  #checkReplicable({ length }: Uint8Array): void {
    if (length <= maxReplicatedEntryBytes) return;
    const { voters, learners } = this.#parts.driver.status().membership;
    if (voters.length + learners.length === 1) return;
    throw new ClusterError('request-too-large', `replicated writes are limited to ${maxReplicatedEntryBytes} bytes`, {
      length,
    });
  }

  #sweep(): void {
    const { proposals, reads, clock } = this.#parts;
    proposals.expire(clock.now(), () => this.#proposalTimeout());
    reads.sweep(clock.now(), () => new ClusterError('timeout', this.#noAnswer));
  }

  get #noAnswer(): string {
    return `no answer within ${this.#limits.requestTimeoutMs} ms`;
  }

  /** Why a proposal timed out, as far as this member can tell. Distinguishes the same cases as etcd. */
  #proposalTimeout(): ClusterError {
    if (this.#leaderWasLost())
      return new ClusterError('timeout-leader-failure', `${this.#noAnswer}: the leader was lost meanwhile`);
    if (this.#connectionWasLost())
      return new ClusterError('timeout-connection-lost', `${this.#noAnswer}: a connection was lost`);
    return new ClusterError('timeout', this.#noAnswer);
  }

  /**
   * Whether the proposal was made within two election timeouts before the new leader's election, and so may have been
   * lost with the old leader.
   */
  #leaderWasLost(): boolean {
    const { electionMs, requestTimeoutMs } = this.#limits;
    const askedAt = this.#parts.clock.now() - requestTimeoutMs;
    return askedAt > this.#electedAt - 2 * electionMs && askedAt < this.#electedAt;
  }

  /** Whether the connection to the leader was lost; on the leader itself, the connection to a majority. */
  #connectionWasLost(): boolean {
    const { memberId, connections } = this.#parts;
    const isConnected = (id: MemberId): boolean =>
      id === memberId || connections.connectedMs(id) >= this.#limits.requestTimeoutMs;
    if (this.#leader === noMember) return false;
    if (this.#leader !== memberId) return !isConnected(this.#leader);
    const voters = connections.voters();
    return voters.filter(isConnected).length < majorityOf(voters.length);
  }
}

interface PeerConnections {
  /** How long the current connection to a member has existed, in ms; 0 without a connection. */
  connectedMs(id: MemberId): number;
  voters(): readonly MemberId[];
}
