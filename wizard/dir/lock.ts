import { AsyncLocalStorage } from 'node:async_hooks';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { ensureFolder, PkiError, privateMode, readTextIfPresent, writeNewFile } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../util/errors/errors.ts';
import { parseJson } from '../util/input.ts';
import { again, poll } from '../util/poll.ts';
import { withResource } from '../util/resources.ts';
import { runFolder } from './layout.ts';
import { chownTree, foreignOwner, rethrowWithOwnerHint, withDirOwnership } from './ownership.ts';
import { mayBeAlive, type ProcessIdentity, processIdentity } from './process-identity.ts';

const waitMs = 10_000;
/** The limit for the whole wait, if the lock keeps going to other processes. */
const maxQueueMs = 600_000;
const pollMs = 100;

/** The holder that restarts a member at an end date. The user has not started it, so a command waits for it. */
export const unattendedRestart = 'upkeep (restart at an end date)';
const restartWaitMs = 180_000;
const shape = z.object({
  pid: z.int(),
  host: z.string(),
  started: z.string(),
  machine: z.string().exactOptional(),
  command: z.string().exactOptional(),
});

/** The content of the lock file: a process, and its command if known. */
type Holder = ProcessIdentity & { readonly command?: string };

/** The exclusive lock on DIR. */
export interface Lock extends AsyncDisposable {
  /** The dead process whose lock was taken over, if any. Its work may be unfinished. */
  readonly interrupted: ProcessIdentity | undefined;
  release(): Promise<void>;
}

const toLock = (interrupted: Lock['interrupted'], release: Lock['release']): Lock => ({
  interrupted,
  release,
  [Symbol.asyncDispose]: release,
});

interface LockOptions {
  /** The holder's command, such as `user add`. Other commands show it while they wait. */
  readonly command?: string;
  readonly signal?: AbortSignal;
  /** How long to wait for each process that holds the lock; by default 10 s. */
  readonly timeoutMs?: number;
  /** Called with a description of each process that is waited for. */
  readonly onWait?: (holder: string) => void;
}

/** The locks that the running operation holds, which makes them reentrant. */
const heldHere = new AsyncLocalStorage<ReadonlyMap<string, Lock>>();

async function taken(path: string, content: string): Promise<boolean> {
  try {
    await writeNewFile(path, content, privateMode);
    return true;
  } catch (error) {
    if (error instanceof PkiError && error.code === 'file-exists') return false;
    throw error;
  }
}

/**
 * Removes the lock file of a dead process, whose content was `stale`. Another process may have taken the lock since
 * that was read; its file is then put back.
 */
async function clear(path: string, stale: string): Promise<void> {
  const aside = `${path}.${process.pid}`;
  try {
    await rename(path, aside);
  } catch {
    return;
  }
  const moved = await readTextIfPresent(aside);
  if (moved !== undefined && moved !== stale) await taken(path, moved);
  await rm(aside, { force: true });
}

function busy(dir: string, path: string, holder: Holder | undefined): WizardError {
  const command = holder?.command === undefined ? '' : ` (quorate ${holder.command})`;
  const who = holder === undefined ? 'another process' : `process ${holder.pid} on ${holder.host}${command}`;
  const hint = `wait until it has finished; if there is no such process: rm ${quoteShellIfNeeded(path)}`;
  return new WizardError('busy', `${dir} is in use by ${who}`, { path, ...holder, hint });
}

/**
 * Waits until the lock file is gone or has another content.
 * @throws {@link WizardError} `busy` after `timeoutMs`
 */
async function untilReleased(dir: string, path: string, content: string, timeoutMs: number, signal?: AbortSignal) {
  await poll({ intervalMs: pollMs, timeoutMs, signal }, async (isLate) => {
    if ((await readTextIfPresent(path)) !== content) return undefined;
    if (isLate()) throw busy(dir, path, parseJson(shape, content));
    return again;
  });
}

/**
 * Locks DIR, and waits if another process holds the lock. The lock of a dead process is taken over. Within an operation
 * that already holds the lock, this succeeds at once.
 * @throws {@link WizardError} `busy`
 */
export async function takeLock(dir: string, options: LockOptions = {}): Promise<Lock> {
  const held = heldHere.getStore()?.get(dir);
  if (held !== undefined) return toLock(held.interrupted, async () => {});
  const owner = await foreignOwner(dir);
  const lock = await lockFile(dir, 'apply.lock', options);
  const release = async (): Promise<void> => {
    if (owner !== undefined) await chownTree(owner);
    await lock.release();
  };
  return toLock(lock.interrupted, release);
}

/**
 * Runs `update` under the lock of state.json, which is separate from DIR's lock.
 * @throws {@link WizardError} `busy`
 */
export const withStateLock = (dir: string, update: () => Promise<void>): Promise<void> =>
  withDirOwnership(dir, async () => {
    const lock = await lockFile(dir, 'state.lock', {});
    await update().finally(lock.release);
  });

async function lockFile(dir: string, name: string, options: LockOptions): Promise<Lock> {
  const { command, signal, timeoutMs = waitMs, onWait } = options;
  const folder = join(dir, runFolder);
  const path = join(folder, name);
  const content = `${JSON.stringify({ ...processIdentity(process.pid), ...(command === undefined ? {} : { command }) })}\n`;
  const owner = await foreignOwner(dir);
  await ensureFolder(folder);
  const lastDeadline = performance.now() + Math.max(timeoutMs, maxQueueMs);
  let interrupted: ProcessIdentity | undefined;
  while (!(await taken(path, content).catch((error) => rethrowWithOwnerHint(dir, error)))) {
    const found = await readTextIfPresent(path);
    if (found === undefined) continue;
    const holder = parseJson(shape, found);
    // An unreadable lock counts as held: locks are written atomically, so another version wrote it.
    if (holder === undefined || mayBeAlive(holder)) {
      onWait?.(busy(dir, path, holder).message);
      const patienceMs = holder?.command === unattendedRestart && timeoutMs > 0 ? restartWaitMs : timeoutMs;
      await untilReleased(dir, path, found, Math.min(patienceMs, lastDeadline - performance.now()), signal);
    } else {
      interrupted = holder;
      await clear(path, found);
    }
  }
  // Keep the lock readable for DIR's owner in case this process is killed.
  if (owner !== undefined) await chownTree(owner, folder);
  return toLock(interrupted, () => rm(path, { force: true }));
}

/**
 * Runs a whole operation under the lock of DIR, from reading the plan to writing the last file, so nothing changes in
 * between.
 * @throws {@link WizardError} `busy`, and what `work` throws
 */
export async function withLock<Result>(
  dir: string,
  options: LockOptions,
  work: () => Promise<Result>,
): Promise<Result> {
  return withResource(await takeLock(dir, options), async (lock) => {
    try {
      return await heldHere.run(new Map(heldHere.getStore()).set(dir, lock), work);
    } catch (error) {
      return await rethrowWithOwnerHint(dir, error);
    }
  });
}
