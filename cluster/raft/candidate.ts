import { type MemberId, noMember, term } from '../numbers.ts';
import type { CampaignCause, ProposeResult, RaftCore, RoleBehaviour, RoleTransitions } from './core.ts';
import type { Message } from './types.ts';

/**
 * Collects votes. A `pre-vote` asks whether this member would win, without changing the term; a `vote` starts a new
 * term, in which it votes for itself.
 */
export class Candidate implements RoleBehaviour {
  readonly #core: RaftCore;
  readonly #transitions: RoleTransitions;
  readonly #ballot: 'pre-vote' | 'vote';
  readonly #cause: CampaignCause;
  readonly #votes = new Map<MemberId, boolean>();

  constructor(core: RaftCore, transitions: RoleTransitions, ballot: 'pre-vote' | 'vote', cause: CampaignCause) {
    this.#core = core;
    this.#transitions = transitions;
    this.#ballot = ballot;
    this.#cause = cause;
  }

  get role(): 'pre-candidate' | 'candidate' {
    return this.#ballot === 'vote' ? 'candidate' : 'pre-candidate';
  }

  start(): void {
    const { membership } = this.#core;
    for (const voter of new Set([...membership.voters, ...membership.outgoing])) {
      if (voter !== this.#core.id) this.#request(voter);
    }
    this.#count(this.#core.id, true);
  }

  /**
   * After the leader has stopped, all followers campaign at nearly the same time. To keep them from splitting the vote,
   * the candidate with the more up-to-date log, or else the lower id, continues, and its rival gives up.
   * @returns true if this member continues; it then asks again, since the rival may have ignored its first request
   */
  contests({ from, lastIndex, lastTerm }: Extract<Message, { kind: 'vote' | 'pre-vote' }>): boolean {
    if (this.#cause !== 'leader-stopped') return false;
    const { id, log, term: current } = this.#core;
    const isTie = lastIndex === log.lastIndex() && lastTerm === log.lastTerm();
    const continues = isTie ? id < from : !log.isUpToDate(lastIndex, lastTerm);
    if (continues) this.#request(from);
    else this.#transitions.follow(current, noMember);
    return continues;
  }

  tick(): void {
    this.#core.timer.tick();
    if (!this.#core.timer.expired) return;
    if (this.#core.mayCampaign) this.#transitions.campaign('pre-vote', 'timeout');
    else this.#transitions.follow(this.#core.term, noMember);
  }

  step(message: Message): void {
    if (message.kind === 'vote-reply' && this.#ballot === 'vote') this.#count(message.from, !message.rejected);
    if (message.kind === 'pre-vote-reply' && this.#ballot === 'pre-vote') this.#countPreVote(message);
  }

  propose(): ProposeResult {
    return 'no-leader';
  }

  proposeMembership(): ProposeResult {
    return 'no-leader';
  }

  readIndex(context: number): void {
    this.#core.outbox.loseRead(context);
  }

  transferLeadership(): void {}

  leave(): void {}

  #countPreVote({ from, term: at, rejected }: Message & { kind: 'pre-vote-reply' | 'vote-reply' }): void {
    if (rejected || at === this.#core.term + 1) this.#count(from, !rejected);
  }

  #count(from: MemberId, granted: boolean): void {
    if (!this.#votes.has(from)) this.#votes.set(from, granted);
    const tally = this.#core.quorum.tally(this.#votes);
    if (tally === 'lost') this.#transitions.follow(this.#core.term, noMember);
    if (tally !== 'won') return;
    if (this.#ballot === 'pre-vote') this.#transitions.campaign('vote', 'timeout');
    else this.#transitions.lead(this.#votes.size === 1);
  }

  /**
   * A pre-vote promises nothing and is sent at once; a vote request waits until our own vote is durable (Raft figure
   * 2).
   */
  #request(to: MemberId): void {
    const { id: from, log, outbox, term: current } = this.#core;
    const lastIndex = log.lastIndex();
    const lastTerm = log.lastTerm();
    const transfer = this.#cause === 'transfer';
    if (this.#ballot === 'vote') {
      outbox.sendAfterDurable({ kind: 'vote', from, to, term: current, lastIndex, lastTerm, transfer });
    } else {
      outbox.send({ kind: 'pre-vote', from, to, term: term(current + 1), lastIndex, lastTerm, transfer });
    }
  }
}
