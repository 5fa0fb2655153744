// DIR/run/NAME.launch records the program and the settings that a member was last started with, for a rollback and
// to find its log.

import { chmod, copyFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { runFolder } from '../../../dir/layout.ts';
import { logFilesOf } from '../../../plan/settings-checks.ts';
import { parseJson } from '../../../util/input.ts';
import type { LaunchCommand } from '../processes.ts';
import { lastingSettings } from './start-record.ts';

const launchSchema = z.object({
  /** The program, with links resolved. */
  file: z.string(),
  settings: z.record(z.string(), z.string()),
  /** The file in `log-outputs`, with the sizes of that file and of NAME.log before the start. */
  log: z.object({ path: z.string(), from: z.number(), printedFrom: z.number() }).optional(),
});

export type Launch = z.infer<typeof launchSchema>;

const recordPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.launch`);
const keptProgramPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.previous-etcd`);

/** Call it before the start. */
export async function recordLaunch(
  dir: string,
  name: string,
  { file, environment }: LaunchCommand,
  printedFrom: number,
): Promise<void> {
  const [output] = logFilesOf({ 'log-outputs': environment.ETCD_LOG_OUTPUTS ?? '' });
  const path = output && resolve(dir, output);
  const launch: Launch = {
    file: await realpath(file).catch(() => file),
    settings: Object.fromEntries(lastingSettings(environment)),
    log: path ? { path, from: (await stat(path).catch(() => undefined))?.size ?? 0, printedFrom } : undefined,
  };
  await replaceFile(recordPath(dir, name), `${JSON.stringify(launch)}\n`, privateMode);
}

export const readLaunch = async (dir: string, name: string): Promise<Launch | undefined> =>
  parseJson(launchSchema, (await readTextIfPresent(recordPath(dir, name))) ?? '');

const identityOf = (path: string): Promise<string | undefined> =>
  stat(path).then(
    ({ dev, ino }) => `${dev} ${ino}`,
    () => undefined,
  );

/**
 * Returns a path from which a running member's program can be started again. A package update deletes that file, so it
 * is copied from the process, which only Linux allows.
 * @param next - The program that the member starts with next.
 * @returns Undefined if it is the same program, or if it is gone.
 */
export async function keepProgram(dir: string, name: string, pid: number, next: string): Promise<string | undefined> {
  const recorded = (await readLaunch(dir, name))?.file ?? next;
  const ofProcess = `/proc/${pid}/exe`;
  const atPath = await identityOf(recorded);
  const running = (await identityOf(ofProcess)) ?? atPath;
  if (running === undefined || running === (await identityOf(next))) return undefined;
  if (running === atPath) return recorded;
  const path = keptProgramPath(dir, name);
  await copyFile(ofProcess, `${path}.new`);
  await chmod(`${path}.new`, 0o700);
  await rename(`${path}.new`, path);
  return path;
}

export const discardKeptProgram = (dir: string, name: string): Promise<void> =>
  rm(keptProgramPath(dir, name), { force: true });
