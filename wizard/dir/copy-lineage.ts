// Orders copies of DIR by descent. Sequence numbers are not enough, because two copies that each have one change of
// their own have the same number. Pure.

/** Keeps the header of a copy within its limit of 4 KB. */
const maxAncestors = 100;

export interface CopyLineage {
  readonly sequence: number;
  /** The copy's ID, in the form `SEQUENCE-DIGEST`. A header may lack it and the ancestors. */
  readonly id?: string;
  /** The IDs of the latest copies that this one continues or supersedes. */
  readonly ancestors?: readonly string[];
}

export const copyId = (sequence: number, digest: string): string => `${sequence}-${digest.slice(0, 12)}`;

const sequenceOf = (id: string): number => Number.parseInt(id, 10);

/** Returns the ancestor IDs for a new copy that succeeds all of `copies`. */
export const ancestorsAfter = (copies: readonly CopyLineage[]): string[] =>
  [...new Set(copies.flatMap(({ id, ancestors = [] }) => [...ancestors, ...(id === undefined ? [] : [id])]))]
    .sort((a, b) => sequenceOf(a) - sequenceOf(b))
    .slice(-maxAncestors);

function descendsFrom({ sequence, ancestors = [] }: CopyLineage, other: CopyLineage): boolean {
  if (other.id !== undefined && ancestors.includes(other.id)) return true;
  // If `other` is older than the recorded ancestors, or has no ID, only the sequence numbers can be compared.
  const isRecorded = other.id !== undefined && ancestors.some((id) => sequenceOf(id) <= other.sequence);
  return !isRecorded && sequence > other.sequence;
}

/** Returns how `copy` relates to `other`. The result is `unknown` if they have the same number and one has no ID. */
export function compareCopies(
  copy: CopyLineage,
  other: CopyLineage,
): 'same' | 'ahead' | 'behind' | 'diverged' | 'unknown' {
  if (copy.sequence === other.sequence && (copy.id === undefined || other.id === undefined)) return 'unknown';
  if (copy.id !== undefined && copy.id === other.id) return 'same';
  const isAhead = descendsFrom(copy, other);
  const isBehind = descendsFrom(other, copy);
  if (isAhead === isBehind) return 'diverged';
  return isAhead ? 'ahead' : 'behind';
}

/**
 * Whether a DIR that has the copy `own` must be replaced with `other`. If they have diverged, the copy with more
 * changes wins, and `other` wins a tie.
 */
export function isSupersededBy(own: CopyLineage, other: CopyLineage): boolean {
  const relation = compareCopies(own, other);
  return relation === 'behind' || (relation === 'diverged' && other.sequence >= own.sequence);
}

/** Returns the copies that no other copy descends from, without duplicates. The copy to continue from comes first. */
export function latestCopies<Copy extends CopyLineage & { readonly at: string; readonly sha256: string }>(
  copies: readonly Copy[],
): readonly Copy[] {
  const sorted = copies.toSorted((a, b) => b.sequence - a.sequence || Date.parse(b.at) - Date.parse(a.at));
  const latest = sorted.filter((copy) => !sorted.some((other) => compareCopies(copy, other) === 'behind'));
  return latest.filter((copy) => copy === latest.find((other) => isSameCopy(copy, other)));
}

/**
 * Whether two copies are the same. IDs are preferred to checksums, which can differ because a copy is encrypted again
 * for a host that lacks it.
 */
export const isSameCopy = <Copy extends CopyLineage & { readonly sha256: string }>(a: Copy, b: Copy): boolean =>
  (a.id ?? a.sha256) === (b.id ?? b.sha256);
