// Starts and stops background processes on this machine.

import { type ChildProcess, spawn } from 'node:child_process';
import type { Owner } from '../../dir/ownership.ts';
import { mayBeAlive, type ProcessIdentity } from '../../dir/process-identity.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { again, poll } from '../../util/poll.ts';

/** The command that starts a member. Its settings are in the environment, which holds no secrets. */
export interface LaunchCommand {
  readonly file: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** Spawns the process in its own session, so that Ctrl-C and closing the terminal do not affect it. */
export async function spawnDetached(
  { file, args, environment }: LaunchCommand,
  dir: string,
  log: number,
  owner: Owner | undefined,
): Promise<ChildProcess> {
  const user = owner === undefined ? {} : { uid: owner.uid, gid: owner.gid };
  const child = spawn(file, args, { ...user, cwd: dir, env: environment, detached: true, stdio: ['ignore', log, log] });
  await new Promise<void>((resolve, reject) => {
    child.once('spawn', resolve);
    child.once('error', (cause) => reject(notRunnable(file, cause, owner)));
  });
  return child;
}

function notRunnable(file: string, cause: Error, owner: Owner | undefined): WizardError {
  const as = owner === undefined ? '' : ` as user ${owner.uid}, who owns ${owner.top}`;
  return new WizardError('member-failed', `${file} can't be run${as}: ${cause.message}`, { file, cause });
}

const askedMs = 10_000;
const killedMs = 5_000;
const pollMs = 20;

/** Sends a signal to a process. Returns false if it has already exited. */
function sendSignal(name: string, pid: number, signal: NodeJS.Signals): boolean {
  try {
    process.kill(pid, signal);
    return true;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ESRCH') return false;
    const hint = 'run this as the user who started it';
    throw new WizardError('member-failed', `${name}, process ${pid}, can't be stopped: ${code}`, {
      name,
      pid,
      cause,
      hint,
    });
  }
}

function hasEnded(identity: ProcessIdentity, withinMs: number): Promise<boolean> {
  return poll({ intervalMs: pollMs, timeoutMs: withinMs }, async (isLate) => {
    if (!mayBeAlive(identity)) return true;
    return isLate() ? false : again;
  });
}

/**
 * Stops a process with SIGTERM, and after 10 s with SIGKILL.
 * @param name - What to call the process in error messages.
 * @throws {@link WizardError} `member-failed` if it can't be stopped.
 */
export async function stopProcess(name: string, identity: ProcessIdentity): Promise<void> {
  const { pid } = identity;
  if (!sendSignal(name, pid, 'SIGTERM') || (await hasEnded(identity, askedMs))) return;
  sendSignal(name, pid, 'SIGKILL');
  if (!(await hasEnded(identity, killedMs)))
    throw new WizardError('member-failed', `${name}, process ${pid}, is still running after it was killed`, {
      name,
      pid,
    });
}
