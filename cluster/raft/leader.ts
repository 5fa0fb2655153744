import { type Index, index, type MemberId, noMember } from '../numbers.ts';
import type { ProposeResult, RaftCore, RoleBehaviour, RoleTransitions } from './core.ts';
import { DiskStallDetector } from './disk-stall.ts';
import { Inflights, type Progress } from './progress.ts';
import { ReadIndexQueue } from './reads.ts';
import { Replication } from './replication.ts';
import { LeadershipTransfer, MembershipChangeQueue } from './transfer.ts';
import type { EntryKind, FollowerProgress, Message } from './types.ts';

const uncommittedBytesMaxDefault = 64 * 1024 * 1024;
const noData = new Uint8Array();

const bytesOf = (data: readonly Uint8Array[]): number => data.reduce((sum, { length }) => sum + length, 0);

/**
 * The leader's role, which takes proposals and reads. Output is collected until `flush`, which runs when a Ready is
 * taken, so that the proposals, commit updates and reads of one turn share messages.
 */
export class Leader implements RoleBehaviour {
  readonly role = 'leader';
  readonly #core: RaftCore;
  readonly #transitions: RoleTransitions;
  readonly #replication: Replication;
  readonly #reads = new ReadIndexQueue();
  readonly #transfer: LeadershipTransfer;
  readonly #diskStall: DiskStallDetector;
  readonly #uncommitted = new Inflights();
  readonly #maxUncommittedBytes: number;
  readonly #changes: MembershipChangeQueue;
  readonly #roundOf = (id: MemberId): number =>
    id === this.#core.id ? this.#reads.round : (this.#replication.progress.get(id)?.readRound ?? 0);
  #heartbeatElapsed = 0;
  /**
   * Proposals that followers forwarded during a transfer. They are appended if the transfer fails. If it succeeds, the
   * followers propose them again.
   */
  readonly #held: (readonly Uint8Array[])[] = [];
  #heldBytes = 0;

  constructor(core: RaftCore, transitions: RoleTransitions, electedAlone: boolean) {
    this.#core = core;
    this.#transitions = transitions;
    this.#replication = new Replication(core, electedAlone);
    this.#transfer = new LeadershipTransfer(core.options.electionTicks);
    this.#diskStall = new DiskStallDetector(core);
    this.#maxUncommittedBytes = core.options.maxUncommittedBytes ?? uncommittedBytesMaxDefault;
    // Raft §8: committing an entry of its own term tells a leader which entries are committed.
    this.#append('empty', [noData], 0);
    this.#changes = new MembershipChangeQueue(core.log.lastIndex());
  }

  /** Whether `flush` would send something. */
  get hasWork(): boolean {
    return this.#mayStartReads || this.#isTimeoutNowDue || this.#isChangeDue || this.#replication.isDue();
  }

  get transferee(): MemberId {
    return this.#transfer.transferee;
  }

