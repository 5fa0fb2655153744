import type { ProposalId } from '../apply/command.ts';
import type { Clock } from '../clock.ts';
import type { ClusterError } from '../errors.ts';
import type { Log } from '../log/log.ts';
import type { Logger } from '../logger.ts';
import type { Metrics } from '../metrics.ts';
import type { MemberId, Term } from '../numbers.ts';
import type { PeerNetwork } from '../peers/network.ts';
import type { Raft } from '../raft/raft.ts';
import type { Entry, Role } from '../raft/types.ts';
import type { InboxLimits } from './inbox.ts';
import type { StateMachine } from './machine.ts';
import type { LinearizableReads } from './reads.ts';
import type { SnapshotFiles } from './snapshots.ts';
import type { LogCompactionOptions } from './state-commits.ts';

export interface DriverOptions extends LogCompactionOptions, InboxLimits {
  readonly tickMs: number;
  /** How long applied changes may wait before they are committed to disk. */
  readonly commitMs: number;
  /** With more uncommitted changes than this, a commit starts at once. */
  readonly maxPendingBytes: number;
  /** With more than this, further entries wait for a commit. */
  readonly pauseApplyBytes: number;
  /** Limit for the size of the proposals that a follower has forwarded and not applied yet. */
  readonly windowBytes: number;
  readonly slowApplyMs: number;
}

export interface DriverDependencies {
  readonly raft: Raft;
  readonly log: Log;
  readonly machine: StateMachine;
  readonly network: PeerNetwork;
  readonly snapshots: SnapshotFiles;
  readonly reads: LinearizableReads;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  awaited(id: ProposalId): boolean;
  /** The size of all proposals that are awaited. */
  awaitedBytes(): number;
  /**
   * Called for a proposal that is not in the log. If its client's call has ended, it is no longer awaited afterwards.
   */
  withdrawIfUnwanted(id: ProposalId): void;
  /** Called for a proposal that is not in the log, and will not be proposed. */
  refuse(id: ProposalId, reason: 'full'): void;
  /** Called for a proposal that was probably lost in a leader change, but cannot be repeated safely. */
  abandon(id: ProposalId): void;
  /** Called after a failure that may be caused by damage to this member's data file. */
  suspectDamage(): void;
  /** Called when an entry took longer to apply than `slowApplyMs`. */
  onSlowApply(entry: Entry, tookMs: number): void;
  /** Called after each turn that changed role, term or leader. */
  onLeadership(leadership: Leadership): void;
  /** Called once, when the disk has failed and the member must stop. */
  onFailure(error: ClusterError): void;
}

export interface Leadership {
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId;
}

export interface Proposal {
  readonly kind: 'command' | 'membership';
  readonly id: ProposalId;
  readonly data: Uint8Array;
  /**
   * The time at which a follower refuses the command if its forwarding window is still full, rather than let it time
   * out.
   */
  readonly forwardBy: number;
  /** The same deadline for the other windows. It is later, because a command that gets past those is applied sooner. */
  readonly proposeBy: number;
}
