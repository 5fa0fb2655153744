import type { Cancel } from '../clock.ts';
import { ClusterError, messageOf } from '../errors.ts';
import { RateLimitedLog } from '../logger.ts';
import { type Index, index, type MemberId, noMember } from '../numbers.ts';
import type { Entry, Message, RaftStatus, Ready, SnapshotMetadata } from '../raft/types.ts';
import { ApplySlices } from './apply-slices.ts';
import { ProposalBacklog } from './backlog.ts';
import { CommitNotices } from './commit-notices.ts';
import { Inbox } from './inbox.ts';
import { installSnapshot } from './installation.ts';
import type { DriverDependencies, DriverOptions, Leadership, Proposal } from './parts.ts';
import { SnapshotSender } from './snapshot-sending.ts';
import { StateCommitter } from './state-commits.ts';
import { TurnScheduler } from './turns.ts';

const contradiction = "the leader's log contradicts an entry that is committed here";
const stalledDisk = "transferring leadership because this member's disk has stalled";
const lateHeartbeat =
  'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk';

/**
 * The loop that drives the Raft state machine. Messages, proposals, reads, ticks and finished writes are queued and
 * handled together in one turn, so that a burst becomes one batch: one append, one message per peer, one sync.
 */
export class Driver {
  readonly #parts: DriverDependencies;
  readonly #options: DriverOptions;
  readonly #commits: StateCommitter;
  readonly #backlog: ProposalBacklog;
  readonly #log: RateLimitedLog;
  readonly #turns: TurnScheduler;
  readonly #cancels: Cancel[] = [];
  readonly #inbox: Inbox;
  readonly #slices: ApplySlices;
  readonly #notices: CommitNotices;
  readonly #snapshotSender: SnapshotSender;
  #stoppedPeers: MemberId[] = [];
  #ticks = 0;
  #writesUnderWay = 0;
  /** Whether a log write has finished since the last turn. */
  #hasFinishedWrite = false;
  #lastWrite: Promise<void> = Promise.resolve();
  #installing = false;
  #stopped = false;
  #failed = false;
  #leadership: Leadership;
  #lastTickAt = 0;

