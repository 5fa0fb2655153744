// What differs when the administrator's machine is a Mac.

import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { relative } from 'node:path';

export const isMacos = (): boolean => process.platform === 'darwin';

/** Empty if the program fails. */
function outputOf(program: string, ...args: readonly string[]): string {
  // cron's PATH lacks /usr/sbin.
  const env = { PATH: `/bin:/usr/sbin:${process.env.PATH}`, LC_ALL: 'C', TZ: 'UTC' };
  return spawnSync(program, args, { env, encoding: 'utf8', timeout: 10_000 }).stdout ?? '';
}

/** The letter of a process's state, and its start in ISO 8601. ps prints `Ss   Wed Dec 30 10:46:53 2026`. */
export function readProcessStatus(pid: number): { readonly state: string; readonly started: string } | undefined {
  const line = outputOf('ps', '-o', 'state=', '-o', 'lstart=', '-p', String(pid)).trim();
  const [, state, time] = /^(\S)\S*\s+(.+)$/.exec(line) ?? [];
  const started = Date.parse(`${time} UTC`);
  return state === undefined || Number.isNaN(started) ? undefined : { state, started: new Date(started).toISOString() };
}

let hardwareId: string | undefined;

/** Unlike the host name, it does not change with the network. Empty if it is unknown. */
export function readHardwareId(): string {
  hardwareId ??= /"IOPlatformUUID" = "(.+)"/.exec(outputOf('ioreg', '-rd1', '-c', 'IOPlatformExpertDevice'))?.[1] ?? '';
  return hardwareId;
}

/**
 * The running Node.js, for scheduled jobs. An upgrade deletes Homebrew's `Cellar/node/VERSION`, and updates the link
 * `opt/node`.
 */
export function stableNodePath(path = process.execPath): string {
  const link = path.replace(/\/Cellar\/([^/]+)\/[^/]+\//, '/opt/$1/');
  return existsSync(link) ? link : path;
}

const resolveLinks = (path: string): string => (existsSync(path) ? realpathSync(path) : path);

/** These folders need the user's consent, for which a background job can't ask. */
export const isProtectedFromJobs = (path: string): boolean =>
  isMacos() && /^(Desktop|Documents|Downloads)(\/|$)/i.test(relative(resolveLinks(homedir()), resolveLinks(path)));
