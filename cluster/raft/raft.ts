import { strict as assert } from 'node:assert';
import { type Index, type MemberId, noMember, type Term, term as termOf } from '../numbers.ts';
import { ApplyQueue } from './applying.ts';
import { Candidate } from './candidate.ts';
import {
  type CampaignCause,
  type ProposeResult,
  RaftCore,
  type RaftOptions,
  type RoleBehaviour,
  type RoleTransitions,
} from './core.ts';
import { Follower } from './follower.ts';
import { Leader } from './leader.ts';
import { ForwardedReads } from './reads.ts';
import { handleVoteRequest, respondToStaleTerm } from './replies.ts';
import type { FollowerProgress, Membership, Message, RaftStatus, Ready, Role, SnapshotMetadata } from './types.ts';

export type { ProposeResult, RaftOptions } from './core.ts';

const unappliedBytesMaxDefault = 8 * 1024 * 1024;
const noProgress: ReadonlyMap<MemberId, FollowerProgress> = new Map();

/**
 * After a slow entry, the election timer is suspended for this multiple of the time that the entry took. Members that
 * are up to four times as slow as this member then finish the entry in time.
 */
const slowEntryPatience = 3;

/**
 * Raft as a function of its inputs: ticks, messages, proposals and finished writes go in, a Ready comes out. It never
 * waits, and reads nothing but its arguments and the log.
 *
 * The driver loops: pass in what has arrived; while `hasReady()`, take a Ready, append its entries to the log so that
 * the LogView shows them before the next call, then process the other fields in order; report with `durable`,
 * `snapshotInstalled` and `applied`. Throws AssertionError when an invariant is broken, by a bug or by a member that
 * lost data.
 */
