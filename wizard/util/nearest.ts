/** The number of inserted, deleted, changed and swapped letters between two words (optimal string alignment). */
function distance(from: string, to: string): number {
  let before: number[] = [];
  let row = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let index = 0; index < from.length; index++) {
    const next = [index + 1];
    for (let column = 0; column < to.length; column++) {
      const changed = (row[column] ?? 0) + (from[index] === to[column] ? 0 : 1);
      const isSwap = from[index] === to[column - 1] && from[index - 1] === to[column];
      const swapped = isSwap ? (before[column - 1] ?? 0) + 1 : changed;
      next.push(Math.min(changed, swapped, (row[column + 1] ?? 0) + 1, (next[column] ?? 0) + 1));
    }
    [before, row] = [row, next];
  }
  return row.at(-1) ?? 0;
}

/** The candidate most similar to a mistyped word; undefined if none is close. */
export function findClosestMatch(word: string, candidates: readonly string[]): string | undefined {
  const typed = word.toLowerCase().slice(0, 64);
  const [best] = candidates
    .map((candidate) => ({ candidate, maxSteps: Math.max(1, Math.floor(candidate.length / 3)) }))
    // The lengths alone rule out most of them.
    .filter(({ candidate, maxSteps }) => Math.abs(candidate.length - typed.length) <= maxSteps)
    .map((each) => ({ ...each, steps: distance(typed, each.candidate.toLowerCase()) }))
    .sort((a, b) => a.steps - b.steps);
  return best !== undefined && best.steps <= best.maxSteps ? best.candidate : undefined;
}

/** The hint for a mistyped word; undefined if no candidate is close. */
export function didYouMean(word: string, candidates: readonly string[]): string | undefined {
  const meant = findClosestMatch(word, candidates);
  return meant === undefined ? undefined : `did you mean ${meant}?`;
}
