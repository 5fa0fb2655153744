import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Alarms } from '../alarms/alarms.ts';
import { Applier, type ApplyResult, operationNames } from '../apply/applier.ts';
import { createWatchAuthorizer } from '../apply/permissions.ts';
import { Auth } from '../auth/auth.ts';
import type { SimpleTokenStore } from '../auth/tokens.ts';
import type { ByteSource } from '../byte-source.ts';
import type { Clock } from '../clock.ts';
import type { StateMachine } from '../driver/machine.ts';
import { ClusterError } from '../errors.ts';
import { type LeaseObserver, Leases } from '../lease/index.ts';
import { DowngradeState } from '../members/downgrade.ts';
import { Members } from '../members/members.ts';
import { type LeaseMetrics, Metrics } from '../metrics.ts';
import type { Index, MemberId, Revision } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { Change } from '../operations/kv.ts';
import type { Entry, Membership, SnapshotMetadata } from '../raft/types.ts';
import { Backend, type BackendOptions, type StateView } from '../store/index.ts';
import { WatchHub } from '../watch/index.ts';
import { workOf } from '../write-debt.ts';
import type { DataDir } from './data/folder.ts';
import { KvProxy } from './keys.ts';

interface StateOptions {
  /** See ApplierOptions.memberId. */
  readonly memberId?: MemberId;
  readonly tokens: SimpleTokenStore;
  readonly leaseFollower: LeaseObserver;
  readonly metrics?: Metrics;
  /** Called for every entry with a command, right after it was applied. */
  readonly onApplied: (applied: ApplyResult) => void;
  /** Called after an entry that has put keys or granted a lease, with the work that it adds; see WriteDebt. */
  readonly onWritten?: (work: number) => void;
  /** Called when an installed snapshot has replaced the whole state. */
  readonly onReplaced: () => void;
  /** Called when the members have changed, by an entry or a snapshot. */
  readonly onMembers?: () => void;
  /** See BackendOptions.inline. */
  readonly inline?: boolean;
  readonly clock: Pick<Clock, 'immediate' | 'paced'>;
}

/**
 * The replicated state of one member: everything stored in the tables of the store, as the state machine that raft
 * drives.
 */
export class MemberState implements StateMachine {
  readonly keys: KvProxy;
  readonly auth: Auth;
  readonly leases: Leases;
  readonly members: Members;
  readonly alarms: Alarms;
  readonly downgrade: DowngradeState;
  readonly watches: WatchHub;
  readonly applier: Applier;
  readonly #backendOptions: BackendOptions;
  readonly #options: StateOptions;
  readonly #metrics: Metrics;
  #backend: Backend;
  /** The last operation on the whole file. Such operations run one at a time. */
  #fileWork: Promise<unknown> = Promise.resolve();
  #membersSeen = 0;
  /** The background work that the current entry has added; see `WriteDebt`. */
  #work = 0;

  /** @throws {@link ClusterError} `store-damaged`, `disk-full` */
  static async open({ store }: DataDir, options: StateOptions): Promise<MemberState> {
    const backendOptions = { path: join(store, 'data.mdb'), inline: options.inline ?? false };
    return new MemberState(await Backend.open(backendOptions), backendOptions, options);
  }

