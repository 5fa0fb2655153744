// Runs test files one at a time, and records those that pass, so that a run of several hours can be resumed.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { testName } from './durations.mjs';

/** Not in dist/test, which a build deletes. */
const record = 'dist/passed-tests.txt';

/**
 * @param {readonly string[]} files
 * @param {boolean} resumes whether to omit the files that have passed since the last run without it
 * @param {(file: string) => number} run returns the exit code
 * @returns {number} the exit code
 */
export function runFileByFile(files, resumes, run) {
  if (!resumes || !existsSync(record)) writeFileSync(record, '');
  const passed = new Set(readFileSync(record, 'utf8').split('\n'));
  const remaining = files.filter((file) => !passed.has(file));
  const failed = [];
  for (const [position, file] of remaining.entries()) {
    process.stdout.write(`[${position + 1}/${remaining.length}] ${testName(file)}\n`);
    if (run(file) === 0) appendFileSync(record, `${file}\n`);
    else failed.push(testName(file));
  }
  const earlier = files.length - remaining.length;
  process.stdout.write(
    `files: ${remaining.length - failed.length} passed now, ${earlier} earlier, ${failed.length} failed\n`,
  );
  if (failed.length === 0) return 0;
  process.stdout.write(`failed: ${failed.join(', ')}\nto repeat only these, add --resume\n`);
  return 1;
}
