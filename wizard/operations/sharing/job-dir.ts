// The temporary DIR of a job: a private folder that never outlasts the command.

import { rmSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { ensureFolder, pathExists } from '#pki';
import { sharedPaths } from '../../members/packaging/dir-contents.ts';
import type { Plan } from '../../plan/plan.ts';
import { withTemporaryFolder } from '../../util/resources.ts';

/** GitHub Actions kills a cancelled job after 10 s, whether or not it has cleaned up. */
const cancellationMs = 5_000;

/** A runner's shell may end with SIGHUP, which by default ends a process without its cleanup. */
const cancelJob = (): boolean => process.kill(process.pid, 'SIGTERM');

/**
 * Runs `work` with an empty DIR, and deletes that afterwards, also if the process is forced to exit. If a cancelled
 * command does not end soon, DIR's keys are deleted meanwhile: it stores no further copy anyway.
 * @param planFolder - DIR gets this absolute path within the temporary folder, so that `..` in the plan stays inside.
 */
export function withJobDir<Result>(
  planFolder: string,
  signal: AbortSignal,
  work: (dir: string) => Promise<Result>,
): Promise<Result> {
  return withTemporaryFolder(async (folder) => {
    const dir = join(folder, planFolder);
    const remove = (path: string): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
    const onExit = (): void => remove(folder);
    let timer: NodeJS.Timeout | undefined;
    // The links stay, because releasing the lease needs ssh's configuration.
    const removeKeys = (): void => sharedPaths.map((path) => join(dir, path)).forEach(remove);
    const onAbort = (): void => {
      timer = setTimeout(removeKeys, cancellationMs);
    };
    process.once('exit', onExit).on('SIGHUP', cancelJob);
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      await ensureFolder(dir);
      return await work(dir);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
      process.off('exit', onExit).off('SIGHUP', cancelJob);
    }
  });
}

/** The files and folders that a plan refers to. */
const namedPaths = ({ cluster: { ssh }, portal, upkeep }: Plan): readonly string[] =>
  [
    ssh?.config,
    ssh?.key,
    portal?.certificate,
    portal?.key,
    portal?.signIn?.secretFile,
    portal?.signIn?.caFile,
    ...(portal?.jobs ?? []).map(({ caFile }) => caFile),
    upkeep?.backups?.folder,
  ].filter((path) => path !== undefined);

/** Makes the relative paths of a plan lead from DIR to the files beside the plan file. */
export async function linkNamedFiles(dir: string, planFolder: string, plan: Plan): Promise<void> {
  const root = dir.slice(0, dir.length - planFolder.length);
  for (const path of namedPaths(plan).filter((each) => !isAbsolute(each))) {
    const [link, target] = [resolve(dir, path), resolve(planFolder, path)];
    const isShared = sharedPaths.includes(relative(dir, link).split('/')[0] ?? '');
    if (isShared || !link.startsWith(root) || !(await pathExists(target)) || (await pathExists(link))) continue;
    await ensureFolder(dirname(link));
    await symlink(target, link);
  }
}