export class Raft {
  readonly #core: RaftCore;
  readonly #applying: ApplyQueue;
  readonly #forwardedReads: ForwardedReads;
  readonly #transitions: RoleTransitions = {
    follow: (term, leader) => this.#follow(term, leader),
    campaign: (ballot, cause) => this.#campaign(ballot, cause),
    lead: (electedAlone) => this.#lead(electedAlone),
  };
  #behaviour: RoleBehaviour;
  /** Equals #behaviour while this member leads. */
  #leading: Leader | undefined;

  constructor(options: RaftOptions) {
    this.#core = new RaftCore(options);
    this.#applying = new ApplyQueue(
      this.#core.log,
      options.applied,
      options.maxUnappliedBytes ?? unappliedBytesMaxDefault,
    );
    this.#forwardedReads = new ForwardedReads(options.electionTicks, options.random);
    this.#behaviour = new Follower(this.#core, this.#transitions, this.#forwardedReads);
  }

  get id(): MemberId {
    return this.#core.id;
  }

  get role(): Role {
    return this.#behaviour.role;
  }

  get term(): Term {
    return this.#core.term;
  }

  /** 0 if no leader is known. */
  get leader(): MemberId {
    return this.#core.leader;
  }

  get commit(): Index {
    return this.#core.commit;
  }

  get lastIndex(): Index {
    return this.#core.log.lastIndex();
  }

  get membership(): Membership {
    return this.#core.membership;
  }

  /** How often this member has started a leadership transfer because its disk had stalled. */
  get diskStalls(): number {
    return this.#core.diskStalls;
  }

  tick(): void {
    this.#behaviour.tick();
  }

  /** Stale, repeated, reordered and misdirected messages are harmless. */
  step(message: Message): void {
    if (message.to !== this.#core.id) return;
    if (isRequestToLeader(message)) this.#behaviour.step(message);
    else if (message.term < this.#core.term) respondToStaleTerm(this.#core, message);
    else if (message.term === this.#core.term || this.#enterNewTerm(message)) this.#stepInTerm(message);
  }

  /** Accepts or refuses the whole batch. A follower forwards it to its leader. */
  propose(data: readonly Uint8Array[]): ProposeResult {
    return this.#behaviour.propose(data);
  }

  /** Proposes a membership change. The leader queues it until the previous change is applied. */
  proposeMembership(data: Uint8Array): ProposeResult {
    return this.#behaviour.proposeMembership(data);
  }

  /** Each context is returned once, in a Ready's `reads` or `readsLost`. */
  readIndex(context: number): void {
    this.#behaviour.readIndex(context);
  }

  /**
   * A follower forwards the request to its leader. The leader appends no proposals during a transfer, and gives up
   * after an election timeout.
   */
  transferLeadership(to: MemberId): void {
    this.#behaviour.transferLeadership(to);
  }

  /** Starts an election without waiting for the timeout, still with a pre-vote. */
  campaign(): void {
    if (this.#leading === undefined && this.#core.mayCampaign) this.#campaign('pre-vote', 'timeout');
  }

  hasReady(): boolean {
    const { log, outbox, commit } = this.#core;
    return (
      !outbox.isEmpty ||
      log.hasTail ||
      log.hasSnapshot ||
      this.#leading?.hasWork === true ||
      this.#core.termOrVoteChanged ||
      this.#applying.hasNext(commit)
    );
  }

  takeReady(): Ready {
    this.#leading?.flush();
    const { log, outbox, commit } = this.#core;
    const snapshot = log.takeSnapshot();
    const entries = log.takeTail();
    const hardState = this.#core.takeHardState(snapshot !== undefined || entries.length > 0);
    return {
      hardState,
      snapshot,
      entries,
      messages: outbox.takeMessages(),
      afterDurable: outbox.takeAfterDurable(),
      committed: this.#applying.next(commit),
      reads: outbox.takeReads(),
      readsLost: outbox.takeReadsLost(),
    };
  }

  /**
   * Reports that the entries of a Ready, and all entries taken before them, are durable. `index` and `term` identify
   * the Ready's last entry.
   */
  durable(index: Index, term: Term): void {
    this.#core.log.durable(index, term);
    this.#leading?.durable();
  }

  /** Reports that the store has applied everything up to `index`. */
  applied(index: Index): void {
    this.#applying.applied(index);
    this.#core.applied = this.#applying.appliedIndex;
  }

  /** Reports that a Ready's snapshot has durably replaced the log and the state. */
  snapshotInstalled(mark: SnapshotMetadata): void {
    const installing = this.#core.log.installing?.index;
    assert(installing === mark.index, `snapshot ${mark.index} installed instead of ${installing}`);
    this.#core.log.installed(mark);
    this.#applying.restart(mark.index);
    this.#core.applied = mark.index;
  }

  /** Reports lost messages to a member: the leader probes its log again. */
  reportUnreachable(id: MemberId): void {
    this.#leading?.reportUnreachable(id);
  }

  /**
   * Reports that a member's process seems to have ended. If it was the leader, the election starts at once. A wrong
   * report is harmless: members that still hear the leader grant no pre-vote.
   */
  reportStopped(id: MemberId): void {
    if (this.#leading !== undefined || id !== this.#core.leader) return;
    if (this.#core.mayCampaign) this.#campaign('pre-vote', 'leader-stopped');
    else this.#follow(this.#core.term, noMember);
  }

  /**
   * Reports that applying an entry took this many ticks. The other members may be silent for longer (README.md, "Slow
   * entries").
   */
  reportSlowEntry(ticks: number): void {
    if (this.#core.leader !== noMember) this.#core.timer.suspend(slowEntryPatience * ticks);
  }

  /** Reports whether a snapshot's data reached the follower completely. */
  reportSnapshot(id: MemberId, outcome: 'sent' | 'failed'): void {
    this.#leading?.reportSnapshot(id, outcome === 'sent');
  }

  /**
   * Sets the membership after a change was applied; call before `applied`. A leader that is no longer a voter hands
   * over leadership.
   */
  setMembership(membership: Membership): void {
    this.#core.setMembership(membership);
    this.#leading?.membershipChanged();
  }

  status(): RaftStatus {
    const { term, leader, commit, log, membership } = this.#core;
    return {
      role: this.#behaviour.role,
      term,
      leader,
      commit,
      applied: this.#core.applied,
      lastIndex: log.lastIndex(),
      membership,
      progress: this.#leading?.progress() ?? noProgress,
      transferee: this.#leading?.transferee ?? noMember,
    };
  }

  /** Returns false when the message must be ignored. */
  #enterNewTerm(message: Message): boolean {
    const { kind, term, from } = message;
    const isRequest = kind === 'vote' || kind === 'pre-vote';
    // A member that still hears its leader does not help to depose it (thesis 4.2.3).
    if (isRequest && !message.transfer && this.#core.inLease) return false;
    // A pre-vote request or grant carries a term that may never start.
    if (kind === 'pre-vote' || (kind === 'pre-vote-reply' && !message.rejected)) return true;
    this.#follow(term, isFromLeader(message) ? from : noMember);
    return true;
  }

  #stepInTerm(message: Message): void {
    if (isFromLeader(message) && this.#behaviour.role !== 'follower') {
      assert(this.#leading === undefined, `two leaders in term ${message.term}`);
      this.#follow(message.term, message.from);
    }
    if (message.kind === 'vote-reply' || message.kind === 'pre-vote-reply') {
      // After a removal, the removed member may be the only one that knows the commit index (README.md).
      this.#core.learnCommit(message.commit, message.commitTerm);
    }
    if (message.kind === 'pre-vote' && this.#behaviour instanceof Candidate && this.#behaviour.contests(message))
      return;
    if (message.kind === 'vote' || message.kind === 'pre-vote') handleVoteRequest(this.#core, message);
    else this.#behaviour.step(message);
  }

  #follow(term: Term, leader: MemberId): void {
    this.#behaviour.leave();
    if (term > this.#core.term) this.#core.enterTerm(term, noMember);
    this.#core.leader = leader;
    this.#core.timer.redraw();
    this.#enter(new Follower(this.#core, this.#transitions, this.#forwardedReads));
  }

  #campaign(ballot: 'pre-vote' | 'vote', cause: CampaignCause): void {
    this.#behaviour.leave();
    if (ballot === 'vote') this.#core.enterTerm(termOf(this.#core.term + 1), this.#core.id);
    this.#core.leader = noMember;
    this.#core.timer.redraw();
    const candidate = new Candidate(this.#core, this.#transitions, ballot, cause);
    this.#enter(candidate);
    candidate.start();
  }

  #lead(electedAlone: boolean): void {
    this.#behaviour.leave();
    this.#core.leader = this.#core.id;
    this.#core.timer.redraw();
    const leader = new Leader(this.#core, this.#transitions, electedAlone);
    this.#enter(leader);
    this.#leading = leader;
  }

  #enter(behaviour: RoleBehaviour): void {
    this.#behaviour = behaviour;
    this.#leading = undefined;
  }
}

/** Requests to the leader never change the receiver's term. */
const isRequestToLeader = ({ kind }: Message): boolean =>
  kind === 'propose' || kind === 'propose-membership' || kind === 'read-index' || kind === 'transfer-leader';

/**
 * A `snapshot` message does not count. It contains only committed state, regardless of its sender, and may arrive long
 * after its term.
 */
const isFromLeader = ({ kind }: Message): boolean => kind === 'append' || kind === 'commit' || kind === 'heartbeat';
