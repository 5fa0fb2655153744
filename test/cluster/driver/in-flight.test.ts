import test from 'ava';

import { InFlightProposals } from '../../../cluster/driver/in-flight.ts';
import type { Proposal } from '../../../cluster/driver/parts.ts';
import { term } from '../../../cluster/numbers.ts';

/** A proposal is known by its size. With powers of two, a sum shows which ones it includes. */
function createProposals() {
  const answered = new Set<number>();
  let visited: number[] = [];
  const inFlight = new InFlightProposals((id) => {
    visited.push(id.sequence);
    return !answered.has(id.sequence);
  });
  const proposalOf = (size: number) => ({ id: { sequence: size }, data: new Uint8Array(size) }) as Proposal;
  const sizesOf = (proposals: readonly Proposal[]): number[] => proposals.map(({ data }) => data.length);
  return {
    inFlight,
    answered,
    add: (inTerm: number, sizes: readonly number[], isFenced = true): void =>
      inFlight.add(sizes.map(proposalOf), term(inTerm), isFenced),
    takeBefore(next: number) {
      const { lost, uncertain } = inFlight.takeBefore(term(next));
      return { lost: sizesOf(lost), uncertain: sizesOf(uncertain) };
    },
    /** Those still in memory: counting and pruning visit them all. */
    retained(): number[] {
      visited = [];
      void inFlight.bytesOutsideWindow;
      inFlight.prune();
      return [...new Set(visited)];
    },
  };
}

test('a new term returns each awaited proposal of earlier terms once, and only fenced ones as lost', (t) => {
  const { add, answered, takeBefore } = createProposals();
  add(1, [1, 2]);
  answered.add(1);
  add(2, [4], false);
  add(3, [8]);
  t.deepEqual(takeBefore(3), { lost: [2], uncertain: [4] });
  t.deepEqual(takeBefore(3), { lost: [], uncertain: [] });
  t.deepEqual(takeBefore(4), { lost: [8], uncertain: [] });
});

test('the proposals before a snapshot are uncertain, and leave the window', (t) => {
  const { add, inFlight, takeBefore } = createProposals();
  add(1, [1]);
  inFlight.skipEntries();
  add(1, [2]);
  t.is(inFlight.bytesOutsideWindow, 1);
  t.deepEqual(takeBefore(2), { lost: [2], uncertain: [1] });
});

test('released proposals are outside the window until they are answered or taken', (t) => {
  const { add, answered, inFlight, takeBefore } = createProposals();
  add(1, [1, 2]);
  add(2, [4]);
  t.is(inFlight.bytesOutsideWindow, 0);
  inFlight.releaseWindow();
  add(2, [8]);
  t.is(inFlight.bytesOutsideWindow, 1 + 2 + 4);
  answered.add(1);
  t.is(inFlight.bytesOutsideWindow, 2 + 4);
  takeBefore(2);
  t.is(inFlight.bytesOutsideWindow, 4);
});

test('adding frees the oldest answered batches, and pruning all answered proposals', (t) => {
  const { add, answered, inFlight, retained, takeBefore } = createProposals();
  add(1, [1]);
  add(1, [2, 4]);
  answered.add(1);
  add(1, [8]);
  t.deepEqual(retained(), [2, 4, 8]);
  inFlight.releaseWindow();
  answered.add(2).add(8);
  inFlight.prune();
  t.deepEqual(retained(), [4]);
  t.deepEqual(takeBefore(2).lost, [4]);
});
