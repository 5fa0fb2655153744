import { basename } from 'node:path';
import { backupFolder } from '../../../../members/client/backup-files.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import {
  describeLocalBackups,
  latestFirst,
  listHostBackups,
} from '../../../../operations/recovery/backup-locations.ts';
import { exitCodes } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { formatFileSize } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readPlan } from '../plan-file.ts';

export async function snapshotListCommand(context: Context): Promise<CommandResult> {
  const { terminal, dir } = context;
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  const { backups: onHosts, unreachable } = await listHostBackups(workspace);
  const backups = latestFirst([...(await describeLocalBackups(workspace)), ...onHosts]);
  const entries = backups.map((backup) => ({
    ...backup,
    name: basename(backup.path),
    savedAt: new Date(backup.savedAt).toISOString(),
  }));
  const rows = entries.map(({ name, savedAt, revision, bytes, error, isForeign }) => [
    isForeign ? `${name} (other cluster)` : name,
    savedAt.slice(0, 16).replace('T', ' '),
    error === undefined ? String(revision ?? 'unknown') : 'damaged',
    formatFileSize(bytes),
  ]);
  return {
    json: () => ({ backups: entries, unreachable }),
    text() {
      if (rows.length > 0) terminal.table([['NAME', 'SAVED (UTC)', 'REVISION', 'SIZE'], ...rows]);
      else if (unreachable.length > 0)
        terminal.say(`not all hosts could be asked; ${command('status')} names the newest backup on a host`);
      else terminal.say(`found no backup; ${command('upkeep')} saves one in ${backupFolder(plan, dir)}`);
    },
    afterwards() {
      for (const { error } of backups) if (error !== undefined) terminal.warn(error);
      for (const { member, reason } of unreachable) terminal.warn(`the list lacks the backups of ${member}: ${reason}`);
    },
    exitCode: unreachable.length > 0 ? exitCodes.failed : exitCodes.done,
  };
}
