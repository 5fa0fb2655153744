import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';

/** Runs a program to its end. Rejects unless it exits with 0. */
export const execute = promisify(execFile);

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
