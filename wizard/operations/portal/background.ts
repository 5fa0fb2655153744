// A portal that runs in the background on this machine.

import { open } from 'node:fs/promises';
import { join, relative } from 'node:path';
import * as z from 'zod';
import { ensureFolder, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { journalFolderIn } from '../../access/records/journal.ts';
import { isPortalRunning } from '../../access/records/synchronize.ts';
import { portalFolder, runFolder } from '../../dir/layout.ts';
import { chownTree, foreignOwner } from '../../dir/ownership.ts';
import { mayBeAlive, type ProcessIdentity, processIdentity } from '../../dir/process-identity.ts';
import { readProcessRecord } from '../../dir/process-records.ts';
import { tlsHandshake } from '../../members/client/handshake.ts';
import { ownCode } from '../../members/packaging/contents.ts';
import { spawnDetached, stopProcess } from '../../members/runtime/processes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { parseJson } from '../../util/input.ts';
import { again, poll } from '../../util/poll.ts';
import { mainScriptPath } from '../../version.ts';

const startTimeoutMs = 30_000;
const pollMs = 200;

/**
 * The file that identifies the portal's process. It does not follow the members' pattern of NAME.pid and NAME.log,
 * because a member may be named `portal`. It stays after a stop, so that `up` starts the portal again.
 */
const recordPath = (dir: string): string => join(dir, runFolder, 'portal-process.json');
export const portalLogPath = (dir: string): string => join(dir, runFolder, 'portal.out');

const readRecord = (dir: string): Promise<ProcessIdentity | undefined> => readProcessRecord(recordPath(dir));

export const hadBackgroundPortal = async (dir: string): Promise<boolean> => (await readRecord(dir)) !== undefined;

/**
 * Waits until the portal responds, or until the start timeout has passed.
 * @param isStarting - Return false from it to end the wait early.
 * @returns Whether the portal responds.
 */
export async function waitForPortal(
  { plan, dir, signal }: Workspace,
  isStarting = (): boolean => true,
): Promise<boolean> {
  return poll({ intervalMs: pollMs, timeoutMs: startTimeoutMs, signal }, async (isLate) => {
    if (await isPortalRunning(plan, { dir, signal })) return true;
    return !isStarting() || isLate() ? false : again;
  });
}

/** Stops the background portal. Returns false if it was not running. */
export async function stopBackgroundPortal(dir: string): Promise<boolean> {
  const record = await readRecord(dir);
  if (record === undefined || !mayBeAlive(record)) return false;
  await stopProcess('the portal', record);
  return true;
}

/** Whether the background portal was started before Quorate was upgraded. */
async function runsOtherBuild(dir: string): Promise<boolean> {
  if (!(await isBackgroundPortalAlive(dir))) return false;
  const record = parseJson(z.object({ codeId: z.string() }), await readTextIfPresent(recordPath(dir)));
  return record?.codeId !== ownCode().codeId;
}

/** Includes the connection's error, such as a failed lookup, which the portal's own log can't show. */
async function describeNoResponse({ plan: { portal }, signal }: Workspace): Promise<string> {
  const what = 'it does not respond at portal.host';
  if (portal === undefined || portal.url !== undefined) return what;
  const { error } = await tlsHandshake({ endpoint: { host: portal.host, port: portal.port }, signal });
  return error === undefined ? what : `${what}: ${error.message || error.code}`;
}

/**
 * Starts the portal in the background, or restarts it if it runs another build, and waits until it responds. The caller
 * must hold DIR's lock.
 * @throws {@link WizardError} `not-running` if the portal does not start.
 */
export async function startBackgroundPortal(workspace: Workspace): Promise<void> {
  const { dir } = workspace;
  if ((await isPortalRunning(workspace.plan, workspace)) && !(await runsOtherBuild(dir))) return;
  await stopBackgroundPortal(dir);
  await ensureFolder(join(dir, runFolder));
  await using log = await open(portalLogPath(dir), 'a+', privateMode);
  const { size } = await log.stat();
  const owner = await foreignOwner(dir);
  if (owner !== undefined) await chownTree(owner);
  // With --folder, the portal needs neither DIR's lock nor the passphrase of the CA key.
  const args = [mainScriptPath, 'portal', '--folder', join(dir, portalFolder())];
  // STATE_DIRECTORY is a colon-separated list, so it can't hold a path with a colon. A relative path avoids that, and
  // works because the portal runs in DIR.
  const environment = { ...process.env, STATE_DIRECTORY: relative(dir, journalFolderIn(dir)) };
  const child = await spawnDetached({ file: process.execPath, args, environment }, dir, log.fd, owner);
  child.unref();
  const identity = processIdentity(child.pid ?? 0);
  await replaceFile(recordPath(dir), JSON.stringify({ ...identity, codeId: ownCode().codeId }), privateMode);
  if (await waitForPortal(workspace, () => mayBeAlive(identity))) return;
  const noResponse = await describeNoResponse(workspace).finally(() => stopBackgroundPortal(dir));
  const { buffer, bytesRead } = await log.read({ position: size });
  const [, reason = noResponse, hint = `its log is ${portalLogPath(dir)}`] =
    /^error: (.*)(?:\nhint: (.*))?/m.exec(buffer.toString('utf8', 0, bytesRead)) ?? [];
  throw new WizardError('not-running', `the portal did not start: ${reason}`, { hint });
}

export async function isBackgroundPortalAlive(dir: string): Promise<boolean> {
  const record = await readRecord(dir);
  return record !== undefined && mayBeAlive(record);
}
