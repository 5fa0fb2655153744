// DIR/run/NAME.pid: the process of a member that was started here.

import { realpath, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { listFolder, pathExists, privateMode, readTextIfPresent, removeIfPresent, replaceFile } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../util/errors/errors.ts';
import { memberFiles, memberFolder, runFolder } from './layout.ts';
import { rethrowWithOwnerHint } from './ownership.ts';
import {
  findProcessesByEnv,
  isFromEarlierBoot,
  isOnThisMachine,
  mayBeAlive,
  type ProcessIdentity,
  processIdentity,
  readProcessEnv,
} from './process-identity.ts';

const pidPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.pid`);

/**
 * A marker that exists while a member is started, until its pid is recorded. If the command is killed in between, the
 * process is found by the path of its certificate.
 */
const startingPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.starting`);

/** A marker that exists from the request to stop a member until its exit, so that it outlasts a killed command. */
const stoppingPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.stopping`);

const certificatePath = (dir: string, name: string): string =>
  join(dir, memberFolder(name), memberFiles.serverCertificate);

/** The DIR from which a member's process was started; undefined for other processes. */
export const dirOfProcess = (pid: number): string | undefined =>
  /^(.*)\/members\/[^/]+\/etc\/quorate\/server\.crt$/.exec(readProcessEnv(pid, 'ETCD_CERT_FILE') ?? '')?.[1];

/** One value per line, with the pid first for scripts: pid, host, start time, log offset, machine id. */
const pidText = ({ pid, host, started, machine = '' }: ProcessIdentity, logFrom: number): string =>
  `${[pid, host, started, logFrom, machine].join('\n')}\n`;

function parse(text: string): ProcessIdentity | undefined {
  const [pid, host = '', started = '', , machine = ''] = text.split('\n');
  if (!/^[1-9]\d*$/.test(pid ?? '')) return undefined;
  return { pid: Number(pid), host, started, ...(machine === '' ? {} : { machine }) };
}

/** Returns the member's process, or undefined if its pid file is missing or can't be parsed. */
async function recorded(dir: string, name: string): Promise<ProcessIdentity | undefined> {
  const text = await readTextIfPresent(pidPath(dir, name));
  if (await pathExists(startingPath(dir, name))) {
    const [pid] = await findProcessesByEnv('ETCD_CERT_FILE', [certificatePath(dir, name)]);
    if (pid !== undefined) return processIdentity(pid);
  }
  return text === undefined ? undefined : parse(text);
}

/** The pid of a member that was started on this machine and still runs. */
export async function readMemberPid(dir: string, name: string): Promise<number | undefined> {
  const identity = await recorded(dir, name);
  return identity !== undefined && mayBeAlive(identity) && isOnThisMachine(identity) ? identity.pid : undefined;
}

/** Whether a running member still uses the path that DIR had before it was moved. */
export async function usesOldDirPath(dir: string, name: string): Promise<boolean> {
  const pid = await readMemberPid(dir, name);
  const used = pid === undefined ? undefined : readProcessEnv(pid, 'ETCD_CERT_FILE');
  if (used === undefined) return false;
  const [now, before] = await Promise.all(
    [certificatePath(dir, name), used].map((path) => realpath(path).catch(() => '')),
  );
  return now !== before;
}

/** Why a member's process exited without being stopped. `quorate down` would have removed the pid file. */
export async function uncleanExitReason(
  dir: string,
  name: string,
): Promise<'machine-restarted' | 'killed' | undefined> {
  const identity = await recorded(dir, name);
  if (identity === undefined || mayBeAlive(identity)) return undefined;
  return isFromEarlierBoot(identity) ? 'machine-restarted' : 'killed';
}

/**
 * Returns the pids of the named members that are running, for a command that starts or stops them.
 * @throws {@link WizardError} `busy` if any was started on another machine, as a shared or copied DIR may record.
 */
export async function requireLocalPids(dir: string, names: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const pids = new Map<string, number>();
  const elsewhere: (readonly [name: string, identity: ProcessIdentity])[] = [];
  for (const name of names) {
    const identity = await recorded(dir, name);
    if (identity === undefined || !mayBeAlive(identity)) continue;
    if (isOnThisMachine(identity)) pids.set(name, identity.pid);
    else elsewhere.push([name, identity]);
  }
  if (elsewhere.length > 0) throw startedElsewhere(dir, elsewhere);
  return pids;
}

function startedElsewhere(dir: string, found: readonly (readonly [string, ProcessIdentity])[]): WizardError {
  const each = found.map(([name, { host, pid }]) => `member ${name} was started on ${host}, as process ${pid}`);
  const paths = found.map(([name]) => quoteShellIfNeeded(pidPath(dir, name))).join(' ');
  const hint =
    found.length === 1
      ? `stop it there; if it no longer runs: rm ${paths}`
      : `stop them there; if none of them runs: rm ${paths}`;
  return new WizardError('busy', each.join('; '), { members: found.map(([name]) => name), hint });
}

export const requireLocalPid = async (dir: string, name: string): Promise<number | undefined> =>
  (await requireLocalPids(dir, [name])).get(name);

export const recordStarting = (dir: string, name: string): Promise<void> =>
  replaceFile(startingPath(dir, name), '', privateMode);

export const recordStopping = (dir: string, name: string): Promise<void> =>
  replaceFile(stoppingPath(dir, name), '', privateMode);

export const isStopping = (dir: string, name: string): Promise<boolean> => pathExists(stoppingPath(dir, name));

/** @param logFrom - The size of the member's log before this start, in bytes. */
export async function recordPid(dir: string, name: string, pid: number, logFrom: number): Promise<void> {
  await replaceFile(pidPath(dir, name), pidText(processIdentity(pid), logFrom), privateMode);
  await removeIfPresent(startingPath(dir, name));
}

/** Returns the offset at which the member's latest start began to log. Undefined if it is not recorded. */
export async function readLogStartOffset(dir: string, name: string): Promise<number | undefined> {
  const line = (await readTextIfPresent(pidPath(dir, name)))?.split('\n')[3];
  return line === undefined || line === '' ? undefined : Number(line);
}

export async function removePidFiles(dir: string, name: string): Promise<void> {
  for (const path of [pidPath(dir, name), startingPath(dir, name), stoppingPath(dir, name)])
    await removeIfPresent(path);
}

/** Lists the members that have a pid file, including those that the plan no longer has. */
export async function membersWithPidFiles(dir: string): Promise<readonly string[]> {
  const files = await listFolder(join(dir, runFolder)).catch((error) => rethrowWithOwnerHint(dir, error));
  return [...new Set(files.flatMap((file) => /^(.*)\.(?:pid|starting)$/.exec(file)?.[1] ?? []))].sort();
}

/**
 * The path of a file that names the member being restarted. If the command is killed meanwhile, the next one sees that
 * the member should not stay stopped.
 */
export const restartRecord = (dir: string): string => join(dir, runFolder, 'restarting');

/** Keeps later commands from finishing an interrupted restart. */
export const forgetRestart = (dir: string): Promise<void> => rm(restartRecord(dir), { force: true });
