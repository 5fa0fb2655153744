// Decides whether a host saves a backup, and whether it uploads it. Pure.

import { isInFuture } from '../../../util/clock-skew.js';

const hourMs = 3_600_000;

/** Times are in ms since 1970. */
export interface BackupState {
  readonly everyHours: number;
  readonly role: 'leader' | 'follower' | 'leaderless';
  readonly revision: number;
  /** Backups from before this time are of another cluster ID. */
  readonly clusterSince: number;
  /** The backups that the hosts of leaders have uploaded. */
  readonly goodTimes: readonly number[];
  /** This cluster's backups on this host, the latest first. */
  readonly ownTimes: readonly number[];
  /** The last backup that this host saved in order to upload it. */
  readonly forUpload: number | undefined;
  /** The last backup that this host saved without a leader. */
  readonly leaderless:
    | { readonly savedAt: number; readonly revision: number; readonly isUploaded: boolean }
    | undefined;
}

/** `upload` is for the latest backup on this host. */
export type BackupStep = 'save' | 'save-and-upload' | 'upload' | 'none';

/** Whether a backup from this time is of this cluster, and makes another one unnecessary. */
type IsRecent = (time: number) => boolean;

/**
 * Every host keeps a recent backup, but while there is a leader, only its host uploads one.
 * After a failed upload only the upload is repeated, because more snapshots would rotate out good backups.
 */
export function nextBackupStep(state: BackupState, now: Date): BackupStep {
  const { everyHours, role, clusterSince, goodTimes, ownTimes, leaderless } = state;
  // The names of backups have whole seconds.
  const since = isInFuture(clusterSince, now) ? 0 : clusterSince - (clusterSince % 1000);
  // Half an hour less, because the timer's delay varies.
  const isRecent: IsRecent = (time) =>
    time >= since && !isInFuture(time, now) && now.getTime() - time < (everyHours - 0.5) * hourMs;

  if (role === 'leaderless') return stepWithoutLeader(state, isRecent);
  if (role === 'leader' && !goodTimes.some(isRecent)) return stepForDueUpload(state, isRecent, now);
  return ownTimes.some((time) => time !== leaderless?.savedAt && isRecent(time)) ? 'none' : 'save';
}

function stepWithoutLeader(
  { revision, goodTimes, ownTimes, forUpload, leaderless }: BackupState,
  isRecent: IsRecent,
): BackupStep {
  const [latest = 0] = ownTimes;
  // The data of an isolated member does not change, so one backup of it is enough.
  if (leaderless?.savedAt === latest && (leaderless.revision === revision || isRecent(latest)))
    return leaderless.isUploaded ? 'none' : 'upload';
  if (leaderless !== undefined && ownTimes.includes(leaderless.savedAt) && isRecent(leaderless.savedAt)) return 'none';
  if (!isRecent(latest)) return 'save-and-upload';
  if (goodTimes.includes(latest)) return 'none';
  return latest === forUpload ? 'upload' : 'save-and-upload';
}

function stepForDueUpload({ ownTimes, forUpload, leaderless }: BackupState, isRecent: IsRecent, now: Date): BackupStep {
  const [latest = 0] = ownTimes;
  // Another host may have just saved one in a shared folder.
  const isCurrent = latest === forUpload || now.getTime() - latest < hourMs;
  const hadLeader = leaderless?.savedAt !== latest;
  return isRecent(latest) && isCurrent && hadLeader ? 'upload' : 'save-and-upload';
}
