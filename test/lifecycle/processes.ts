import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

export type CommandLine = readonly [program: string, args: readonly string[]];

export interface Output {
  /** null if a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Longer than any limit of a command. */
export const commandTimeoutMs = 300_000;

/** Reading additional CA certificates can take longer than the rest of Node.js's start. */
export const childEnvironment = (): NodeJS.ProcessEnv => ({ ...process.env, NODE_EXTRA_CA_CERTS: undefined });

export async function execute([program, args]: CommandLine, environment: NodeJS.ProcessEnv = {}): Promise<Output> {
  const child = spawn(program, args, {
    env: { ...childEnvironment(), ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: commandTimeoutMs,
    killSignal: 'SIGKILL',
  });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { code, stdout, stderr };
}

/** As people copy a folder: with `cp -a`, which goes on if a running member removes a file meanwhile. */
export async function copyFolder(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  const { code, stderr } = await execute(['cp', ['-a', from, to]]);
  if (code !== 0 && !stderr.includes('No such file')) throw new Error(stderr);
}

/** The contents of all files below a folder, by path. None if the folder is missing. */
export async function readTree(folder: string, skip?: RegExp): Promise<Map<string, Buffer>> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  const files = new Map<string, Buffer>();
  for (const entry of entries) {
    const path = join(folder, entry.name);
    if (skip?.test(path) === true) continue;
    if (entry.isDirectory()) for (const [below, content] of await readTree(path, skip)) files.set(below, content);
    else if (entry.isFile()) files.set(path, await readFile(path));
  }
  return files;
}

export const digest = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');

export const digests = (files: ReadonlyMap<string, Buffer>): Map<string, string> =>
  new Map([...files].map(([path, content]) => [path, digest(content)]));
