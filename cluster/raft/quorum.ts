import type { MemberId } from '../numbers.ts';
import type { Membership } from './types.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

/** A majority of the voters; during a joint change, a majority of both the old and the new voters (thesis 4.3). */
export class Quorum {
  readonly #halves: readonly (readonly MemberId[])[];
  readonly #scratch: number[] = [];

  constructor({ voters, outgoing }: Membership) {
    this.#halves = outgoing.length === 0 ? [voters] : [voters, outgoing];
  }

  includes(id: MemberId): boolean {
    return this.#halves.some((half) => half.includes(id));
  }

  /**
   * The highest value that a quorum has reached: the commit index for match indexes, the confirmed round for read
   * rounds.
   */
  reached(reachedBy: (id: MemberId) => number): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (const half of this.#halves) lowest = Math.min(lowest, this.#reachedByMajority(half, reachedBy));
    return lowest;
  }

  holds(test: (id: MemberId) => boolean): boolean {
    return this.#halves.every((half) => count(half, test) * 2 > half.length);
  }

  tally(votes: ReadonlyMap<MemberId, boolean>): VoteResult {
    if (this.holds((id) => votes.get(id) === true)) return 'won';
    const stillPossible = this.holds((id) => votes.get(id) !== false);
    return stillPossible ? 'pending' : 'lost';
  }

  /** Takes the middle of the values in descending order: 7 of [9, 7, 4], 4 of [9, 7, 4, 2]. */
  #reachedByMajority(half: readonly MemberId[], reachedBy: (id: MemberId) => number): number {
    const sorted = this.#scratch;
    sorted.length = 0;
    for (const id of half) insertDownwards(sorted, reachedBy(id));
    return sorted[Math.floor(half.length / 2)] ?? 0;
  }
}

function insertDownwards(sorted: number[], value: number): void {
  let at = sorted.length;
  for (let before = sorted[at - 1]; before !== undefined && before < value; before = sorted[at - 1]) {
    sorted[at] = before;
    at -= 1;
  }
  sorted[at] = value;
}

function count(ids: readonly MemberId[], test: (id: MemberId) => boolean): number {
  let passed = 0;
  for (const id of ids) if (test(id)) passed += 1;
  return passed;
}
