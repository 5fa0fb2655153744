// Runs test files in batches. A batch shares one process, because loading the source takes longer than most files'
// tests.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import pLimit from 'p-limit';
import { suiteOf, suites, testName } from './suites.mjs';

/** @typedef {{ files: string[], code: number, output: string, seconds: number }} Result */

/** Tests spend much of their time waiting for elections and timeouts. */
const batchesAtOnce = 2 * availableParallelism();
const passedRecord = 'dist/passed-tests.txt';
const maxDetailLines = 60;

/**
 * Whether a comment of the file says so.
 * @param {string} file
 * @param {string} what
 * @returns {boolean}
 */
const needs = (file, what) => new RegExp(`^// Needs ${what}: `, 'm').test(readFileSync(file, 'utf8'));

/**
 * @param {readonly string[]} files
 * @returns {boolean}
 */
const runsAlone = (files) => files.some((file) => needs(file, 'the whole machine'));

/**
 * Files with the same key may share a process.
 * @param {string} file
 * @returns {string}
 */
function batchKey(file) {
  if (needs(file, 'its own process') || runsAlone([file])) return file;
  const suite = suiteOf(file);
  return [suite, ...dirname(testName(file)).split('/', suites[suite].folderDepth)].join('/');
}

/**
 * @param {readonly string[]} files
 * @returns {string[][]}
 */
export function toBatches(files) {
  const batches = [];
  const unfilled = new Map();
  for (const file of files) {
    const key = batchKey(file);
    if (!unfilled.has(key)) {
      batches.push([]);
      unfilled.set(key, batches.at(-1));
    }
    const size = unfilled.get(key).push(file);
    if (size === suites[suiteOf(file)].filesPerBatch) unfilled.delete(key);
  }
  return batches;
}

/**
 * Records the files that pass, so that a run of hours can be resumed.
 * @param {readonly string[][]} batches
 * @param {boolean} resumes whether to omit those that have passed since the last run without it
 * @param {(files: string[]) => Promise<{ code: number, output: string }>} run
 * @returns {Promise<Result[]>}
 */
export async function runBatches(batches, resumes, run) {
  if (!resumes || !existsSync(passedRecord)) writeFileSync(passedRecord, '');
  const passed = new Set(readFileSync(passedRecord, 'utf8').split('\n'));
  const remaining = batches.filter((files) => !files.every((file) => passed.has(file)));
  const results = [];
  const runAndRecord = async (files) => {
    const began = performance.now();
    const { code, output } = await run(files);
    const seconds = Math.round((performance.now() - began) / 1000);
    results.push({ files, code, output, seconds });
    const heading = `[${results.length}/${remaining.length}] ${files.map(testName).join(' ')} (${seconds} s)`;
    process.stdout.write(`${heading}\n${output}\n`);
    if (code === 0) appendFileSync(passedRecord, `${files.join('\n')}\n`);
  };
  const sharing = remaining.filter((files) => !runsAlone(files));
  await pLimit(batchesAtOnce).map(sharing, runAndRecord);
  for (const files of remaining.filter(runsAlone)) await runAndRecord(files);
  return results;
}

/**
 * What AVA prints below the list of tests: each failure's assertion or error. If it has crashed, the output's end.
 * @param {Result} result
 * @returns {string[]}
 */
function detailsOf({ output }) {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const rule = lines.indexOf('  ─');
  return rule < 0 ? lines.slice(-maxDetailLines) : lines.slice(rule + 1, rule + 1 + maxDetailLines);
}

/**
 * Repeats the failures, since a CI service may show only the end of a log, and ends with `N passed, N failed`.
 * @param {readonly Result[]} results
 * @returns {string}
 */
export function summarize(results) {
  const linesOf = ({ output }, mark) => output.split('\n').filter((line) => line.startsWith(`  ${mark} `));
  const count = (mark) => results.flatMap((result) => linesOf(result, mark)).length;
  const failures = results.filter(({ code }) => code !== 0);
  // A batch can also fail outside of its tests.
  const failed = failures.reduce((sum, result) => sum + Math.max(1, linesOf(result, '✘').length), 0);
  const skipped = count('- [skip]');
  return [
    ...failures.flatMap(detailsOf),
    ...failures.flatMap((result) => [`failed: npm test -- ${result.files.join(' ')}`, ...linesOf(result, '✘')]),
    ...(failed > 0 ? ['to repeat only these, add --resume'] : []),
    `${count('✔')} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}\n`,
  ].join('\n');
}
