import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { hostname, uptime } from 'node:os';
import { isMacos, readHardwareId, readProcessStatus } from '../util/macos.ts';

/** A process, told apart from later ones with the same pid. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The name of its host when it was recorded. */
  readonly host: string;
  /** When the process started: `BOOT_ID:TICK` on Linux, and a time on macOS. Empty if it is unknown. */
  readonly started: string;
  /** Identifies the machine, even after it is renamed. Absent if it is unknown. */
  readonly machine?: string;
}

interface Stat {
  readonly state: string;
  /** Unknown on macOS. */
  readonly threads?: number;
  readonly started: string;
}

const bootId = (): string => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();

/**
 * Reads proc(5)'s stat, after the name in parentheses: field 3 is the state, 20 the threads, 22 the tick of the start.
 */
function statOf(pid: number): Stat | undefined {
  if (isMacos()) return readProcessStatus(pid);
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return { state: fields[0] ?? '', threads: Number(fields[17]), started: `${bootId()}:${fields[19]}` };
  } catch {
    return undefined;
  }
}

/**
 * Identifies this machine and its pid namespace: containers of one image may share a machine id, and each counts its
 * own pids. Hashed, since machine-id(5) must not be exposed.
 */
function ownMachine(): string | undefined {
  try {
    const id = isMacos() ? readHardwareId() : readFileSync('/etc/machine-id', 'utf8').trim();
    if (id === '') return undefined;
    const namespace = isMacos() ? '' : readlinkSync('/proc/self/ns/pid');
    return createHash('sha256').update(`quorate ${id} ${namespace}`).digest('hex').slice(0, 16);
  } catch {
    return undefined;
  }
}

export function processIdentity(pid: number): ProcessIdentity {
  const machine = ownMachine();
  return {
    pid,
    host: hostname(),
    started: statOf(pid)?.started ?? '',
    ...(machine === undefined ? {} : { machine }),
  };
}

/** A variable that a running process was started with; undefined when it can't be read. */
export function readProcessEnv(pid: number, name: string): string | undefined {
  try {
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
    return variables.find((variable) => variable.startsWith(`${name}=`))?.slice(name.length + 1);
  } catch {
    return undefined;
  }
}

/** The processes that were started with one of these values in a variable. None where there is no /proc. */
export async function findProcessesByEnv(name: string, values: readonly string[]): Promise<number[]> {
  const pids = (await readdir('/proc').catch(() => [])).map(Number).filter(Number.isInteger);
  return pids.filter((pid) => values.includes(readProcessEnv(pid, name) ?? ''));
}

/** USER_HZ is 100 on all Linux platforms that Node.js supports. */
const ticksPerSecond = 100;

/** When a process of this machine was started, to about 10 ms on Linux; undefined if it is unknown. */
export function startTimeOf(pid: number): Date | undefined {
  const started = statOf(pid)?.started;
  if (started === undefined) return undefined;
  // ps cuts off fractions of a second, so a file written just before the start would seem newer.
  if (isMacos()) return new Date(Date.parse(started) + 1000);
  const [, tick] = started.split(':');
  const [seconds] = readFileSync('/proc/uptime', 'utf8').split(' ');
  return new Date(Date.now() - 1000 * (Number(seconds) - Number(tick) / ticksPerSecond));
}

/** Whether the process was started on this machine, which may have been renamed since. */
export const isOnThisMachine = ({ pid, host, started, machine }: ProcessIdentity): boolean =>
  host === hostname() ||
  (machine !== undefined && machine === ownMachine()) ||
  (started !== '' && statOf(pid)?.started === started);

/** Whether the machine has rebooted since the process started. */
export function isFromEarlierBoot(identity: ProcessIdentity): boolean {
  if (identity.started === '' || !isOnThisMachine(identity)) return false;
  if (isMacos()) return Date.parse(identity.started) < Date.now() - 1000 * uptime();
  try {
    return !identity.started.startsWith(bootId());
  } catch {
    return false;
  }
}

/** False only when the process has certainly exited: one on another host counts as alive. */
export function mayBeAlive(identity: ProcessIdentity): boolean {
  const { pid, started } = identity;
  if (!isOnThisMachine(identity)) return true;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false;
  }
  const now = statOf(pid);
  // A zombie accepts signals as if it were alive; a container without an init never reaps it.
  const isZombie = now?.state === 'Z' || now?.state === 'X';
  // The state is only that of the main thread. Ports and locks are released when the last thread exits.
  if (isZombie && (now.threads ?? 1) <= 1) return false;
  return started === '' || now === undefined || started === now.started;
}
