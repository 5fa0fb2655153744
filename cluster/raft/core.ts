import { strict as assert } from 'node:assert';
import { type Index, index, type MemberId, noMember, type Term } from '../numbers.ts';
import { Outbox } from './outbox.ts';
import { Quorum } from './quorum.ts';
import { RaftLog } from './raft-log.ts';
import type { HardState, LogView, Membership, Message, Role } from './types.ts';

export interface RaftOptions {
  readonly id: MemberId;
  readonly log: LogView;
  readonly hardState: HardState;
  readonly membership: Membership;
  /** The last index that the store has durably applied. */
  readonly applied: Index;
  /** A timeout is drawn from [electionTicks, 2 × electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
  /** Limit for the data in one append message; a single entry may exceed it. */
  readonly maxAppendBytes: number;
  /** Limit for unacknowledged appends to one follower. */
  readonly maxInFlight: number;
  /** Limit for the data in those unacknowledged appends; the last append may exceed it. Default: none. */
  readonly maxInFlightBytes?: number;
  /**
   * Limit for the data that a leader accepts beyond the commit index; the first batch may exceed it. Default 64 MiB.
   * Forwarded proposals are accepted up to twice that.
   */
  readonly maxUncommittedBytes?: number;
  /** Limit for committed data handed out and not yet applied; a single entry may exceed it. Default 8 MiB. */
  readonly maxUnappliedBytes?: number;
}

/**
 * `full` means that the leader holds too many uncommitted bytes. `forwarded` means that the proposal was sent to the
 * leader, which may refuse it or never receive it.
 */
export type ProposeResult = 'accepted' | 'forwarded' | 'no-leader' | 'transferring' | 'full';

/** Why a member campaigns. In a `transfer`, voters grant their votes although they still hear from the leader. */
export type CampaignCause = 'timeout' | 'transfer' | 'leader-stopped';

/** Transitions that the current role can trigger. */
export interface RoleTransitions {
  follow(term: Term, leader: MemberId): void;
  campaign(ballot: 'pre-vote' | 'vote', cause: CampaignCause): void;
  lead(electedAlone: boolean): void;
}

/** How one role handles input. Messages arrive with the current term or without one. `leave` is the last call. */
export interface RoleBehaviour {
  readonly role: Role;
  tick(): void;
  step(message: Message): void;
  propose(data: readonly Uint8Array[]): ProposeResult;
  proposeMembership(data: Uint8Array): ProposeResult;
  readIndex(context: number): void;
  transferLeadership(to: MemberId): void;
  leave(): void;
}

/**
 * The last entry that is known to be committed by rule 3 in README.md. A leader appends a membership change only after
 * the previous change is committed, so all changes in the log but the last are committed. This recovers a commit index
 * that was lost in a crash.
 */
const impliedCommit = ({ log, applied }: RaftOptions): Index =>
  findMembershipChanges(log, applied + 1, log.lastIndex()).at(-2) ?? index(0);

/** State shared by all roles: term, vote, log, commit index, membership and outgoing messages. */
export class RaftCore {
  readonly id: MemberId;
  readonly options: RaftOptions;
  readonly log: RaftLog;
  readonly outbox = new Outbox();
  readonly timer: ElectionTimer;
  leader: MemberId = noMember;
  /** The last applied entry; `membership` is the membership as of this entry. */
  applied: Index;
  diskStalls = 0;
  #term: Term;
  #vote: MemberId;
  #commit: Index;
  #taken: HardState;
  #membership: Membership;
  #quorum: Quorum;

  constructor(options: RaftOptions) {
    this.id = options.id;
    this.options = options;
    this.log = new RaftLog(options.log);
    this.timer = new ElectionTimer(options.electionTicks, options.random);
    this.#term = options.hardState.term;
    this.#vote = options.hardState.vote;
    this.#taken = options.hardState;
    this.applied = options.applied;
    this.#commit = index(
      Math.max(options.hardState.commit, options.applied, this.log.mark().index, impliedCommit(options)),
    );
    this.#membership = options.membership;
    this.#quorum = new Quorum(options.membership);
    assert(
      this.#term >= this.log.lastTerm(),
      `term ${this.#term} before that of the last entry, ${this.log.lastTerm()}`,
    );
    assert(this.#commit <= this.log.lastIndex(), `commit ${this.#commit} beyond the log's end ${this.log.lastIndex()}`);
  }

  get term(): Term {
    return this.#term;
  }

  get vote(): MemberId {
    return this.#vote;
  }

  get commit(): Index {
    return this.#commit;
  }

  get membership(): Membership {
    return this.#membership;
  }

  get quorum(): Quorum {
    return this.#quorum;
  }

