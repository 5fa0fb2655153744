import test from 'ava';
import { type BackupState, nextBackupStep } from '../../../../wizard/operations/upkeep/on-host/backup-schedule.ts';

const now = new Date('2026-06-01T00:00:00Z');
const ago = (hours: number): number => now.getTime() - hours * 3_600_000;
const usual: BackupState = {
  everyHours: 24,
  role: 'leader',
  revision: 7,
  clusterSince: 0,
  goodTimes: [],
  ownTimes: [],
  forUpload: undefined,
  leaderless: undefined,
};
const uploaded = (hours: number) => ({ goodTimes: [0, ago(hours)], ownTimes: [ago(hours)] });
const isolated = (hours: number, isUploaded = true) =>
  ({
    role: 'leaderless',
    ownTimes: [ago(hours)],
    leaderless: { savedAt: ago(hours), revision: 7, isUploaded },
  }) as const;
const rejoined = { ...isolated(3), ownTimes: [ago(2), ago(3)] };

for (const [title, state, step] of [
  ['a recent backup is enough', uploaded(23), 'none'],
  ['a backup is due after the interval', uploaded(24), 'save-and-upload'],
  ['a follower saves its own backup, and uploads none', { role: 'follower', ownTimes: [ago(24)] }, 'save'],
  ['a follower saves one in each interval', { role: 'follower', ownTimes: [ago(23)] }, 'none'],
  ["a new leader saves its own, and does not repeat its predecessor's upload", { goodTimes: [ago(1)] }, 'save'],
  ['a new leader does not upload old data', { goodTimes: [ago(24)], ownTimes: [ago(12)] }, 'save-and-upload'],
  ['a backup that another host has just saved in a shared folder is uploaded', { ownTimes: [ago(0.1)] }, 'upload'],
  ['a failed upload is repeated with the same backup', { ownTimes: [ago(5)], forUpload: ago(5) }, 'upload'],
  ['a cluster with a new ID is backed up at once', { ...uploaded(1), clusterSince: ago(0) }, 'save-and-upload'],
  ['a backup in the second of the first stamp counts', { ...uploaded(1), clusterSince: ago(1) + 900 }, 'none'],
  ['a stamp from the future causes no extra backups', { ...uploaded(1), clusterSince: ago(-99) }, 'none'],
  ['a member without a leader saves its data', { role: 'leaderless', ownTimes: [ago(2)] }, 'save-and-upload'],
  ['an isolated member saves the same data only once', isolated(100), 'none'],
  ['an isolated member repeats a failed upload', isolated(100, false), 'upload'],
  ['a member that is isolated again saves its newer data', { ...isolated(100), revision: 8 }, 'save-and-upload'],
  ['a backup without a leader does not replace a regular one', { ...isolated(1), role: 'follower' }, 'save'],
  ['a member that keeps losing its leader does not rotate out its backups', rejoined, 'none'],
] as const)
  test(title, (t) => t.is(nextBackupStep({ ...usual, ...state }, now), step));
