import type { ProposalId } from '../apply/command.js';
import type { Term } from '../numbers.js';
import type { ProposeResult } from '../raft/core.js';
import type { Raft } from '../raft/raft.js';
import type { Proposal } from './parts.js';

/**
 * Limit for the commands in one proposal to raft, which a follower forwards as one message. A single command may exceed
 * it.
 */
const proposalBytesMax = 1 << 20;

interface BacklogParts {
  readonly raft: Raft;
  awaited(id: ProposalId): boolean;
  refuse(id: ProposalId, reason: 'full'): void;
  abandon(last: ProposalId): void;
}

/**
 * Proposals that raft has not accepted yet, because there is no leader or leadership is being transferred. Their
 * callers have deadlines.
 */
export class ProposalBacklog {
  readonly #parts: BacklogParts;
  #commands: readonly Proposal[] = [];
  #changes: readonly Proposal[] = [];
  #arrived: Proposal[] = [];
  /** The last command that raft has accepted in each term. */
  readonly #lastOfTerm = new Map<Term, ProposalId>();

  constructor(parts: BacklogParts) {
    this.#parts = parts;
  }

  add(proposal: Proposal): void {
    if (proposal.kind === 'membership') this.#changes = [...this.#changes, proposal];
    else this.#arrived.push(proposal);
  }

  /** With `mayPropose` false, commands stay queued. */
  feed(mayPropose: boolean): void {
    if (this.#changes.length > 0) this.#feedChanges();
    if (mayPropose && (this.#arrived.length > 0 || this.#commands.length > 0)) this.#feedCommands();
  }

  /**
   * Call when the first entry of a term is applied. Commands of earlier terms that are not applied by then were lost in
   * the leader change.
   */
  termBegan(term: Term): void {
    for (const [earlier, last] of this.#lastOfTerm) {
      if (earlier >= term) return;
      this.#lastOfTerm.delete(earlier);
      this.#parts.abandon(last);
    }
  }

  /**
   * Drops unsent proposals whose caller has timed out, so that a change is not made long after its error was reported.
   */
  #stillAwaited(proposals: readonly Proposal[]): readonly Proposal[] {
    return proposals.filter(({ id }) => this.#parts.awaited(id));
  }

  #feedCommands(): void {
    let waiting = this.#stillAwaited(
      this.#commands.length === 0 ? this.#arrived : [...this.#commands, ...this.#arrived],
    );
    this.#arrived = [];
    while (waiting.length > 0) {
      const batch = firstBatch(waiting);
      const verdict = this.#parts.raft.propose(batch.map(({ data }) => data));
      if (isToWait(verdict)) break;
      if (verdict === 'full') for (const { id } of batch) this.#parts.refuse(id, 'full');
      this.#lastOfTerm.set(this.#parts.raft.term, (batch.at(-1) as Proposal).id);
      waiting = waiting.slice(batch.length);
    }
    this.#commands = waiting;
  }

  #feedChanges(): void {
    let waiting = this.#stillAwaited(this.#changes);
    for (const { id, data } of waiting) {
      const verdict = this.#parts.raft.proposeMembership(data);
      if (isToWait(verdict)) break;
      if (verdict === 'full') this.#parts.refuse(id, 'full');
      waiting = waiting.slice(1);
    }
    this.#changes = waiting;
  }
}

const isToWait = (verdict: ProposeResult): boolean => verdict === 'no-leader' || verdict === 'transferring';

/** The first proposal, and all following ones that fit into the limit. */
function firstBatch(proposals: readonly Proposal[]): readonly Proposal[] {
  let bytes = 0;
  const end = proposals.findIndex(({ data }, at) => {
    bytes += data.length;
    return at > 0 && bytes > proposalBytesMax;
  });
  return end < 0 ? proposals : proposals.slice(0, end);
}
