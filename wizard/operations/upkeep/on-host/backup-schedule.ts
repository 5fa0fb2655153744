// Decides whether a host saves a backup, and whether it uploads it. Pure.

import { isInFuture } from '../../../util/clock-skew.ts';

const hourMs = 3_600_000;

/** The facts from which a host decides its next backup step. Times are in Unix milliseconds. */
export interface BackupState {
  readonly everyHours: number;
  readonly role: 'leader' | 'follower' | 'leaderless';
  readonly revision: number;
  /** When the current cluster ID came into use. Earlier backups are from another cluster ID. */
  readonly clusterSince: number;
  /** The times of the last backups that leaders' hosts have uploaded. */
  readonly goodTimes: readonly number[];
  /** The times of this cluster's backups on this host, latest first. */
  readonly ownTimes: readonly number[];
  /** The time of the last backup that this host saved in order to upload it. */
  readonly forUpload: number | undefined;
  /** The last backup that this host saved while its member had no leader. */
  readonly leaderless:
    | { readonly savedAt: number; readonly revision: number; readonly isUploaded: boolean }
    | undefined;
}

/** What a host does next. `upload` sends its latest existing backup without saving a new one. */
export type BackupStep = 'save' | 'save-and-upload' | 'upload' | 'none';

/** Whether a backup from this time belongs to this cluster, and is recent enough that no new backup is needed. */
type IsRecent = (time: number) => boolean;

/**
 * Decides whether this host saves or uploads a backup. Every host keeps a recent backup, but while there is a leader,
 * only the leader's host uploads. After a failed upload only the upload is repeated, because more snapshots would
 * rotate out good backups.
 */
export function nextBackupStep(state: BackupState, now: Date): BackupStep {
  const { everyHours, role, clusterSince, goodTimes, ownTimes, leaderless } = state;
  // Round down, because the times in backup names have whole seconds.
  const since = isInFuture(clusterSince, now) ? 0 : clusterSince - (clusterSince % 1000);
  // The interval is shortened by half an hour, because the timer's delay varies.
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
  // A backup from the last hour can be uploaded too, because another host may have just saved it in a shared folder.
  const isCurrent = latest === forUpload || now.getTime() - latest < hourMs;
  const hadLeader = leaderless?.savedAt !== latest;
  return isRecent(latest) && isCurrent && hadLeader ? 'upload' : 'save-and-upload';
}