  /** Terms only increase, and a vote cast in a term is final. */
  enterTerm(term: Term, vote: MemberId): void {
    assert(term > this.#term, `term ${term} does not follow ${this.#term}`);
    this.#term = term;
    this.#vote = vote;
  }

  castVote(candidate: MemberId): void {
    assert(this.#vote === noMember || this.#vote === candidate, `a second vote in term ${this.#term}`);
    this.#vote = candidate;
  }

  commitTo(to: Index): boolean {
    if (to <= this.#commit) return false;
    const last = this.log.lastIndex();
    assert(to <= last, `commit ${to} beyond the log's end ${last}: has this member lost data it once acknowledged?`);
    this.#commit = to;
    return true;
  }

  /**
   * Another member reports entry `at` of term `ofTerm` as committed: if our log has the same entry, it is committed
   * here too.
   */
  learnCommit(at: Index, ofTerm: Term): void {
    if (at > this.#commit && this.log.term(at) === ofTerm) this.commitTo(at);
  }

  get termOrVoteChanged(): boolean {
    return this.#taken.term !== this.#term || this.#taken.vote !== this.#vote;
  }

  /**
   * Returns the hard state if it has to be written. A changed commit index alone causes no write, because it is
   * recovered after a restart (Raft figure 2). It is written along with other changes.
   */
  takeHardState(isWriting: boolean): HardState | undefined {
    if (!this.termOrVoteChanged && (!isWriting || this.#taken.commit === this.#commit)) return undefined;
    this.#taken = { term: this.#term, vote: this.#vote, commit: this.#commit };
    return this.#taken;
  }

  setMembership(membership: Membership): void {
    this.#membership = membership;
    this.#quorum = new Quorum(membership);
  }

  /**
   * False for learners, removed members, members still waiting for their first snapshot, and members that have not
   * applied a membership change they know to be committed (README.md).
   */
  get mayCampaign(): boolean {
    if (!this.#quorum.includes(this.id) || this.log.installing !== undefined) return false;
    return this.applied >= this.#commit || findMembershipChanges(this.log, this.applied + 1, this.#commit).length === 0;
  }

  /**
   * Whether this member has joined and has no state yet. It cannot accept any entry, not even the first, until it has
   * received a snapshot.
   */
  get hasNoState(): boolean {
    return this.#membership.voters.length === 0;
  }

  get inLease(): boolean {
    return this.leader !== noMember && !this.timer.leaseExpired;
  }
}

const maxBytes = 1 << 20;

/** The indexes of membership changes with from <= index <= to. Skips compacted entries. */
export function findMembershipChanges(
  log: Pick<LogView, 'entries' | 'firstIndex'>,
  from: number,
  to: Index,
): readonly Index[] {
  const found: Index[] = [];
  let at = index(Math.max(from, log.firstIndex()));
  while (at <= to) {
    const entries = log.entries(at, index(to + 1), maxBytes) ?? [];
    for (const entry of entries) if (entry.kind === 'membership') found.push(entry.index);
    at = index(at + Math.max(1, entries.length));
  }
  return found;
}

/**
 * The longest suspension of the timer, in election timeouts. It bounds the extra delay in replacing a failed leader.
 */
const maxSuspension = 10;

/** Counts ticks since this member last heard from a leader, voted or campaigned. */
export class ElectionTimer {
  readonly #ticks: number;
  readonly #random: () => number;
  #elapsed = 0;
  #suspendedTicks = 0;
  #timeout: number;

  constructor(ticks: number, random: () => number) {
    this.#ticks = ticks;
    this.#random = random;
    this.#timeout = this.#draw();
  }

  tick(): void {
    if (this.#suspendedTicks > 0) this.#suspendedTicks -= 1;
    else this.#elapsed += 1;
  }

  /**
   * Ignores the next ticks. `restart` does not end the suspension, because the message that causes it may have been
   * waiting in a socket.
   */
  suspend(ticks: number): void {
    this.#suspendedTicks = Math.max(this.#suspendedTicks, Math.min(ticks, maxSuspension * this.#ticks));
  }

  /** After a message from the leader or a granted vote: starts the same timeout again. */
  restart(): void {
    this.#elapsed = 0;
  }

  /**
   * On a new role or term: draws a new timeout, so that members that split a vote do not split the next one (Raft
   * §5.2).
   */
  redraw(): void {
    this.#suspendedTicks = 0;
    this.#elapsed = 0;
    this.#timeout = this.#draw();
  }

  get expired(): boolean {
    return this.#elapsed >= this.#timeout;
  }

  /**
   * After the shortest possible election timeout without a message, the leader no longer counts as alive (thesis
   * 4.2.3).
   */
  get leaseExpired(): boolean {
    return this.#elapsed >= this.#ticks;
  }

  #draw(): number {
    return this.#ticks + Math.floor(this.#random() * this.#ticks);
  }
}
