// The background process that ends grants on local members of etcd.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { ensureFolder, privateMode, readTextIfPresent, removeIfPresent, replaceFile } from '#pki';
import { runFolder } from '../../../dir/layout.ts';
import { chownTree, foreignOwner } from '../../../dir/ownership.ts';
import { processIdentity } from '../../../dir/process-identity.ts';
import { endDateProcessPath, findEndDateProcess } from '../../../dir/process-records.ts';
import { parseJson } from '../../../util/input.ts';
import { mainScriptPath, version } from '../../../version.ts';
import { accessJob, jobVariable } from '../host-upkeep.ts';
import { spawnDetached, stopProcess } from '../processes.ts';

const releaseSchema = z.object({ version: z.string() });

const logPath = (dir: string): string => join(dir, runFolder, 'end-dates.out');

/**
 * Starts the process unless it runs, and replaces that of another release. If two are started at once, the one that DIR does not record exits.
 * @throws {@link WizardError} `member-failed` if Node.js can't be run.
 */
export async function startEndDateProcess(dir: string): Promise<void> {
  const isCurrent =
    parseJson(releaseSchema, (await readTextIfPresent(endDateProcessPath(dir))) ?? '')?.version === version();
  if (isCurrent && (await findEndDateProcess(dir)) !== undefined) return;
  await stopEndDateProcess(dir);
  await ensureFolder(join(dir, runFolder));
  await using log = await open(logPath(dir), 'a', privateMode);
  const owner = await foreignOwner(dir);
  if (owner !== undefined) await chownTree(owner);
  const args = [mainScriptPath, 'upkeep', '--dir', dir];
  const environment = { ...process.env, [jobVariable]: accessJob };
  const child = await spawnDetached({ file: process.execPath, args, environment }, dir, log.fd, owner);
  child.unref();
  await replaceFile(
    endDateProcessPath(dir),
    JSON.stringify({ ...processIdentity(child.pid ?? 0), version: version() }),
    privateMode,
  );
  if (owner !== undefined) await chownTree(owner);
}

export async function stopEndDateProcess(dir: string): Promise<void> {
  const identity = await findEndDateProcess(dir);
  if (identity === undefined) return;
  await stopProcess('the process for end dates', identity);
  await removeIfPresent(endDateProcessPath(dir));
}
