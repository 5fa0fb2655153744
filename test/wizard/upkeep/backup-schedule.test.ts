import test from 'ava';
import { type BackupState, nextBackupStep } from '../../../wizard/operations/on-host/backup-schedule.js';

const now = new Date('2026-06-01T00:00:00Z');
const ago = (hours: number): number => now.getTime() - hours * 3_600_000;
const usual: BackupState = {
  everyHours: 24,
  hasLeader: true,
  revision: 7,
  clusterSince: 0,
  goodTimes: [],
  latest: undefined,
  leaderless: undefined,
};
const isolated = (hours: number, isUploaded = true) => ({
  hasLeader: false,
  latest: ago(hours),
  leaderless: { savedAt: ago(hours), revision: 7, isUploaded },
});

for (const [title, state, step] of [
  ['a recent backup on any host is enough', { goodTimes: [0, ago(23)] }, 'none'],
  ['a backup is due after the interval', { goodTimes: [ago(24)], latest: ago(24) }, 'save'],
  ['a failed upload is repeated with the same backup', { latest: ago(1) }, 'upload'],
  [
    'a cluster with a new ID is backed up at once',
    { goodTimes: [ago(1)], latest: ago(1), clusterSince: ago(0) },
    'save',
  ],
  ['a backup in the second of the first stamp counts', { goodTimes: [ago(1)], clusterSince: ago(1) + 900 }, 'none'],
  ['a stamp from the future causes no extra backups', { goodTimes: [ago(1)], clusterSince: ago(-99) }, 'none'],
  ['a member without a leader saves its data', { hasLeader: false, latest: ago(30) }, 'save'],
  ['an isolated member saves the same data only once', isolated(100), 'none'],
  ['an isolated member repeats a failed upload', isolated(100, false), 'upload'],
  ['a member that is isolated again saves its newer data', { ...isolated(100), revision: 8 }, 'save'],
  ['a backup without a leader does not replace a regular one', { ...isolated(1), hasLeader: true }, 'save'],
] as const)
  test(title, (t) => t.is(nextBackupStep({ ...usual, ...state }, now), step));
