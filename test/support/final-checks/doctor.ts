import { setTimeout as delay } from 'node:timers/promises';
import type { Ended } from '../quorate.js';

/** Runs a command on the journey's DIR. */
export type RunCommand = (args: readonly string[]) => Promise<Ended>;

interface Finding {
  readonly severity: string;
  readonly code: string;
  readonly where: string;
  readonly what: string;
}

const pauseMs = 1_000;

async function readErrors(run: RunCommand, allowed: readonly string[]): Promise<string[]> {
  const { code, stdout, stderr } = await run(['doctor', '--json']);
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
