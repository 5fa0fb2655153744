import { join } from 'node:path';
import type { ApplyResult } from '../apply/applier.ts';
import type { Cancel } from '../clock.ts';
import { Driver } from '../driver/driver.ts';
import type { Leadership } from '../driver/parts.ts';
import { RaftConsensus } from '../driver/raft-consensus.ts';
import { LinearizableReads } from '../driver/reads.ts';
import { SnapshotFiles } from '../driver/snapshots.ts';
import { ClusterError, hasCode } from '../errors.ts';
import { LeaseDeadlines, type LeaseKeeper, type Lessor } from '../lease/index.ts';
import { Log } from '../log/log.ts';
import { Maintenance } from '../maintenance/index.ts';
import { Metrics } from '../metrics.ts';
import { formatHexId, type MemberId, noMember } from '../numbers.ts';
import { PendingProposals } from '../proposals.ts';
import { ClusterTime } from './cluster-time.ts';
import { Compactor } from './compactor.ts';
import { decodeIdentity } from './data/folder.ts';
import { DataIdStore, newDataId } from './data/ids.ts';
import { DataIdCheck } from './data-id-check.ts';
import { GrantExpiry } from './grant-expiry.ts';
import { KnownMembers } from './known-members.ts';
import { createLeaseServices } from './leasing.ts';
import {
  checkLogCoversApplied,
  forceNewCluster,
  openLog,
  rejectForceIfLeaderExists,
  restoreInitialMembers,
} from './log-opening.ts';
import { createSlowApplyLogger } from './logs/slow-applies.ts';
import { proposeUntilApplied } from './own-proposals.ts';
import { type LearnerReadiness, learnerReadiness } from './peer-pages.ts';
import { memberRemovedError, RemovalDetector } from './removal.ts';
import {
  consensusLimits,
  createRaft,
  driverOptions,
  type ReplicaOptions,
  randomCounterStart,
} from './replica-options.ts';
import { MemberState } from './state.ts';

/** Interval at which the first member of a new cluster campaigns until there is a leader. */
const firstCampaignMs = 20;

/**
 * Log, state and raft of one member, with the driver that connects them. Talks to peers through the given network and
 * knows nothing about clients.
 */
export class Replica {
  readonly state: MemberState;
  readonly consensus: RaftConsensus;
  readonly maintenance: Maintenance;
  readonly leaseKeeper: LeaseKeeper;
  readonly compactor: Compactor;
  /** Resolves once the cluster's initial users and roles are applied here. No client may be served before. */
  readonly bootstrapped: Promise<void>;
  readonly #options: ReplicaOptions;
  readonly #log: Log;
  readonly #lessor: Lessor;
  readonly #expiry: GrantExpiry;
  readonly #driver: Driver;
  readonly #proposals: PendingProposals;
  readonly #isNew: boolean;
  #cancelCampaign: Cancel = () => {};
  #halted = false;
  /** Resolves `bootstrapped`; undefined afterwards. */
  #noteBootstrapped: (() => void) | undefined;
  #bootstrapProposed = false;
  #isLearner = false;
  #isRemoved = false;
  #takesPart = false;
  readonly #removal: RemovalDetector;
  readonly #knownMembers: KnownMembers;
  readonly #dataIdCheck: DataIdCheck;
  /** Whether the other members have already accepted this member's data. */
  readonly #isAdmitted: boolean;