  private constructor(backend: Backend, backendOptions: BackendOptions, options: StateOptions) {
    const { tokens, leaseFollower, clock, metrics = new Metrics() } = options;
    this.#backend = backend;
    this.#backendOptions = backendOptions;
    this.#options = options;
    this.#metrics = metrics;
    this.leases = new Leases(backend.table, counting(leaseFollower, metrics.leases));
    this.keys = new KvProxy(backend.table, {
      leaseExists: (id) => this.leases.has(id),
      onChange: (at, change) => this.#noteChange(at, change),
      metrics: metrics.keys,
    });
    this.auth = new Auth(backend.table, tokens);
    this.watches = new WatchHub({ history: this.keys, grants: createWatchAuthorizer(this.auth), clock });
    this.members = new Members(backend.table);
    this.#membersSeen = this.members.version;
    this.alarms = new Alarms(backend.table);
    this.downgrade = new DowngradeState(backend.table);
    this.applier = new Applier({
      memberId: options.memberId,
      backend: { transact: (index, work) => this.#backend.transact(index, work) },
      kv: this.keys,
      auth: this.auth,
      leases: this.leases,
      members: this.members,
      alarms: this.alarms,
      downgrade: this.downgrade,
    });
  }

  get appliedIndex(): Index {
    return this.#backend.appliedIndex;
  }

  get durableIndex(): Index {
    return this.#backend.durableIndex;
  }

  get pendingBytes(): number {
    return this.#backend.pendingBytes;
  }

  get membership(): Membership {
    return this.members.membership;
  }

  membershipAt(index: Index): Membership {
    return this.members.membershipAt(index);
  }

  /** Size of the file, and of the part in use, in bytes. */
  get size(): number {
    return this.#backend.size;
  }

  get sizeInUse(): number {
    return this.#backend.sizeInUse;
  }

  get openReads(): number {
    return this.#backend.openReads;
  }

  /** Sets the initial members on a member that has never run. Durable when it resolves. */
  async initialise(members: readonly Member[]): Promise<void> {
    this.#backend.transact(this.appliedIndex, () => this.members.initialise(members));
    await this.commit();
  }

  /** Like `initialise`, for a joining member. The list is replaced when it receives the cluster's state. */
  async initialiseJoining(members: readonly Member[]): Promise<void> {
    this.#backend.transact(this.appliedIndex, () => this.members.initialiseJoining(members));
    await this.commit();
  }

  apply(entry: Entry): void {
    assert.equal(entry.index, this.appliedIndex + 1, 'entries are applied one after the other');
    const began = performance.now();
    this.#work = 0;
    const applied = this.applier.apply(entry);
    if (applied?.action === 'lease-grant') this.#work += 1;
    if (this.#work > 0) this.#options.onWritten?.(this.#work);
    if (applied !== undefined) this.#noteApplied(applied, (performance.now() - began) / 1000);
    this.watches.checkGrants();
    if (applied !== undefined) this.#options.onApplied(applied);
    this.#noticeMembers();
  }

  /** Removes a slice of compacted revisions. Members may differ in their progress; no response depends on it. */
  compactStep(changes: number): void {
    if (!this.keys.compactionPending) return;
    this.#backend.transact(this.appliedIndex, () => this.keys.compactStep(changes));
  }

  async commit(): Promise<void> {
    const began = performance.now();
    await this.#backend.commit();
    this.#metrics.commitSeconds.observe((performance.now() - began) / 1000);
  }

  /** Everything applied so far, readable while more entries are applied. The caller must close it. */
  view(): Promise<StateView> {
    return this.#backend.view();
  }

  async withSnapshot(copyPath: string, use: (source: ByteSource, at: Index) => Promise<void>): Promise<void> {
    const began = performance.now();
    await this.#backend.withSnapshot(copyPath, use);
    this.#metrics.copySeconds.observe((performance.now() - began) / 1000);
  }

  /**
   * Returns the file's free pages to the file system. Reads and writes continue.
   * @throws {@link ClusterError} `disk-full`
   */
  defragment(): Promise<void> {
    return this.#inTurn(() => this.#defragment());
  }

  async #defragment(): Promise<void> {
    const began = performance.now();
    this.#metrics.defragmenting = 1;
    try {
      await this.#backend.defragment();
      this.#metrics.defragmentSeconds.observe((performance.now() - began) / 1000);
    } finally {
      this.#metrics.defragmenting = 0;
    }
  }

  /**
   * Replaces the state with a snapshot's file. Existing reads continue on the old file, which is unlinked but still
   * open.
   */
  replaceBy(file: string, mark: SnapshotMetadata): Promise<void> {
    return this.#inTurn(() => this.#replaceBy(file, mark));
  }

  async #replaceBy(file: string, mark: SnapshotMetadata): Promise<void> {
    const before = this.#backend;
    const verified = await Backend.install(this.#backendOptions.path, file);
    this.#backend = await Backend.open(this.#backendOptions, verified);
    const tables = this.#backend.table;
    this.keys.reload(tables);
    this.leases.reload(tables);
    this.auth.reload(tables);
    this.members.reload(tables);
    this.alarms.reload(tables);
    this.downgrade.reload(tables);
    this.watches.reset();
    await before.close();
    this.#noticeMembers();
    this.#options.onReplaced();
    assert.equal(this.appliedIndex, mark.index, 'the copy ends where its mark says');
  }

  #noteChange(at: Revision, change: Change): void {
    if (!change.tombstone) this.#work += workOf(change);
    this.watches.note(at, change);
  }

  #noteApplied({ action, outcome }: ApplyResult, seconds: number): void {
    const name = operationNames[action];
    // As in etcd, compacting an already compacted revision does not count as a failure.
    const succeeded = !(outcome instanceof ClusterError) || outcome.code === 'compacted';
    if (name !== undefined) this.#metrics.applied(name, succeeded, seconds);
  }

  #noticeMembers(): void {
    if (this.members.version === this.#membersSeen) return;
    this.#membersSeen = this.members.version;
    this.#options.onMembers?.();
  }

  close(): Promise<void> {
    return this.#inTurn(() => this.#backend.close());
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#fileWork.then(work);
    this.#fileWork = turn.catch(() => {});
    return turn;
  }
}

const counting = (follower: LeaseObserver, counted: LeaseMetrics): LeaseObserver => ({
  granted(lease) {
    counted.granted += 1;
    counted.grantedSeconds.observe(lease.seconds);
    follower.granted(lease);
  },
  revoked(id) {
    counted.revoked += 1;
    follower.revoked(id);
  },
  replaced: () => follower.replaced(),
});
