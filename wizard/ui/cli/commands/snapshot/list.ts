import { isAbsolute } from 'node:path';
import { backupFolder } from '../../../../members/client/backup-files.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import {
  describeBackups,
  type ListedBackup,
  latestFirst,
  listHostBackups,
  listLocalBackups,
  listUndoSnapshots,
} from '../../../../operations/recovery/backup-locations.ts';
import { exitCodes } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { formatFileSize } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { readPlan } from '../plan-file.ts';

const toJson = (backup: ListedBackup): object => ({ ...backup, savedAt: new Date(backup.savedAt).toISOString() });

function rowOf(terminal: Terminal, backup: ListedBackup, isUndo: boolean): string[] {
  const { name, savedAt, revision, bytes, error, isForeign } = backup;
  const remarks = [...(isUndo ? [' (before a restore)'] : []), ...(isForeign ? [' (other cluster)'] : [])];
  return [
    (isAbsolute(name) ? terminal.path(name) : name) + remarks.join(''),
    new Date(savedAt).toISOString().slice(0, 16).replace('T', ' '),
    error === undefined ? String(revision ?? 'unknown') : 'damaged',
    formatFileSize(bytes),
  ];
}

export async function snapshotListCommand(context: Context): Promise<CommandResult> {
  const { terminal, dir } = context;
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  const { backups: onHosts, unreachable } = await listHostBackups(workspace);
  const backups = latestFirst([...(await describeBackups(workspace, await listLocalBackups(workspace))), ...onHosts]);
  // These are kept apart in JSON, so that a script that restores the latest backup does not undo the last restore.
  const undoing = latestFirst(await describeBackups(workspace, await listUndoSnapshots(workspace)));
  const all = latestFirst([...backups, ...undoing]);
  const rows = all.map((backup) => rowOf(terminal, backup, undoing.includes(backup)));
  return {
    json: () => ({ backups: backups.map(toJson), previousSnapshots: undoing.map(toJson), unreachable }),
    text() {
      if (rows.length > 0) terminal.table([['NAME', 'SAVED (UTC)', 'REVISION', 'SIZE'], ...rows]);
      else if (unreachable.length > 0)
        terminal.say(`not all hosts could be asked; ${command('status')} names the newest backup on a host`);
      else terminal.say(`found no backup; ${command('upkeep')} saves one in ${backupFolder(plan, dir)}`);
    },
    afterwards() {
      for (const { error } of all) if (error !== undefined) terminal.warn(error);
      for (const { member, reason } of unreachable) terminal.warn(`the list lacks the backups of ${member}: ${reason}`);
    },
    exitCode: unreachable.length > 0 ? exitCodes.failed : exitCodes.done,
  };
}
