import { spawn } from 'node:child_process';
import { open, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { within } from '#cluster';
import { makeFolder } from '#pki';
import { shellArgument } from '#templates';
import { WizardError } from '../../errors.js';
import { backupsOf, type Plan } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import { counted } from '../../shown.js';
import { backupFolder, futureBackupHint, futureBackups, savedBackups } from '../../store/backup-files.js';
import { asRoot } from '../../store/client.js';
import { saveSnapshot, snapshotName, snapshotSource, snapshotTime } from '../../store/snapshot-save.js';
import { foreignOwner, type Owner } from '../../workspace/ownership.js';
import type { Job, Task } from './task.js';

const hourMs = 3_600_000;

/** Saves a snapshot, has the command of the plan copy it elsewhere, and removes the oldest ones. */
export const saveBackup: Task = async (job) => {
  const { dir, now } = job.context;
  const { folder: given, keep, everyHours, command } = backupsOf(job.plan);
  const folder = backupFolder(job.plan, dir);
  for (const { path } of await futureBackups(job.plan, dir, now()))
    job.did(`warning: ignored ${path}, which is dated in the future; ${futureBackupHint(path)}`);
  const [latest] = await savedBackups(job.plan, dir, now());
  // Half the time: neither the timer's random delay nor a backup made by hand in between may skip one.
  const isRecent = latest !== undefined && now().getTime() - latest.savedAt < (everyHours / 2) * hourMs;
  if (isRecent && !job.hasFailed) return;
  const name = snapshotName(job.plan.cluster.name, now());
  // A missing folder of the plan may be a disk that is not mounted.
  if (given === undefined) await makeFolder(folder);
  await removeUnfinished(folder, job.plan, now());
  await save(job, join(folder, name));
  // Older ones go only now that the new one is on the disk and verified.
  const others = (await savedBackups(job.plan, dir, now())).filter(({ path }) => path !== join(folder, name));
  const surplus = others.slice(keep - 1);
  for (const { path } of surplus) await rm(path, { force: true });
  if (surplus.length > 0) job.did(`removed ${counted(surplus.length, 'older backup')}`);
  if (command === undefined) return;
  await pipeInto(command.replaceAll('{name}', name), join(folder, name), {
    dir,
    signal: job.context.signal,
    withinMs: (everyHours / 2) * hourMs,
  });
  job.did(`copied ${name} with the command of the plan`);
};

async function save({ context, plan, did }: Job, path: string): Promise<void> {
  const { dir, signal } = context;
  return asRoot(plan, dir, async (client) => {
    const { endpoint, hasLeader } = await snapshotSource(client, signal);
    const status = await saveSnapshot({ client, endpoint, path, force: false, signal, progress: () => {} });
    const lacks = hasLeader ? '' : '; the cluster has no leader, so the latest writes may be missing';
    did(`saved ${path}: revision ${status.revision}, ${counted(status.keys, 'key')}; verified${lacks}`);
  });
}

/** Removes what runs that were killed more than a day ago have left. */
async function removeUnfinished(folder: string, { cluster }: Plan, now: Date): Promise<void> {
  for (const name of await readdir(folder).catch(() => [])) {
    const [whole, of = ''] = /^(.*)\.part-\d+$/.exec(name) ?? [];
    const begunAt = whole === undefined ? undefined : snapshotTime(cluster.name, of);
    if (begunAt !== undefined && Math.abs(now.getTime() - begunAt) > 24 * hourMs)
      await rm(join(folder, name), { force: true });
  }
}

const saidMax = 2_000;

/**
 * Runs a shell command in DIR with a file as its standard input, as the owner of DIR, whose plan names the command.
 * @throws WizardError `files-refused` with what the command said last
 */
async function pipeInto(
  command: string,
  path: string,
  { dir, signal, withinMs }: Pick<Session, 'dir' | 'signal'> & { readonly withinMs: number },
): Promise<void> {
  const owner = await foreignOwner(dir);
  const file = await open(path, 'r');
  try {
    const failure = await within(withinMs, signal, (late) => run(command, { input: file.fd, dir, owner }, late));
    signal.throwIfAborted();
    if (failure === undefined) return;
    const hint = `to try it: cd ${shellArgument(dir)} && sh -c ${shellArgument(command)} < ${shellArgument(path)}`;
    throw new WizardError('files-refused', `the command of the plan ${failure}`, { command, hint });
  } finally {
    await file.close();
  }
}

/** @returns how it failed; undefined if it did not */
function run(
  command: string,
  { input, dir, owner }: { readonly input: number; readonly dir: string; readonly owner: Owner | undefined },
  late: AbortSignal,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const user = owner === undefined ? {} : { uid: owner.uid, gid: owner.gid };
    // In a process group of its own, so that all of a pipeline can be ended.
    const child = spawn('/bin/sh', ['-c', command], {
      ...{ ...user, cwd: dir, detached: true, stdio: [input, 'ignore', 'pipe'] },
    });
    let said = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      said = `${said}${text}`.slice(-saidMax);
    });
    const end = (): void => {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      child.stderr?.destroy();
    };
    late.addEventListener('abort', end, { once: true });
    child.once('error', (error) => resolve(`can't be run: ${error.message}`));
    child.once('close', (code, killedBy) => {
      late.removeEventListener('abort', end);
      const how = killedBy === null ? `ended with exit code ${code}` : `was killed by ${killedBy}`;
      const why = late.aborted ? 'did not end in time' : how;
      resolve(code === 0 ? undefined : [why, said.trim()].filter((part) => part !== '').join(': '));
    });
  });
}