  /** @throws {@link ClusterError} `data-dir-refused`, `log-damaged`, `store-damaged`, `disk-full` */
  static async open(options: ReplicaOptions): Promise<Replica> {
    const { dir, identity, initialMembers, tokens, disk, metrics = new Metrics() } = options;
    const proposals = new PendingProposals(identity.memberId, randomCounterStart(options.random), metrics);
    let replica: Replica | undefined;
    const onChanged = (): void => {
      replica?.checkBootstrap();
      replica?.compactor.wake();
    };
    const onApplied = ({ proposal, outcome }: ApplyResult) => {
      proposals.settle(proposal, outcome);
      onChanged();
    };
    const onMembers = () => replica?.membersChanged();
    const deadlines = new LeaseDeadlines(() => options.clock.now());
    const inline = options.inlineState ?? false;
    const state = await MemberState.open(dir, {
      tokens,
      leaseFollower: deadlines,
      onApplied,
      onWritten: (work) => replica?.charge(work),
      onReplaced: onChanged,
      memberId: identity.memberId,
      onMembers,
      metrics,
      inline,
      clock: options.clock,
    });
    try {
      // The log is created last: when it exists, the state is complete.
      const isFirstStart = state.appliedIndex === 0 && !(await Log.exists(disk, dir.log));
      if (isFirstStart && options.isJoining) await state.initialiseJoining(initialMembers);
      else if (isFirstStart) await state.initialise(initialMembers);
      const withData = { data: newDataId(options.random), ...identity };
      const { log, isNew } = await openLog(disk, dir, withData, state.membership, state.appliedIndex);
      await restoreInitialMembers(state, log, initialMembers, dir);
      const snapshots = new SnapshotFiles(dir.snapshots, state, log);
      await snapshots.finishInterrupted();
      checkLogCoversApplied(log, state.appliedIndex, dir);
      if (options.forceNewCluster) {
        const others = state.members.list().filter(({ id }) => id !== identity.memberId);
        rejectForceIfLeaderExists(await options.findLeader?.(others));
        await forceNewCluster(log, state, identity.memberId);
        options.logger.warn('--force-new-cluster removes all other members; start without it from now on', {
          removed: others.map(({ id, name }) => name || formatHexId(id)),
        });
      }
      const dataIds = await DataIdStore.open(disk, dir.log);
      replica = new Replica(options, { state, deadlines, log, isNew, dataIds, snapshots, proposals, metrics });
      return replica;
    } catch (error) {
      await state.close();
      throw error;
    }
  }

