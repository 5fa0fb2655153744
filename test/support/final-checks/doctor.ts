import { setTimeout as delay } from 'node:timers/promises';
import { versionOfEtcd } from '../flawed-etcd.ts';
import type { Ended } from '../quorate.ts';

/** Runs a command on the journey's DIR. */
export type RunCommand = (args: readonly string[]) => Promise<Ended>;

interface Finding {
  readonly severity: string;
  readonly code: string;
  readonly where: string;
  readonly what: string;
  readonly advisory?: true;
}

const pauseMs = 1_000;

/** Pods run `etcd-3.5`. */
const isOfEtcdInPath = ({ code, what }: Finding): boolean =>
  code === 'version-flawed' &&
  [versionOfEtcd(), versionOfEtcd('etcd-3.5')].some((version) => what.startsWith(`etcd ${version} `));

/** Runs `doctor --json`. The findings and the exit code omit that the etcd in PATH is flawed. */
export async function runDoctor(run: RunCommand, ...options: readonly string[]): Promise<Ended> {
  const ended = await run(['doctor', '--json', ...options]);
  const report: { found?: readonly Finding[] } = JSON.parse(ended.stdout || '{}');
  if (!report.found?.some(isOfEtcdInPath)) return ended;
  const found = report.found.filter((finding) => !isOfEtcdInPath(finding));
  const has = (wanted: string): boolean => found.some(({ severity, advisory }) => severity === wanted && !advisory);
  const code = has('error') ? 1 : has('warning') ? 2 : 0;
  return { ...ended, code, stdout: JSON.stringify({ ...report, found }, undefined, 2) };
}

async function readErrors(run: RunCommand, allowed: readonly string[]): Promise<string[]> {
  const { code, stdout, stderr } = await runDoctor(run);
  if (code === 0 || code === 2) return [];
  const { found = [] }: { found?: readonly Finding[] } = JSON.parse(stdout || '{}');
  const errors = found.filter(({ severity }) => severity === 'error');
  if (errors.length === 0) return [`doctor exits with ${code}: ${stdout}${stderr}`];
  const unexpected = errors.filter((error) => !allowed.includes(error.code));
  return unexpected.map((error) => `doctor finds ${error.code}: ${error.where}: ${error.what}`);
}

interface Tolerance {
  /** How long errors may last. A journey can end while members still start, or elect a leader. */
  readonly settleMs?: number;
  /** The codes of errors to omit. */
  readonly allowed?: readonly string[];
}

export async function findDoctorErrors(
  run: RunCommand,
  { settleMs = 30_000, allowed = [] }: Tolerance = {},
): Promise<string[]> {
  const deadline = performance.now() + settleMs;
  for (;;) {
    const errors = await readErrors(run, allowed);
    if (errors.length === 0 || performance.now() > deadline) return errors;
    await delay(pauseMs);
  }
}
