// Orders copies of DIR by descent. Two copies that each have one change of their own have the same number. Pure.

/** The header of a copy is limited to 4 KB. */
const maxAncestors = 100;

export interface CopyLineage {
  readonly sequence: number;
  /** `SEQUENCE-DIGEST`. Copies of 0.2.0 have neither an ID nor ancestors in their header. */
  readonly id?: string;
  /** The IDs of the latest copies that this one continues or supersedes. */
  readonly ancestors?: readonly string[];
}

export const copyId = (sequence: number, digest: string): string => `${sequence}-${digest.slice(0, 12)}`;

const sequenceOf = (id: string): number => Number.parseInt(id, 10);

/** The ancestors of a copy that succeeds all of these. */
export const ancestorsAfter = (copies: readonly CopyLineage[]): string[] =>
  [...new Set(copies.flatMap(({ id, ancestors = [] }) => [...ancestors, ...(id === undefined ? [] : [id])]))]
    .sort((a, b) => sequenceOf(a) - sequenceOf(b))
    .slice(-maxAncestors);

function descendsFrom({ sequence, ancestors = [] }: CopyLineage, other: CopyLineage): boolean {
  if (other.id !== undefined && ancestors.includes(other.id)) return true;
  // Beyond the recorded ancestors, only the numbers can be compared.
  const isRecorded = other.id !== undefined && ancestors.some((id) => sequenceOf(id) <= other.sequence);
  return !isRecorded && sequence > other.sequence;
}

/** How `copy` relates to `other`. `unknown`: they have the same number, and one has no ID. */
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

/** Whether a DIR that has `own` must be replaced with `other`. Of diverged copies, the one with more changes continues. */
export function isSupersededBy(own: CopyLineage, other: CopyLineage): boolean {
  const relation = compareCopies(own, other);
  return relation === 'behind' || (relation === 'diverged' && other.sequence >= own.sequence);
}

/** The copies that no other one continues, without duplicates. The one to continue from comes first. */
export function latestCopies<Copy extends CopyLineage & { readonly at: string; readonly sha256: string }>(
  copies: readonly Copy[],
): readonly Copy[] {
  const sorted = copies.toSorted((a, b) => b.sequence - a.sequence || Date.parse(b.at) - Date.parse(a.at));
  const latest = sorted.filter((copy) => !sorted.some((other) => compareCopies(copy, other) === 'behind'));
  return latest.filter((copy) => copy === latest.find((other) => isSameCopy(copy, other)));
}

/** A copy is encrypted again for a host that lacks it, so equal copies can have different checksums. */
export const isSameCopy = <Copy extends CopyLineage & { readonly sha256: string }>(a: Copy, b: Copy): boolean =>
  (a.id ?? a.sha256) === (b.id ?? b.sha256);
