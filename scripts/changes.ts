// Lets each step of the build skip its work while its files are as it left them.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** What a step saves when it succeeds. */
interface StepRecord {
  /** The change time of each input. Unlike mtime, ctime also changes when an older copy of a file is restored. */
  readonly times: string;
  readonly outputs: string[];
}

export const filesIn = (folders: readonly string[]): string[] =>
  folders
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/**
 * Runs a step unless its inputs are unchanged, and its outputs exist.
 * @returns The outputs.
 */
export async function runIfChanged(
  step: string,
  inputs: readonly string[],
  run: () => Promise<{ outputs: string[] }>,
): Promise<string[]> {
  const file = join('dist/steps', `${step}.json`);
  const last: StepRecord | undefined = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  const times = inputs.map((path) => `${path} ${statSync(path, { throwIfNoEntry: false })?.ctimeMs}`).join('\n');
  if (last?.times === times && last.outputs.every(existsSync)) return last.outputs;
  const { outputs } = await run();
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, JSON.stringify({ times, outputs } satisfies StepRecord));
  renameSync(`${file}.${process.pid}`, file);
  return outputs;
}
