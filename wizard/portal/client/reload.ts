// The command that runs after each renewal of a client kit. The kit's scripts use the same files.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathExists, privateMode, removeIfPresent } from '#pki';
import { findUserWritablePath } from '../../operations/timer/root-job.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { updateKitFile } from './kit-file.ts';
import { refusePlantedFiles } from './planted-files.ts';

const reloadTimeoutMs = 5 * 60_000;
const isWindows = process.platform === 'win32';
const reloadFileIn = (folder: string): string => join(folder, isWindows ? 'on-renew.cmd' : 'on-renew.sh');
const dueMarkerIn = (folder: string): string => join(folder, '.reload-due');

/** Whether the reload command has not succeeded since the last renewal. */
export const isReloadDue = (folder: string): Promise<boolean> => pathExists(dueMarkerIn(folder));

export const saveReloadCommand = (folder: string, command: string): Promise<void> =>
  updateKitFile(reloadFileIn(folder), `${command}${isWindows ? '\r' : ''}\n`, privateMode);

/**
 * Runs the kit's reload command, if it has one.
 * @throws {@link WizardError} `unverified`
 */
export async function runReloadCommand(folder: string): Promise<void> {
  const file = reloadFileIn(folder);
  if (!(await pathExists(file))) return;
  await updateKitFile(dueMarkerIn(folder), '');
  const writable = process.geteuid?.() === 0 ? await findUserWritablePath([file]) : undefined;
  if (writable !== undefined)
    throw new WizardError(
      'unverified',
      `the kit was renewed, but its reload command was not run as root, because another user can change ${writable}`,
      { hint: "renew as the kit's owner, or allow only root to write there" },
    );
  await refusePlantedFiles([file], 'move the kit, without that file, to a folder of your own');
  const [shell, ...args] = isWindows ? (['cmd.exe', '/d', '/c', '.\\on-renew.cmd'] as const) : (['sh', file] as const);
  const [code] = await once(
    spawn(shell, args, { cwd: folder, stdio: ['ignore', 'inherit', 'inherit'], timeout: reloadTimeoutMs }),
    'exit',
  );
  if (code !== 0)
    throw new WizardError('unverified', `the kit was renewed, but the reload command in ${file} failed`, {
      hint: 'correct it with --reload COMMAND',
    });
  await removeIfPresent(dueMarkerIn(folder));
}
