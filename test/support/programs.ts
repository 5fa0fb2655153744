import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';

/** Runs a program to its end. Rejects unless it exits with 0. */
export const execute = promisify(execFile);

/** Runs a program that downloads something. Under .ci/isolated, only the network outside has a route. */
export async function executeOnline(
  [program = '', ...args]: readonly string[],
  cwd: string,
  environment: NodeJS.ProcessEnv = {},
): Promise<void> {
  const { QUORATE_REGISTRY_NETWORK: network, QUORATE_REGISTRY_CA_CERTS: certificates } = process.env;
  const env = { ...process.env, ...environment };
  if (network === undefined) await execute(program, args, { cwd, env });
  else
    await execute('nsenter', [`--net=${network}`, program, ...args], {
      cwd,
      env: { ...env, NODE_EXTRA_CA_CERTS: certificates },
    });
}

/** Runs a server until the test ends. @returns what it has printed so far */
export function startProgram(
  t: ExecutionContext,
  [program = '', ...args]: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): () => string {
  const child = spawn(program, args, { env: { ...process.env, ...environment }, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
    });
  const ended = once(child, 'exit');
  t.teardown(async () => {
    child.kill();
    await ended;
    if (!t.passed) t.log(output.slice(-3_000));
  });
  return () => output;
}
