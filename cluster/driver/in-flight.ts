import type { ProposalId } from '../apply/command.ts';
import type { Term } from '../numbers.ts';
import type { Proposal } from './parts.ts';

interface Batch {
  readonly term: Term;
  proposals: readonly Proposal[];
  /** Whether the proposals that are still awaited when `term` ends are known to be lost, and so can be repeated. */
  isRepeatable: boolean;
}

interface Unanswered {
  /** Known not to be in the log. */
  readonly lost: readonly Proposal[];
  /** May have been applied, or may still be. */
  readonly uncertain: readonly Proposal[];
}

export const bytesOf = (proposals: readonly Proposal[]): number =>
  proposals.reduce((sum, { data }) => sum + data.length, 0);

/**
 * The proposals that raft has appended or forwarded, until they are applied or their callers stop waiting. "Proposals
 * and leader changes" in raft/README.md explains when a proposal may be repeated.
 */
export class InFlightProposals {
  readonly #isAwaited: (proposal: Proposal) => boolean;
  /** In the order of their terms. */
  #batches: Batch[] = [];
  #outsideWindow: readonly Proposal[] = [];

  constructor(awaited: (id: ProposalId) => boolean) {
    this.#isAwaited = ({ id }) => awaited(id);
  }

  /** The size of the awaited proposals that take no room in the window. */
  get bytesOutsideWindow(): number {
    return bytesOf(this.#outsideWindow.filter(this.#isAwaited));
  }

  add(proposals: readonly Proposal[], term: Term, isFenced: boolean): void {
    // The oldest batches are usually applied by now. Dropping them early lets a minor garbage collection free their
    // data.
    while (this.#batches[0]?.proposals.some(this.#isAwaited) === false) this.#batches.shift();
    this.#batches.push({ term, proposals, isRepeatable: isFenced });
  }

  /** Frees the proposals that are no longer awaited. */
  prune(): void {
    for (const batch of this.#batches) batch.proposals = batch.proposals.filter(this.#isAwaited);
    this.#batches = this.#batches.filter(({ proposals }) => proposals.length > 0);
    this.#outsideWindow = this.#outsideWindow.filter(this.#isAwaited);
  }

  /**
   * Stops counting the current proposals in the window. They may never be answered, and must not delay later proposals.
   */
  releaseWindow(): void {
    this.#outsideWindow = this.#awaitedIn(this.#batches);
  }

  /**
   * Call before a snapshot is installed. It may contain any current proposal, so none can be repeated safely. It also
   * answers none of their callers.
   */
  skipEntries(): void {
    for (const batch of this.#batches) batch.isRepeatable = false;
    this.releaseWindow();
  }

  /** Removes the proposals of earlier terms. Call only after an entry of `term` was applied. */
  takeBefore(term: Term): Unanswered {
    const earlier = this.#batches.filter((batch) => batch.term < term);
    this.#batches = this.#batches.slice(earlier.length);
    const taken = new Set(this.#awaitedIn(earlier));
    this.#outsideWindow = this.#outsideWindow.filter((proposal) => !taken.has(proposal));
    return {
      lost: this.#awaitedIn(earlier.filter(({ isRepeatable }) => isRepeatable)),
      uncertain: this.#awaitedIn(earlier.filter(({ isRepeatable }) => !isRepeatable)),
    };
  }

  #awaitedIn(batches: readonly Batch[]): Proposal[] {
    return batches.flatMap(({ proposals }) => proposals.filter(this.#isAwaited));
  }
}
