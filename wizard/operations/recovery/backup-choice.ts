// Decides which backup has the most recent data. Pure.
//
// Neither names nor revisions are enough: an isolated member or a replaced cluster saves old data under new names, and
// a restore lowers the revision on purpose.

import type { PastRestore } from '../../dir/restore-history.ts';
import type { BackupStamp } from '../../members/client/backup-stamp.ts';
import { isInFuture } from '../../util/clock-skew.ts';

export interface BackupFacts {
  readonly path: string;
  /** When the backup was saved according to its file name, in Unix milliseconds. */
  readonly savedAt: number;
  readonly revision: number;
  readonly stamp: BackupStamp | undefined;
}

export type PassOverReason = 'replaced-cluster' | 'lagging-member' | 'future-date';

export type BackupChoice =
  | {
      readonly kind: 'chosen';
      readonly backup: BackupFacts;
      /** The backups with a later time in their name, and why each was not chosen. */
      readonly passedOver: readonly { readonly backup: BackupFacts; readonly reason: PassOverReason }[];
    }
  | { readonly kind: 'ambiguous'; readonly later: BackupFacts; readonly earlier: BackupFacts };

/**
 * Returns when the stamp's cluster started. A restore at the original addresses reuses the cluster ID, and only DIR
 * records that, so the restores count too.
 */
const startOfCluster = ({ clusterId, since, at }: BackupStamp, restores: readonly PastRestore[]): number =>
  Math.max(since, ...restores.filter((each) => each.clusterId === clusterId && each.at <= at).map((each) => each.at));

/**
 * `recent` if the backup with the later time in its name also has the more recent data. Otherwise it is the reason why
 * not, or `unknown`.
 */
type Verdict = 'recent' | 'unknown' | PassOverReason;

function compare(later: BackupFacts, earlier: BackupFacts, restores: readonly PastRestore[], now: Date): Verdict {
  const isBehind = later.revision < earlier.revision;
  if (isBehind && isInFuture(later.savedAt, now)) return 'future-date';
  const restore = restores.findLast(({ at }) => earlier.savedAt < at && at <= later.savedAt);
  if (earlier.stamp === undefined || earlier.stamp.clusterId === later.stamp?.clusterId)
    return isBehind ? explainLowerRevision(later, earlier, restore) : 'recent';
  if (later.stamp === undefined) return isBehind && restore === undefined ? 'lagging-member' : 'unknown';
  if (startOfCluster(later.stamp, restores) > startOfCluster(earlier.stamp, restores)) return 'recent';
  // A restored cluster has the stamp of its snapshot until it writes its own.
  return restore !== undefined && later.stamp.at < restore.at ? 'unknown' : 'replaced-cluster';
}

/**
 * Judges a later backup that has a lower revision, when the two are not known to be from different clusters.
 * @param restore - The last restore between the two backups, if any.
 */
function explainLowerRevision({ stamp }: BackupFacts, earlier: BackupFacts, restore: PastRestore | undefined): Verdict {
  if (stamp === undefined) return restore === undefined ? 'unknown' : 'recent';
  // If the cluster had a quorum at a later time but a lower revision, it must have been restored.
  if (stamp.at > Math.max(earlier.savedAt, earlier.stamp?.at ?? 0)) return 'recent';
  if (restore === undefined) return 'lagging-member';
  return stamp.clusterId === restore.clusterId ? 'recent' : 'unknown';
}

/**
 * Selects the backup with the most recent data, or reports two backups that can't be ordered.
 * @param backups - The candidates, sorted by the time in their names, latest first.
 */
export function selectBackup(
  backups: readonly [BackupFacts, ...BackupFacts[]],
  restores: readonly PastRestore[],
  now: Date,
): BackupChoice {
  let [best] = backups;
  for (const earlier of backups.slice(1)) {
    const verdict = compare(best, earlier, restores, now);
    if (verdict !== 'recent' && verdict !== 'unknown') best = earlier;
  }
  // With missing evidence the order is not transitive, so the winner has to beat every other backup directly.
  const position = backups.indexOf(best);
  const passedOver: { backup: BackupFacts; reason: PassOverReason }[] = [];
  for (const later of backups.slice(0, position)) {
    const reason = compare(later, best, restores, now);
    if (reason === 'recent' || reason === 'unknown') return { kind: 'ambiguous', later, earlier: best };
    passedOver.push({ backup: later, reason });
  }
  const [rival] = backups
    .slice(position + 1)
    .filter((earlier) => compare(best, earlier, restores, now) === 'unknown')
    .sort((a, b) => b.revision - a.revision);
  return rival === undefined
    ? { kind: 'chosen', backup: best, passedOver }
    : { kind: 'ambiguous', later: best, earlier: rival };
}
