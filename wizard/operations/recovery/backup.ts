// Chooses and verifies the backup to recover from, before anything is changed.

import { rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ClusterError } from '#cluster';
import { snapshotStatus } from '#cluster/snapshots';
import { isFolder, listFolder, pathExists } from '#pki';
import { reportVerifications, unverified } from '../../access/probes/verification.ts';
import { readRestoreHistory } from '../../dir/restore-history.ts';
import { backupFolder } from '../../members/client/backup-files.ts';
import { snapshotTime } from '../../members/client/snapshot-save.ts';
import type { AgeIdentity } from '../../members/packaging/age.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isInFuture } from '../../util/clock-skew.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command, type NextStep } from '../../util/errors/hints.ts';
import { storeErrorHint } from '../../util/errors/store-hints.ts';
import { pluralize } from '../../util/format.ts';
import { type BackupFacts, type PassOverReason, selectBackup } from './backup-choice.ts';
import { type BackupChoices, decryptedPath, isForeignStamp, plainName, readBackup } from './backup-contents.ts';
import {
  fetchBackup,
  type ListedBackup,
  latestFirst,
  listHostBackups,
  locateBackup,
  parseHostPath,
  removeFetchedBackups,
} from './backup-locations.ts';

export interface VerifiedBackup {
  readonly path: string;
  /** The path of the plain snapshot: the backup itself, or its decrypted copy. */
  readonly snapshot: string;
  readonly revision: number;
  readonly keys: number;
}

type BackupFile = Pick<BackupFacts, 'path' | 'savedAt'>;

/** Limits on the comparison, because each backup is read in full, and off-site storage may hold years of them. */
const maxCompared = 200;
const maxComparedBytes = 8 * 1024 ** 3;

const reasons: Readonly<Record<PassOverReason, string>> = {
  'replaced-cluster': 'it is from a cluster that a restore has replaced; shut down the old hosts',
  'lagging-member': 'it is from a member that was cut off from the cluster',
  'future-date': 'it is dated in the future, and has older data',
};

export async function removeBackupCopies(dir: string): Promise<void> {
  await rm(decryptedPath(dir), { force: true });
  await removeFetchedBackups(dir);
}

const describe = ({ path, revision }: BackupFacts): string => `${basename(path)} (revision ${revision})`;

const recoverCommand = ({ path }: BackupFile): string => command('recover --backup', path);

/** Suggests restoring etcd's database file, which may be intact when a damaged log keeps etcd from starting. */
const restoreDatabase: NextStep = {
  text: 'with etcd and no backup, try a copy of member/snap/db',
  command: ['snapshot', 'restore', 'FILE', '--skip-hash-check'],
};

const noBackup = ({ plan }: Workspace, place: string): WizardError =>
  new WizardError('files-refused', `there is no backup of ${plan.cluster.name} at ${place}`, {
    hint: [
      { text: 'name a backup, or a folder with backups', command: ['recover', '--backup', 'PATH'] },
      restoreDatabase,
    ],
  });

function rejectBackup({ dir, signal }: Workspace, path: string, error: unknown, hint: string): never {
  signal.throwIfAborted();
  if (!(error instanceof ClusterError || (error instanceof WizardError && error.hint === undefined))) throw error;
  throw new WizardError('files-refused', error.message.replace(decryptedPath(dir), path), {
    cause: error,
    // Prefer the store's own hint, which may say how to unpack the file.
    hint: error.code === 'snapshot-refused' && !path.endsWith('.age') ? (storeErrorHint(error) ?? hint) : hint,
  });
}

/** Lists the cluster's backups in a folder, sorted by the time in their names, latest first. */
async function listBackups(folder: string, cluster: string): Promise<readonly BackupFile[]> {
  return (await listFolder(folder))
    .flatMap((name) => {
      const savedAt = snapshotTime(cluster, plainName(name));
      return savedAt === undefined || Number.isNaN(savedAt) ? [] : [{ path: join(folder, name), savedAt }];
    })
    .sort((a, b) => b.savedAt - a.savedAt);
}

const warnOfForeignBackup = ({ plan, report }: Workspace, { path }: BackupFile): void =>
  report.warn(`passed over ${basename(path)}: it is from another cluster named ${plan.cluster.name}`);

/** Reads older backups for comparison, up to the limits. It reports the backups that it skips. */
async function readOlderBackups(
  workspace: Workspace,
  files: readonly BackupFile[],
  identity: AgeIdentity | undefined,
): Promise<readonly BackupFacts[]> {
  const { dir, signal, report } = workspace;
  const found: BackupFacts[] = [];
  let bytes = 0;
  for (const [index, file] of files.entries()) {
    if (index >= maxCompared || bytes >= maxComparedBytes) {
      report.say(`did not compare ${pluralize(files.length - index, 'older backup')}, up to ${basename(file.path)}`);
      break;
    }
    report.progress(`comparing ${basename(file.path)}`);
    try {
      const local = await fetchBackup(workspace, file.path);
      bytes += (await stat(local)).size;
      const contents = await readBackup(workspace, local, identity);
      if (contents.isForeign) warnOfForeignBackup(workspace, file);
      else found.push({ ...file, ...contents });
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof Error && 'code' in error)) throw error;
      report.warn(`not compared: ${error.message.replace(decryptedPath(dir), file.path)}`);
    }
  }
  return found;
}

/**
 * Selects the hosts' backups to compare. Each has to be downloaded, so it takes only each host's latest, plus any that
 * a wrong clock has dated in the future. That is enough, because a member's data goes back only through a restore,
 * which makes its earlier backups obsolete.
 */
