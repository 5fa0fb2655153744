// Runs each test file with an AVA of its own, and records those that pass, so that a run of hours can be resumed.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import pLimit from 'p-limit';
import { testName } from './durations.mjs';
import { filesAtOnce } from './suites.mjs';

const record = 'dist/passed-tests.txt';

/**
 * @param {readonly string[]} files
 * @param {boolean} resumes whether to omit the files that have passed since the last run without it
 * @param {(file: string) => Promise<{ code: number, output: string }>} run
 * @returns {Promise<number>} the exit code
 */
export async function runFileByFile(files, resumes, run) {
  if (!resumes || !existsSync(record)) writeFileSync(record, '');
  const passed = new Set(readFileSync(record, 'utf8').split('\n'));
  const remaining = files.filter((file) => !passed.has(file));
  const failed = [];
  let finished = 0;
  await pLimit(filesAtOnce).map(remaining, async (file) => {
    const { code, output } = await run(file);
    finished += 1;
    process.stdout.write(`[${finished}/${remaining.length}] ${testName(file)}\n${output}`);
    if (code === 0) appendFileSync(record, `${file}\n`);
    else failed.push(testName(file));
  });
  const earlier = files.length - remaining.length;
  process.stdout.write(
    `files: ${remaining.length - failed.length} passed now, ${earlier} earlier, ${failed.length} failed\n`,
  );
  if (failed.length === 0) return 0;
  process.stdout.write(`failed: ${failed.join(', ')}\nto repeat only these, add --resume\n`);
  return 1;
}
