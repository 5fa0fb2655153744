import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Outcome {
  readonly code: number;
  readonly output: string;
}

/**
 * Runs a script with this Node.js.
 * @returns its exit code
 */
export function exitCodeOf(args: readonly string[], environment: Record<string, string> = {}): number {
  const env = { ...process.env, ...environment };
  const { status, error } = spawnSync(process.execPath, args, { stdio: 'inherit', env });
  if (error !== undefined) throw error;
  return status ?? 1;
}

/** The same, but collects what it prints, so that several can run at once. */
export async function outputOf(args: readonly string[], environment: Record<string, string>): Promise<Outcome> {
  const env = { ...process.env, ...environment };
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'], env });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => chunks.push(chunk));
  const [code] = await once(child, 'close');
  return { code: code ?? 1, output: Buffer.concat(chunks).toString() };
}

/** Runs a script. If it fails, so does this process, with the same exit code. */
export function node(args: readonly string[]): void {
  const code = exitCodeOf(args);
  if (code !== 0) process.exit(code);
}

/**
 * The script of a package's command. Unlike the files in node_modules/.bin, it needs no shell on Windows.
 * @param name - of the package
 */
export function binOf(name: string, command: string = name): string {
  const folder = join('node_modules', name);
  const { bin } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return join(folder, typeof bin === 'string' ? bin : bin[command]);
}

export function failUsage(message: string): never {
  process.stderr.write(`error: ${message}\n`);
  process.exit(2);
}