async function listHostCandidates(workspace: Workspace): Promise<readonly BackupFile[]> {
  const { backups, unreachable } = await listHostBackups(workspace);
  for (const { member, reason } of unreachable)
    workspace.report.warn(`the host of ${member} may have a more recent backup: ${reason}`);
  const past = backups.filter(({ savedAt }) => !isInFuture(savedAt, workspace.now()));
  const hides = (later: ListedBackup, backup: ListedBackup): boolean =>
    later.member === backup.member && later.isForeign === backup.isForeign && later.savedAt > backup.savedAt;
  return backups.filter((backup) => !past.some((later) => hides(later, backup)));
}

/** Reads the first of `files` that belongs to this cluster, and returns it with the files that follow it. */
async function readLatestBackup(
  workspace: Workspace,
  files: readonly BackupFile[],
  identity: AgeIdentity | undefined,
): Promise<{ readonly latest: BackupFacts; readonly older: readonly BackupFile[] } | undefined> {
  const hint = 'move it out of the folder to choose among the others, or name another backup';
  for (const [index, file] of files.slice(0, maxCompared).entries()) {
    const local = await fetchBackup(workspace, file.path);
    const contents = await readBackup(workspace, local, identity).catch((error: unknown) =>
      rejectBackup(workspace, file.path, error, hint),
    );
    if (!contents.isForeign) return { latest: { ...file, ...contents }, older: files.slice(index + 1) };
    warnOfForeignBackup(workspace, file);
  }
  return undefined;
}

const foreignBackupError = ({ plan }: Workspace, path: string): WizardError =>
  new WizardError('files-refused', `${path} is a backup of another cluster named ${plan.cluster.name}`, {
    hint: [
      { text: "name one of this cluster's", command: ['recover', '--backup', 'PATH'] },
      {
        text: 'to use it anyway',
        command: [
          'recover',
          '--backup',
          path,
          '--other-cluster',
          ...(path.endsWith('.age') ? ['--identity', 'FILE'] : []),
        ],
      },
    ],
  });

async function chooseMostRecent(
  workspace: Workspace,
  folder: string,
  onHosts: readonly BackupFile[],
  identity: AgeIdentity | undefined,
): Promise<string> {
  const { plan, dirState, now, report } = workspace;
  const files = latestFirst([...(await listBackups(folder, plan.cluster.name)), ...onHosts]);
  const [first] = files;
  if (first === undefined) throw noBackup(workspace, folder);
  if (files.length === 1) return first.path;
  const own = await readLatestBackup(workspace, files, identity);
  if (own === undefined) throw foreignBackupError(workspace, first.path);
  const others = await readOlderBackups(workspace, own.older, identity);
  const choice = selectBackup([own.latest, ...others], await readRestoreHistory(dirState), now());
  if (choice.kind === 'ambiguous') {
    const { later, earlier } = choice;
    const what = `${describe(later)} was saved after ${describe(earlier)}, but may have older data`;
    throw new WizardError('files-refused', what, {
      hint: `if it is from a cluster that was restored in between: ${recoverCommand(later)}; otherwise: ${recoverCommand(earlier)}`,
    });
  }
  for (const { backup, reason } of choice.passedOver)
    report.warn(`passed over ${describe(backup)}: ${reasons[reason]}`);
  return choice.backup.path;
}

async function findPath(
  workspace: Workspace,
  typed: string | undefined,
  identity: AgeIdentity | undefined,
): Promise<string> {
  const { plan, dir } = workspace;
  if (typed === undefined)
    return chooseMostRecent(workspace, backupFolder(plan, dir), await listHostCandidates(workspace), identity);
  const place = await locateBackup(workspace, typed);
  if (parseHostPath(plan, place) !== undefined) return place;
  if (!(await pathExists(place))) throw noBackup(workspace, place);
  return (await isFolder(place)) ? chooseMostRecent(workspace, place, [], identity) : place;
}

/**
 * Chooses and verifies the backup to recover from. Of several backups, it chooses the one with the most recent data. If
 * the backup with the latest name can't be read, the operator has to name another. It throws `files-refused` if no
 * usable backup is found, or `usage` if a backup needs `identity`.
 * @param place - A backup, or a folder of backups. Defaults to the plan's backup folder and the hosts.
 */
export async function chooseBackup(
  workspace: Workspace,
  place: string | undefined,
  identity: AgeIdentity | undefined,
  choices: BackupChoices = {},
): Promise<VerifiedBackup> {
  const path = await findPath(workspace, place, identity);
  try {
    const local = await fetchBackup(workspace, path);
    const { snapshot, revision, stamp, isForeign } = await readBackup(workspace, local, identity, choices);
    // The caller asks about a file that the user has named, unless it was saved under another CA.
    const isNamed = place !== undefined && !(await isFolder(place));
    const isRefused = !isNamed || (await isForeignStamp(workspace.dirState, stamp));
    if (isForeign && isRefused && choices.otherCluster !== true) throw foreignBackupError(workspace, path);
    if (stamp !== undefined && stamp.authority === undefined)
      reportVerifications(workspace.report, [
        {
          claim: 'backup-is-ours',
          subject: basename(path),
          ...unverified('it names no CA'),
        },
      ]);
    const { keys } = await snapshotStatus(snapshot, { signal: workspace.signal });
    return { path, snapshot, revision, keys };
  } catch (error) {
    return rejectBackup(workspace, path, error, 'name another backup');
  }
}