  private constructor(
    options: ReplicaOptions,
    parts: {
      state: MemberState;
      deadlines: LeaseDeadlines;
      log: Log;
      isNew: boolean;
      dataIds: DataIdStore;
      snapshots: SnapshotFiles;
      proposals: PendingProposals;
      metrics: Metrics;
    },
  ) {
    const { identity, clock, random, logger, network, electionMs } = options;
    const { state, deadlines, log, isNew, dataIds, snapshots, proposals, metrics } = parts;
    this.#options = options;
    this.state = state;
    this.#log = log;
    this.#isNew = isNew;
    this.#proposals = proposals;
    const reads = new LinearizableReads(randomCounterStart(random), 500, metrics);
    this.#driver = new Driver(
      {
        raft: createRaft(options, log, state),
        log,
        machine: state,
        network,
        snapshots,
        reads,
        clock,
        logger,
        metrics,
        onSlowApply: createSlowApplyLogger(logger, metrics, options.slowApplyMs ?? 100),
        awaited: (id) => proposals.has(id),
        awaitedBytes: () => proposals.bytes,
        withdrawIfUnwanted: (id) => proposals.withdrawIfUnwanted(id),
        refuse: (id) => proposals.settle(id, new ClusterError('too-many-requests', 'too many uncommitted proposals')),
        abandon: (id) => proposals.abandon(id),
        suspectDamage: () => this.maintenance.suspectDamage(),
        onLeadership: (leadership) => this.#leadershipChanged(leadership),
        onFailure: (error) => this.#failed(error),
      },
      driverOptions(options),
    );
    const { clusterId, memberId } = identity;
    const voters = (): MemberId[] => state.members.list().flatMap(({ id, isLearner }) => (isLearner ? [] : [id]));
    const connections = { connectedMs: (id: MemberId) => network.connectedMs(id), voters };
    this.consensus = new RaftConsensus(
      { driver: this.#driver, machine: state, proposals, reads, clock, clusterId, memberId, connections, metrics },
      consensusLimits(electionMs),
    );
    this.maintenance = new Maintenance({
      view: () => state.view(),
      term: () => this.leadership.term,
      folder: join(options.dir.snapshots, 'outgoing'),
      metrics,
      onDamage: (error) => this.#driver.fail(error),
    });
    const { lessor, keeper } = createLeaseServices({
      state,
      deadlines,
      consensus: this.consensus,
      network,
      clock,
      logger,
      electionMs,
      timeoutMs: consensusLimits(electionMs).requestTimeoutMs,
      metrics: metrics.leases,
    });
    this.#lessor = lessor;
    this.leaseKeeper = keeper;
    const peers = (): MemberId[] => voters().filter((id) => id !== memberId);
    const time = new ClusterTime({ clock, network, peers, wallTime: options.wallTime ?? Date.now });
    const nextId = () => proposals.nextId();
    this.#expiry = new GrantExpiry({ auth: state.auth, driver: this.#driver, time, clock, logger, nextId });
    this.bootstrapped = new Promise((resolve) => {
      this.#noteBootstrapped = resolve;
    });
    this.checkBootstrap();
    const { lookUpMembers = async () => [] } = options;
    this.#knownMembers = new KnownMembers(memberId, state, network, clock, lookUpMembers);
    const { data = '' } = decodeIdentity(log.identity);
    const hasRun = log.hardState().term > 0 || log.lastIndex() > 0 || data === '';
    this.#isAdmitted = hasRun || dataIds.isConfirmed;
    this.#dataIdCheck = new DataIdCheck({
      self: { id: memberId, name: identity.name },
      hasRun,
      data,
      dataIds,
      state,
      knownMembers: this.#knownMembers,
      network,
      clock,
      logger,
      lookUpAnyCluster: options.lookUpAnyCluster,
    });
    const others = () => state.members.list().filter(({ id }) => id !== memberId);
    this.#removal = new RemovalDetector({
      clock,
      electionMs,
      others,
      findRemaining: (informed) => this.#knownMembers.findRemaining(informed),
      isLeader: () => this.leadership.role === 'leader',
      onEnd: () => this.#failed(memberRemovedError(identity)),
    });
    this.compactor = new Compactor(
      { clock, state, onFailure: (error) => this.#driver.fail(error) },
      options.compaction,
    );
    this.compactor.wake();
  }

  get leadership(): Leadership {
    return this.#driver.leadership;
  }

  get isLearner(): boolean {
    return this.#isLearner;
  }

  /** Whether this member was removed; it then stops soon. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  get pendingProposals(): number {
    return this.#proposals.size;
  }

  /**
   * Returns the state file's free space to the file system.
   * @throws {@link ClusterError} `disk-full`, `stopped`
   */
  async defragment(): Promise<void> {
    const { logger } = this.#options;
    const before = this.state.size;
    logger.info('starting defragmentation', { size: before });
    try {
      await this.state.defragment();
    } catch (error) {
      // The failure is logged, because the caller may have disconnected by now.
      logger.warn('failed to defragment', { error });
      if (!hasCode(error, 'disk-full')) this.maintenance.suspectDamage();
      throw error;
    }
    logger.info('finished defragmentation', { size: this.state.size, 'size-before': before });
  }

  /** Asks the leader to transfer leadership to a member; it may not succeed. */
  transferLeadership(to: MemberId): void {
    this.#driver.transferLeadership(to);
  }

  /** Whether the learner may be promoted; only known while this member leads. */
  learner(id: MemberId): LearnerReadiness {
    return learnerReadiness(this.#driver.status(), id, this.#options.identity.memberId);
  }

  start(): void {
    const { network } = this.#options;
    network.onRemoved((by) => {
      this.#removal.confirm(by);
      this.#leave();
    });
    network.onStranger((stranger) => void this.#knownMembers.stranger(stranger));
    if (this.#isAdmitted) this.#takePart();
    else this.#introduce();
  }

  #introduce(): void {
    // Until it is admitted, the member answers requests, but drops raft's messages as if they were lost.
    this.#options.network.onMessages(() => {});
    this.membersChanged();
    this.#dataIdCheck.admitted().then(
      () => this.#takePart(),
      (error: unknown) => this.#driver.fail(error),
    );
  }

  #takePart(): void {
    if (this.#halted) return;
    this.#takesPart = true;
    this.membersChanged();
    this.#driver.start();
    this.#expiry.start();
    if (this.#isAlone) this.#driver.campaign();
    else if (this.#isNew && !this.#options.isJoining && this.#isFirst) this.#campaignUntilThereIsALeader();
  }

  async close(): Promise<void> {
    // The driver stops first, because the last entries that it applies may start timers in the other parts.
    const stopping = this.#driver.stop();
    this.#halt(new ClusterError('stopped', 'this member is stopping'));
    try {
      await stopping;
    } finally {
      await this.#log.close();
      await this.state.close();
    }
  }

  #halt(reason: ClusterError): void {
    this.consensus.stop(reason);
    this.leaseKeeper.stop(reason);
    this.#halted = true;
    this.#lessor.stop();
    this.#expiry.stop();
    this.compactor.stop();
    this.#cancelCampaign();
    this.#removal.cancel();
    this.#dataIdCheck.stop();
  }

  /** Charges a write's work to the background jobs that must keep pace with writes; see `WriteDebt`. */
  charge(work: number): void {
    this.state.watches.charge(work);
    this.compactor.charge(work);
    this.#lessor.charge(work);
  }

  membersChanged(): void {
    const { identity } = this.#options;
    const { members } = this.state;
    this.#knownMembers.update();
    this.#isLearner = members.member(identity.memberId)?.isLearner ?? false;
    if (members.removed.has(identity.memberId)) this.#leave();
  }

  #leave(): void {
    this.#isRemoved = true;
    this.consensus.leave();
    // A member that never participated stops at once: its vote is not needed, and it must not form a cluster with other
    // removed members.
    if (!this.#takesPart && !this.#halted) this.#failed(memberRemovedError(this.#options.identity));
    if (this.#takesPart && this.#removal.begin())
      this.#options.logger.warn('this member was removed from the cluster and will stop');
  }

  checkBootstrap(): void {
    if (this.#noteBootstrapped === undefined || !this.state.auth.bootstrapped) return;
    this.#noteBootstrapped();
    this.#noteBootstrapped = undefined;
  }

  /** Whether this member is the only voter, so that it wins any election. */
  get #isAlone(): boolean {
    const { voters, outgoing } = this.state.membership;
    return outgoing.length === 0 && voters.length === 1 && voters[0] === this.#options.identity.memberId;
  }

  /**
   * Whether this member campaigns at once in a new cluster, without an election timeout. Only the member with the
   * lowest id does, because otherwise they would split the vote.
   */
  get #isFirst(): boolean {
    const { identity, initialMembers } = this.#options;
    return initialMembers.every(({ id }) => id >= identity.memberId);
  }

  #campaignUntilThereIsALeader(): void {
    if (this.leadership.leader !== noMember || this.leadership.term > 1) return;
    this.#driver.campaign();
    this.#cancelCampaign = this.#options.clock.after(firstCampaignMs, () => this.#campaignUntilThereIsALeader());
  }

  #leadershipChanged({ role, term, leader }: Leadership): void {
    const { logger, identity, clock, access } = this.#options;
    logger.info('raft state changed', {
      'local-member-id': identity.memberId,
      role,
      term,
      leader: leader === noMember ? 'none' : formatHexId(leader),
    });
    this.consensus.leaderIs(leader);
    this.leaseKeeper.leaderIs(leader);
    this.#lessor.leadsIn(role === 'leader' ? term : undefined);
    if (role !== 'leader' || this.state.auth.bootstrapped || this.#bootstrapProposed) return;
    this.#bootstrapProposed = true;
    void proposeUntilApplied({ consensus: this.consensus, clock, logger }, { kind: 'bootstrap', access });
  }

  #failed(error: ClusterError): void {
    // Pending writes may or may not be durable. So clients are told that this member stopped, and not the disk's error.
    this.#halt(new ClusterError('stopped', 'this member is stopping after an error', { cause: error }));
    this.#options.onFailure(error);
  }
}
