import { type SpawnOptions, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** Prints progress to stderr. */
export const say = (text: string): boolean => process.stderr.write(`${text}\n`);

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const begin = performance.now();
  await work();
  return (performance.now() - begin) / 1000;
}

/** Clock ticks per second in /proc/PID/stat: 100 on every Linux that Node supports. */
const ticksPerSecond = 100;

/**
 * The sum of a user time in /proc/PID/stat and the system time after it.
 * @param at - counted from the state
 */
function statSeconds(pid: number, at: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[at]) + Number(fields[at + 1])) / ticksPerSecond;
}

/** The CPU seconds that the processes have used so far, with all their threads. */
export const cpuSeconds = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + statSeconds(pid, 11), 0);

/** The CPU seconds of all child processes that have exited. */
export const childCpuSeconds = (): number => statSeconds(process.pid, 13);

const statusMegabytes = (pid: number, field: string): number => {
  const line = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(line?.[1]) / 1024;
};

/** The memory of the largest process in MB: now, and its peak. */
export const memoryMegabytes = (pids: readonly number[]): { readonly now: number; readonly peak: number } => ({
  now: Math.max(...pids.map((pid) => statusMegabytes(pid, 'VmRSS'))),
  peak: Math.max(...pids.map((pid) => statusMegabytes(pid, 'VmHWM'))),
});

/** The memory of the largest process in MB without mapped files, which the kernel can reclaim. */
export const anonymousMegabytes = (pids: readonly number[]): number =>
  Math.max(...pids.map((pid) => statusMegabytes(pid, 'RssAnon')));

/** Runs a command and returns its stdout. An error contains its stderr. */
export function run(command: string, args: readonly string[], options: SpawnOptions = {}): Promise<string> {
  const child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  let stdout = '';
  let stderr = '';
  child.stdout?.on('data', (chunk: Buffer) => {
    stdout += chunk.toString();
  });
  child.stderr?.on('data', (chunk: Buffer) => {
    stderr += chunk.toString();
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    // Not `close`: members that keep running may hold the pipes open.
    child.once('exit', (code) => {
      if (code === 0) resolve(stdout);
      else reject(new Error(`${command} ${args.join(' ')} ended with ${code}: ${stderr.slice(-2000)}`));
    });
  });
}
