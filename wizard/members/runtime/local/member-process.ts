import type { ChildProcess } from 'node:child_process';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureFolder, privateMode } from '#pki';
import { runFolder } from '../../../dir/layout.ts';
import { chownTree, foreignOwner } from '../../../dir/ownership.ts';
import {
  forgetRestart,
  isStopping,
  membersWithPidFiles,
  recordPid,
  recordStarting,
  recordStopping,
  removePidFiles,
  requireLocalPid,
  requireLocalPids,
} from '../../../dir/pid-files.ts';
import { processIdentity } from '../../../dir/process-identity.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command, completeStoreHint } from '../../../util/errors/hints.ts';
import { type ExitReason, hostRemedy, meansLostData } from '../log-patterns.ts';
import type { LaunchCommand } from '../processes.ts';
import { spawnDetached, stopProcess } from '../processes.ts';
import { stopEndDateProcess } from './end-date-process.ts';
import { hiddenLaunch } from './hidden.ts';
import { readLaunch, recordLaunch } from './last-launch.ts';
import { logPath, readExitReason } from './member-log.ts';
import { nextProcess, recordStart } from './start-record.ts';

/** A member process that this process started, and which outlives it unless stopped. */
export interface StartedMember {
  readonly name: string;
  /** Resolves with the exit reason when the process exits; `details.code` is 0 after a requested stop. */
  readonly ended: Promise<WizardError>;
}

/**
 * Starts a member in the background, and records its pid.
 * @throws {@link WizardError} `files-refused` if its log can't be written, or `member-failed` if its executable can't
 *   be run.
 */
export async function startMember(dir: string, name: string, command: LaunchCommand): Promise<StartedMember> {
  await ensureFolder(join(dir, runFolder));
  const owner = await foreignOwner(dir);
  const path = logPath(dir, name);
  await using log = await open(path, 'a', privateMode).catch((cause: Error) => {
    throw new WizardError('files-refused', `the log of ${name} can't be written: ${cause.message}`, { path, cause });
  });
  const { size: logFrom } = await log.stat();
  await recordLaunch(dir, name, command, logFrom);
  await recordStart(dir, name, nextProcess, command.environment);
  // The member runs as the owner of DIR, whose files it reads and writes.
  if (owner !== undefined) await chownTree(owner);
  await recordStarting(dir, name);
  const hidden = hiddenLaunch(name, command);
  if (hidden !== undefined) await recordStopping(dir, name);
  const child = await spawnDetached(hidden ?? command, dir, log.fd, owner).catch(async (error: unknown) => {
    await removePidFiles(dir, name);
    throw error;
  });
  const ended = whenEnded(child, dir, name, logFrom);
  await recordPid(dir, name, child.pid ?? 0, logFrom).catch((error: unknown) => {
    // Without a pid file, other machines and scripts could not find the process.
    child.kill('SIGKILL');
    throw error;
  });
  await recordStart(dir, name, child.pid ?? 0, command.environment);
  child.unref();
  return { name, ended };
}

/** Suggests a remedy for a member that exited without printing a hint of its own. */
const remedyFor = (reason: ExitReason): string | undefined =>
  reason.isTail !== true && meansLostData(reason) ? `its data is unusable: ${command('recover')}` : hostRemedy(reason);

function whenEnded(child: ChildProcess, dir: string, name: string, logFrom: number): Promise<WizardError> {
  return new Promise((resolve) => {
    child.once('exit', async (code, signal) => {
      const details = { name, code, signal };
      // SIGTERM also means a clean stop, because etcd raises the signal again after shutting down.
      if (code === 0 || signal === 'SIGTERM') {
        resolve(new WizardError('member-failed', `member ${name} was stopped by another command`, details));
        return;
      }
      const how = signal === null ? `ended with code ${code}` : `was killed by ${signal}`;
      const reason = await readExitReason(dir, name, logFrom);
      const { text, hint = remedyFor(reason), code: memberCode, isTail } = reason;
      const { log } = (await readLaunch(dir, name).catch(() => undefined)) ?? {};
      const whole = `the whole log is ${log === undefined ? '' : `in ${log.path} and `}${logPath(dir, name)}`;
      resolve(
        new WizardError('member-failed', `member ${name} ${how}: ${text}`, {
          ...details,
          text: isTail === true ? `${how}; ${text}` : text,
          memberHint: hint,
          memberCode,
          hint: hint === undefined ? whole : `${completeStoreHint(hint)}; ${whole}`,
        }),
      );
    });
  });
}

/**
 * Stops a member, and deletes its pid files. Returns false if it was not running.
 * @throws {@link WizardError} `busy` if it runs on another machine, or `member-failed` if it can't be stopped.
 */
export async function stopMember(dir: string, name: string): Promise<boolean> {
  const pid = await requireLocalPid(dir, name);
  if (pid !== undefined) {
    // Wait by process identity. A process without a pid file is found by its environment, which disappears before the
    // process has exited.
    const identity = processIdentity(pid);
    // A full disk must not prevent the stop.
    await recordStopping(dir, name).catch(() => {});
    await stopProcess(`member ${name}`, identity);
  }
  await removePidFiles(dir, name);
  return pid !== undefined;
}

/** Completes the stops that an interrupted command has begun. Until then, those members would count as running. */
export async function finishInterruptedStops(dir: string, names: readonly string[]): Promise<void> {
  await mapConcurrent(names, async (name) => (await isStopping(dir, name)) && stopMember(dir, name));
}

/**
 * Stops members concurrently, and returns the names of those that were running. A failure is thrown only after all
 * members were tried.
 */
export async function stopMembers(dir: string, names: readonly string[]): Promise<readonly string[]> {
  const outcomes = await Promise.allSettled(names.map((name) => stopMember(dir, name)));
  // Reports all members that run on another machine, not only the first.
  await requireLocalPids(dir, names);
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  return names.filter((_, position) => (outcomes[position] as PromiseFulfilledResult<boolean>).value);
}

/**
 * Stops every member that was started from DIR, also those that its plan no longer names, and the process that
 * ends their grants.
 * @returns The names of those that ran.
 */
export async function stopAllMembers(dir: string): Promise<readonly string[]> {
  // The process comes first, because it may be about to start a member that it has stopped.
  await stopEndDateProcess(dir);
  await forgetRestart(dir);
  return stopMembers(dir, await membersWithPidFiles(dir));
}
