import type { SimpleTokenStore } from '../auth/tokens.ts';
import type { Clock } from '../clock.ts';
import type { Disk } from '../disk.ts';
import type { DriverOptions } from '../driver/parts.ts';
import type { ConsensusLimits } from '../driver/raft-consensus.ts';
import type { ClusterError } from '../errors.ts';
import { defaultMaxLogBytes } from '../log/limits.ts';
import type { Log } from '../log/log.ts';
import type { Logger } from '../logger.ts';
import type { Metrics } from '../metrics.ts';
import type { AccessDeclaration, Member } from '../operations/action.ts';
import { defaultWindowBytes } from '../peers/limits.ts';
import type { PeerNetwork } from '../peers/network.ts';
import { Raft } from '../raft/raft.ts';
import type { CompactionPace } from './compactor.ts';
import type { DataDir, MemberIdentity } from './data/folder.ts';
import type { MemberLookup } from './known-members.ts';
import type { MemberState } from './state.ts';

// Options and default settings of a replica.

export interface ReplicaOptions {
  readonly dir: DataDir;
  readonly identity: MemberIdentity;
  /** On a first start: the members of the new cluster, or of the cluster to join. */
  readonly initialMembers: readonly Member[];
  /** Whether this member joins an existing cluster without data, and needs that cluster's state. */
  readonly isJoining?: boolean;
  /** See KnownMembers. */
  readonly lookUpMembers?: MemberLookup;
  /** Like `lookUpMembers`, but accepts responses from members of any cluster. */
  readonly lookUpAnyCluster?: MemberLookup;
  /** Asks these members which of them leads. */
  readonly findLeader?: (members: readonly Member[]) => Promise<Member | undefined>;
  /** --force-new-cluster */
  readonly forceNewCluster?: boolean;
  readonly access: AccessDeclaration | undefined;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** See DriverOptions. */
  readonly snapshotEntries: number;
  /** See DriverOptions. Default: 5000, as in etcd. */
  readonly catchUpEntries?: number;
  /** Simulations lower `windowBytes` and `maxLogBytes`, so that small entries reach these limits. */
  readonly windowBytes?: number;
  readonly maxLogBytes?: number;
  readonly compaction?: CompactionPace;
  readonly disk: Disk;
  readonly network: PeerNetwork;
  readonly clock: Clock;
  /** This machine's time in Unix milliseconds, for the end dates of grants. Default: `Date.now`. */
  readonly wallTime?: () => number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  readonly tokens: SimpleTokenStore;
  readonly logger: Logger;
  readonly metrics?: Metrics;
  /** --warning-apply-duration */
  readonly slowApplyMs?: number;
  /** See BackendOptions.inline. */
  readonly inlineState?: boolean;
  /** Called when the disk has failed or an invariant is broken. The replica has stopped, and the process should end. */
  readonly onFailure: (error: ClusterError) => void;
}

/**
 * The uncommitted data that a leader accepts from its own clients. It accepts as much again from its followers, which
 * is a full window from each of eight.
 */
const maxUncommittedBytes = 8 * defaultWindowBytes;

export const consensusLimits = (electionMs: number): ConsensusLimits => ({
  electionMs,
  requestTimeoutMs: 5000 + 2 * electionMs,
  maxWaiting: 50_000,
  maxWaitingBytes: 2 * maxUncommittedBytes,
  sweepMs: 100,
});

export const driverOptions = ({
  heartbeatMs,
  snapshotEntries,
  catchUpEntries = 5000,
  windowBytes = defaultWindowBytes,
  maxLogBytes = defaultMaxLogBytes,
  slowApplyMs = 100,
}: ReplicaOptions): DriverOptions => ({
  tickMs: heartbeatMs,
  commitMs: 100,
  maxPendingBytes: 64 << 20,
  pauseApplyBytes: 256 << 20,
  snapshotEntries,
  catchUpEntries,
  maxLogBytes,
  windowBytes,
  maxInbox: 65_536,
  maxInboxBytes: 2 * maxUncommittedBytes,
  slowApplyMs,
});

export function createRaft(
  { identity, random, heartbeatMs, electionMs, windowBytes = defaultWindowBytes }: ReplicaOptions,
  log: Log,
  state: MemberState,
): Raft {
  return new Raft({
    id: identity.memberId,
    log,
    hardState: log.hardState(),
    membership: state.membership,
    applied: state.appliedIndex,
    electionTicks: Math.max(2, Math.round(electionMs / heartbeatMs)),
    heartbeatTicks: 1,
    random,
    maxAppendBytes: windowBytes / 8,
    maxInFlight: 256,
    maxInFlightBytes: windowBytes,
    maxUncommittedBytes,
    maxUnappliedBytes: windowBytes,
  });
}

/** A random start value, so that numbers from before a restart are not reused. */
export const randomCounterStart = (random: () => number): number => Math.floor(random() * 2 ** 47);
