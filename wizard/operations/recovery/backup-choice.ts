// Decides which backup has the most recent data. Pure.
//
// Neither names nor revisions are enough: an isolated member or a replaced cluster saves old data under new names, and
// a restore lowers the revision on purpose.

import type { BackupStamp } from '../../client/backup-stamp.js';
import type { PastRestore } from '../../dir/restore-history.js';
import { isInFuture } from '../../util/clock-skew.js';

export interface BackupFacts {
  readonly path: string;
  /** In ms since 1970, from its name. */
  readonly savedAt: number;
  readonly revision: number;
  readonly stamp: BackupStamp | undefined;
}

export type PassOverReason = 'replaced-cluster' | 'lagging-member' | 'future-date';

export type BackupChoice =
  | {
      readonly kind: 'chosen';
      readonly backup: BackupFacts;
      /** All that have a later name. */
      readonly passedOver: readonly { readonly backup: BackupFacts; readonly reason: PassOverReason }[];
    }
  | { readonly kind: 'ambiguous'; readonly later: BackupFacts; readonly earlier: BackupFacts };

/** A cluster ID returns when a backup is restored at its original addresses, and only DIR records that. */
const startOfCluster = ({ clusterId, since, at }: BackupStamp, restores: readonly PastRestore[]): number =>
  Math.max(since, ...restores.filter((each) => each.clusterId === clusterId && each.at <= at).map((each) => each.at));

/** Whether the backup with the later name also has the more recent data, or else why not. */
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

/** For backups that are not known to be of different clusters. @param restore the last one between them */
function explainLowerRevision({ stamp }: BackupFacts, earlier: BackupFacts, restore: PastRestore | undefined): Verdict {
  if (stamp === undefined) return restore === undefined ? 'unknown' : 'recent';
  // A quorum at a later time and a lower revision proves a restore.
  if (stamp.at > Math.max(earlier.savedAt, earlier.stamp?.at ?? 0)) return 'recent';
  if (restore === undefined) return 'lagging-member';
  return stamp.clusterId === restore.clusterId ? 'recent' : 'unknown';
}

/** @param backups the latest name first */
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