  constructor(parts: DriverDependencies, options: DriverOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#inbox = new Inbox(options);
    this.#backlog = new ProposalBacklog(parts, options);
    this.#notices = new CommitNotices(parts.clock, (messages) => parts.network.send(messages));
    this.#slices = new ApplySlices({
      clock: parts.clock,
      apply: (entry) => this.#apply(entry),
      onApplied: (entry, tookMs) => this.#noticeApplyTime(entry, tookMs),
      wake: () => this.#turns.wake(),
    });
    this.#commits = new StateCommitter({ ...parts, onFailure: (error) => this.fail(error) }, options);
    this.#snapshotSender = new SnapshotSender({
      ...parts,
      report: (to, outcome) => {
        parts.raft.reportSnapshot(to, outcome);
        this.#turns.wake();
      },
    });
    this.#turns = new TurnScheduler(parts.clock, () => this.#takeTurn());
    this.#leadership = leadershipOf(parts.raft);
    this.#log = new RateLimitedLog(parts.logger, 10_000, () => parts.clock.now());
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  get commitIndex(): Index {
    return this.#parts.raft.commit;
  }

  status(): RaftStatus {
    return this.#parts.raft.status();
  }

  start(): void {
    const { raft, network, clock, snapshots } = this.#parts;
    network.onMessages((messages) => this.#receive(messages));
    network.onUnreachable((id) => {
      raft.reportUnreachable(id);
      this.#backlog.unreachable(id);
      this.#turns.wake();
    });
    network.onStopped((id) => {
      // This is handled after the peer's queued messages, which would otherwise make this member follow it again.
      this.#stoppedPeers.push(id);
      this.#snapshotSender.peerStopped(id);
      this.#turns.wake();
    });
    network.onSnapshot(async (from, mark, file) => {
      if (this.#stopped) throw new ClusterError('stopped', 'this member is stopping');
      await snapshots.keep(mark, file);
      this.#receive([{ kind: 'snapshot', from, to: raft.id, term: raft.term, mark }]);
    });
    // The member may have waited a long time for its peers, which must not count as a late tick.
    this.#lastTickAt = clock.now();
    const tick = () => {
      this.#noticeLateTick();
      this.#backlog.tick();
      this.#snapshotSender.tick();
      // Ticks are not counted during a snapshot installation, because messages are not handled either.
      if (!this.#installing) this.#ticks += 1;
      this.#turns.wake();
    };
    this.#cancels.push(
      clock.every(this.#options.tickMs, tick),
      clock.every(this.#options.commitMs, () => this.#commitState()),
    );
    this.#turns.wake();
  }

  /**
   * Warns of a late tick. A leader whose event loop was blocked sends its heartbeats late, and may lose its followers.
   */
  #noticeLateTick(): void {
    const { clock, metrics, raft } = this.#parts;
    const now = clock.now();
    const sinceLastMs = now - this.#lastTickAt;
    this.#lastTickAt = now;
    if (sinceLastMs <= 2 * this.#options.tickMs || this.#leadership.role !== 'leader') return;
    metrics.lateHeartbeats += 1;
    const { tickMs } = this.#options;
    const fields = {
      'local-member-id': raft.id,
      'heartbeat-interval': `${tickMs}ms`,
      'expected-duration': `${2 * tickMs}ms`,
      'exceeded-duration': `${Math.round(sinceLastMs - 2 * tickMs)}ms`,
    };
    this.#log.warn(lateHeartbeat, fields, lateHeartbeat);
  }

  /** Queues the proposal until there is a leader. On the leader, it also waits for at most one log sync. */
  propose(proposal: Proposal): void {
    this.#backlog.add(proposal);
    this.#turns.wake();
  }

  /** The entries between the state and the end of the log. Undefined unless this member leads and can list them. */
  unappliedEntries(): readonly Entry[] | undefined {
    const { raft, log, machine } = this.#parts;
    if (this.#stopped || this.#installing || raft.role !== 'leader' || raft.lastIndex !== log.lastIndex())
      return undefined;
    return log.entries(index(machine.appliedIndex + 1), index(raft.lastIndex + 1), Number.POSITIVE_INFINITY);
  }

  /** Appends commands at once, if this member leads. They are never queued, forwarded or repeated. */
  append(commands: readonly Uint8Array[]): boolean {
    const { raft } = this.#parts;
    const { lastIndex } = raft;
    if (commands.length > 0 && raft.role === 'leader') raft.propose(commands);
    this.#turns.wake();
    return raft.lastIndex > lastIndex;
  }

  /** Call after a linearizable read was queued. */
  readWaits(): void {
    this.#turns.wake();
  }

  campaign(): void {
    this.#parts.raft.campaign();
    this.#turns.wake();
  }

  transferLeadership(to: MemberId): void {
    this.#parts.raft.transferLeadership(to);
    this.#turns.wake();
  }

  /** Stops taking input, waits for pending writes, and makes the state durable unless the disk has failed. */
  async stop(): Promise<void> {
    this.#halt();
    // Committed entries are applied first, because a snapshot of a stopped member's data folder does not read the log.
    if (!this.#failed) this.#slices.finish();
    await this.#lastWrite;
    await this.#commits.idle();
    if (!this.#failed) await this.#parts.machine.commit();
  }

  #halt(): void {
    this.#stopped = true;
    this.#notices.flush();
    for (const cancel of this.#cancels.splice(0)) cancel();
  }

  #receive(messages: readonly Message[]): void {
    for (const message of messages) this.#inbox.add(message);
    this.#turns.wake();
  }

  #takeTurn(): void {
    if (this.#stopped || this.#installing) return;
    try {
      this.#turn();
    } catch (error) {
      this.fail(error);
    }
  }

  #turn(): void {
    const { raft, reads, machine } = this.#parts;
    const wasBehind = this.#isBehind;
    const appliedBefore = machine.appliedIndex;
    this.#reportApplied();
    this.#feedRaft(wasBehind);
    do {
      if (raft.hasReady()) this.#handle(raft.takeReady());
      this.#slices.run();
      this.#reportApplied();
    } while (!this.#installing && raft.hasReady());
    this.#slices.endTurn();
    reads.applied(machine.appliedIndex);
    if (machine.pendingBytes > this.#options.maxPendingBytes) this.#commitState();
    this.#noticeLeadership();
    const hasCaughtUp = wasBehind && !this.#isBehind;
    const mayForwardMore = this.#backlog.waitsForWindow && machine.appliedIndex > appliedBefore;
    if (hasCaughtUp || mayForwardMore) this.#turns.wake();
  }

  /**
   * A member that is behind accepts no new entries until it has applied the committed ones. The senders' windows then
   * fill, so applying cannot fall behind without limit.
   */
  get #isBehind(): boolean {
    const { tickMs, pauseApplyBytes } = this.#options;
    return this.#slices.backlogMs > tickMs || this.#parts.machine.pendingBytes > pauseApplyBytes;
  }

  #feedRaft(isBehind: boolean): void {
    const { raft } = this.#parts;
    const { diskStalls } = raft;
    for (; this.#ticks > 0; this.#ticks -= 1) raft.tick();
    if (raft.diskStalls > diskStalls) this.#log.warn(stalledDisk, { 'local-member-id': raft.id }, stalledDisk);
    const defersEntries = isBehind && this.#stoppedPeers.length === 0;
    const messages = defersEntries ? this.#inbox.takeWithoutEntries() : this.#inbox.takeAll();
    for (const message of messages) {
      if (message.kind === 'append') this.#noticeContradiction(message);
      raft.step(message);
      if (message.kind === 'propose') this.#notices.noteForwarded(message.from, raft.lastIndex);
    }
    while (this.#stoppedPeers.length > 0) raft.reportStopped(this.#stoppedPeers.pop() as MemberId);
    // While the leader syncs its log, proposals collect into fewer, larger appends (about 1.1 x the throughput). They
    // wait for one write only, because proposals forwarded by followers can keep it busy indefinitely.
    const isLogReady = this.#writesUnderWay === 0 || this.#hasFinishedWrite;
    this.#backlog.feed((isLogReady && !isBehind) || this.#leadership.role !== 'leader');
    if (!isBehind) this.#hasFinishedWrite = false;
    this.#feedReads();
  }

  /** Warns when the leader's log conflicts with entries committed here. Raft cannot resolve this. */
  #noticeContradiction({ from, term, prevIndex, prevTerm }: Extract<Message, { kind: 'append' }>): void {
    const { raft, log } = this.#parts;
    if (term < raft.term || prevIndex > raft.commit || (log.term(prevIndex) ?? prevTerm) === prevTerm) return;
    const hint =
      'a majority has lost acknowledged writes, for example because data folders were restored from older copies. Only this member has them: copy its data before you replace it';
    this.#log.warn(contradiction, { leader: from, index: prevIndex, hint }, contradiction);
  }

  #feedReads(): void {
    const { raft, reads, clock } = this.#parts;
    if (raft.leader === noMember) return;
    const context = reads.ask(clock.now());
    if (context !== undefined) raft.readIndex(context);
  }

  /** Sends messages first, then writes: peers and disk work while this member applies entries. */
  #handle(ready: Ready): void {
    const { reads } = this.#parts;
    this.#send(ready.messages);
    if (ready.snapshot === undefined) this.#persist(ready);
    else this.#install(ready, ready.snapshot);
    this.#slices.add(ready.committed);
    reads.granted(ready.reads);
    reads.lost(ready.readsLost);
  }

  /**
   * Reports the applied index, unless too many changes wait for the data file. Raft hands out only 8 MiB of entries
   * beyond the reported index. So writers wait when the data file falls behind, instead of filling the memory.
   */
  #reportApplied(): void {
    const { raft, machine } = this.#parts;
    if (machine.pendingBytes <= this.#options.pauseApplyBytes) raft.applied(machine.appliedIndex);
  }

  #apply(entry: Entry): void {
    const { raft, machine } = this.#parts;
    machine.apply(entry);
    if (entry.kind === 'membership') raft.setMembership(machine.membership);
    else if (entry.kind === 'empty' && this.#backlog.termBegan(entry.term)) this.#turns.wake();
  }

  #noticeApplyTime(entry: Entry, tookMs: number): void {
    const { raft, onSlowApply } = this.#parts;
    const { slowApplyMs, tickMs } = this.#options;
    this.#backlog.applied(entry, tookMs);
    if (tookMs > slowApplyMs) onSlowApply(entry, tookMs);
    if (tookMs <= tickMs) return;
    raft.reportSlowEntry(Math.floor(tookMs / tickMs));
    this.#commits.postponeAfterSlowEntry(tookMs);
  }

  #send(messages: readonly Message[]): void {
    const leaving = messages.filter(({ kind }) => kind !== 'snapshot');
    if (leaving.length > 0) this.#notices.send(leaving);
    for (const { kind, to } of messages) if (kind === 'snapshot') void this.#snapshotSender.send(to);
  }

  #persist({ entries, hardState, afterDurable }: Ready): void {
    const { log, raft, network } = this.#parts;
    const last = entries.at(-1);
    const writes = last !== undefined || hardState !== undefined;
    if (!writes && afterDurable.length === 0) return;
    if (!writes && this.#writesUnderWay === 0) {
      network.send(afterDurable);
      return;
    }
    // Without a write of its own, a batch still waits for the writes before it, because its messages may depend on
    // them.
    const write = writes ? log.append(entries, hardState) : this.#lastWrite;
    this.#writesUnderWay += 1;
    const done = () => {
      this.#writesUnderWay -= 1;
      this.#hasFinishedWrite = true;
      if (this.#stopped) return;
      if (afterDurable.length > 0) network.send(afterDurable);
      if (last !== undefined) raft.durable(last.index, last.term);
      this.#turns.wake();
    };
    this.#lastWrite = write.then(done).catch((error: unknown) => this.fail(error));
  }

  #install(ready: Ready, mark: SnapshotMetadata): void {
    this.#installing = true;
    // The snapshot already contains the entries that wait to be applied.
    this.#slices.clear();
    this.#backlog.skipEntries();
    const writesBefore = this.#lastWrite;
    const underWay = async () => {
      await writesBefore;
      await this.#commits.idle();
    };
    const done = (isInstalled: boolean) => {
      if (!isInstalled) return;
      this.#installing = false;
      this.#turns.wake();
    };
    this.#lastWrite = installSnapshot(this.#parts, ready, mark, underWay, () => this.#stopped)
      .then(done)
      .catch((error: unknown) => this.fail(error));
  }

  #commitState(): void {
    if (!this.#installing) this.#commits.start();
  }

  #noticeLeadership(): void {
    const { raft, onLeadership } = this.#parts;
    const { role, term, leader } = this.#leadership;
    if (raft.role === role && raft.term === term && raft.leader === leader) return;
    this.#leadership = leadershipOf(raft);
    onLeadership(this.#leadership);
  }

  /** Stops the member after an error from which it cannot recover. */
  fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    if (this.#stopped) return;
    this.#halt();
    this.#parts.onFailure(
      error instanceof ClusterError
        ? error
        : new ClusterError('store-damaged', `this member cannot continue: ${messageOf(error)}`, { cause: error }),
    );
  }
}

const leadershipOf = ({ role, term, leader }: Leadership): Leadership => ({ role, term, leader });
