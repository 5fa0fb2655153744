import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';
import { withoutGuard } from './network-guard.ts';

/** Runs a program to its end. Rejects unless it exits with 0. */
export const execute = promisify(execFile);

/** Runs a program that downloads something. Under .ci/isolated, only the network outside has a route. */
export async function executeOnline(
  [program = '', ...args]: readonly string[],
  cwd: string,
  environment: NodeJS.ProcessEnv = {},
): Promise<void> {
  const { QUORATE_REGISTRY_NETWORK: network, QUORATE_REGISTRY_CA_CERTS: certificates } = process.env;
  const env = withoutGuard({ ...process.env, ...environment });
  if (network === undefined) await execute(program, args, { cwd, env });
  else
    await execute('nsenter', [`--net=${network}`, program, ...args], {
      cwd,
      env: { ...env, NODE_EXTRA_CA_CERTS: certificates },
    });
}

export interface RunningProgram {
  /** What it has printed so far. */
  readonly output: () => string;
  readonly stop: () => Promise<void>;
}

/** Runs a server until it is stopped, or the test ends. */
export function startStoppable(
  t: ExecutionContext,
  [program = '', ...args]: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): RunningProgram {
  const child = spawn(program, args, { env: { ...process.env, ...environment }, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
    });
  const ended = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill();
    await ended;
  };
  t.teardown(async () => {
    await stop();
    if (!t.passed) t.log(output.slice(-3_000));
  });
  return { output: () => output, stop };
}

/**
 * Runs a server until the test ends.
 * @returns what it has printed so far
 */
export const startProgram = (...args: Parameters<typeof startStoppable>): (() => string) =>
  startStoppable(...args).output;