  progress(): ReadonlyMap<MemberId, FollowerProgress> {
    return new Map(Array.from(this.#replication.progress, ([id, progress]) => [id, progress.view()]));
  }

  tick(): void {
    this.#transfer.tick();
    this.#transferIfRemoved();
    if (!this.#transfer.isUnderWay) this.#appendHeld();
    this.#transferIfStalled();
    this.#heartbeatElapsed += 1;
    if (this.#heartbeatElapsed >= this.#core.options.heartbeatTicks) this.#heartbeat();
    this.#core.timer.tick();
    if (this.#core.timer.leaseExpired) this.#checkQuorum();
  }

  step(message: Message): void {
    switch (message.kind) {
      case 'propose':
        if (message.term === 0 || message.term === this.#core.term) this.#acceptForwarded(message.data);
        break;
      case 'propose-membership':
        this.proposeMembership(message.data);
        break;
      case 'read-index':
        this.#reads.ask(message);
        break;
      case 'transfer-leader':
        this.transferLeadership(message.transferee);
        break;
      case 'append-reply':
      case 'heartbeat-reply':
        this.#reply(message);
        break;
      default:
      // Late replies to the election campaign are ignored.
    }
  }

  propose(data: readonly Uint8Array[]): ProposeResult {
    if (this.#transfer.isUnderWay) return 'transferring';
    const bytes = bytesOf(data);
    const held = this.#uncommitted.bytes;
    if (held > 0 && held + bytes > this.#maxUncommittedBytes) return 'full';
    this.#append('command', data, bytes);
    return 'accepted';
  }

  proposeMembership(data: Uint8Array): ProposeResult {
    if (this.#transfer.isUnderWay) return 'transferring';
    return this.#changes.add(data) ? 'accepted' : 'full';
  }

  readIndex(context: number): void {
    if (!this.#reads.ask({ from: this.#core.id, context })) this.#core.outbox.loseRead(context);
  }

  transferLeadership(to: MemberId): void {
    if (to !== this.#core.id && this.#core.quorum.includes(to)) this.#transfer.begin(to);
  }

  reportUnreachable(id: MemberId): void {
    this.#replication.progress.get(id)?.unreachable();
  }

  reportSnapshot(id: MemberId, arrived: boolean): void {
    this.#replication.progress.get(id)?.snapshotEnded(arrived);
  }

  /** The leader's own log counts towards a commit only as far as it is durable, like any other member's. */
  durable(): void {
    this.#advanceCommit();
  }

  membershipChanged(): void {
    this.#reconcile();
    this.#transferIfRemoved();
  }

  flush(): void {
    if (this.#isChangeDue) this.#appendChange();
    if (this.#mayStartReads) this.#startReadRound();
    this.#replication.sendAppends();
    if (this.#isTimeoutNowDue) this.#sendTimeoutNow();
  }

  /** Fails this member's own waiting reads. The reads of other members time out there. */
  leave(): void {
    for (const { from, context } of this.#reads.waiting()) {
      if (from === this.#core.id) this.#core.outbox.loseRead(context);
    }
  }

  /** A leader must commit an entry of its own term before it knows the commit index (thesis 6.4). */
  get #mayStartReads(): boolean {
    return this.#reads.hasOpen && this.#core.log.term(this.#core.commit) === this.#core.term;
  }

  /**
   * Accepts proposals from a follower. The follower would not learn of a refusal, so forwarded proposals have extra
   * room that the leader's own proposals cannot take.
   */
  #acceptForwarded(data: readonly Uint8Array[]): void {
    if (this.#uncommitted.bytes + this.#heldBytes >= 2 * this.#maxUncommittedBytes) return;
    const bytes = bytesOf(data);
    if (this.#transfer.isUnderWay) {
      this.#held.push(data);
      this.#heldBytes += bytes;
    } else {
      this.#append('command', data, bytes);
    }
  }

  #appendHeld(): void {
    for (const data of this.#held.splice(0)) this.#append('command', data, bytesOf(data));
    this.#heldBytes = 0;
  }

  #append(kind: EntryKind, data: readonly Uint8Array[], bytes: number): void {
    const { log, term } = this.#core;
    let at = log.lastIndex();
    for (const one of data) {
      at = index(at + 1);
      log.push({ index: at, term, kind, data: one });
    }
    this.#uncommitted.open(at, bytes);
  }

  get #isChangeDue(): boolean {
    const isJoint = this.#core.membership.outgoing.length > 0;
    return this.#changes.isDue(this.#core.applied) && !isJoint && !this.#transfer.isUnderWay;
  }

  #appendChange(): void {
    const change = this.#changes.take();
    this.#append('membership', [change], change.length);
    this.#changes.appended(this.#core.log.lastIndex());
  }

  /**
   * Transfers leadership when this leader was removed. It keeps leading, without counting itself, until a voter has
   * taken over. Voters that do not know yet that the removal is committed still ask it for its vote, and without it
   * they may be too few to elect a leader.
   */
  #transferIfRemoved(): void {
    if (this.#core.quorum.includes(this.#core.id) || this.#transfer.isUnderWay) return;
    this.#transferToMostAdvanced();
  }

  #transferIfStalled(): void {
    if (this.#transfer.isUnderWay) return;
    const action = this.#diskStall.tick();
    if (action === 'probe') this.#append('empty', [noData], 0);
    if (action !== 'transfer') return;
    this.#core.diskStalls += 1;
    this.#transferToMostAdvanced();
  }

  #transferToMostAdvanced(): void {
    const successor = this.#replication.mostAdvanced();
    if (successor !== undefined) this.#transfer.begin(successor);
  }

  #heartbeat(): void {
    this.#heartbeatElapsed = 0;
    this.#replication.sendHeartbeats(this.#reads.round);
  }

  #reconcile(): void {
    this.#replication.reconcile();
    if (!this.#core.quorum.includes(this.#transfer.transferee)) this.#transfer.abort();
    this.#advanceCommit();
  }

  /** Steps down without a quorum, so that clients look for another leader (thesis 6.2). */
  #checkQuorum(): void {
    this.#core.timer.restart();
    if (!this.#replication.takeQuorumActive()) this.#transitions.follow(this.#core.term, noMember);
  }

  #reply(message: Extract<Message, { kind: 'append-reply' | 'heartbeat-reply' }>): void {
    const progress = this.#replication.progress.get(message.from);
    if (progress === undefined) return;
    progress.recentlyActive = true;
    if (message.kind === 'append-reply') {
      this.#replication.appendReply(progress, message);
      this.#advanceCommit();
    } else {
      progress.answeredHeartbeat(this.#core.log.lastIndex());
      this.#confirmReads(progress, message.context);
    }
    if (message.from === this.#transfer.transferee) this.#transfer.replied();
  }

  get #isTimeoutNowDue(): boolean {
    const match = this.#replication.progress.get(this.#transfer.transferee)?.match;
    return this.#transfer.isTimeoutNowDue(match, this.#core.log.lastIndex());
  }

  #sendTimeoutNow(): void {
    const { id: from, term, outbox } = this.#core;
    this.#transfer.timeoutNowSent();
    outbox.send({ kind: 'timeout-now', from, to: this.#transfer.transferee, term });
  }

  #advanceCommit(): void {
    if (this.#replication.advanceCommit()) this.#uncommitted.release(this.#core.commit);
  }

  #startReadRound(): void {
    this.#reads.start(this.#core.commit);
    this.#heartbeat();
    this.#grantReads();
  }

  #confirmReads(progress: Progress, round: number): void {
    if (round <= progress.readRound) return;
    progress.readRound = round;
    this.#grantReads();
  }

  #grantReads(): void {
    const confirmed = this.#core.quorum.reached(this.#roundOf);
    for (const { index: at, reads } of this.#reads.confirm(confirmed)) {
      for (const { from, context } of reads) this.#grant(from, context, at);
    }
  }

  #grant(to: MemberId, context: number, at: Index): void {
    const { id: from, term, outbox } = this.#core;
    if (to === from) outbox.grantRead(context, at);
    else outbox.send({ kind: 'read-index-reply', from, to, term, context, index: at });
  }
}
