// Runs test files in batches. A batch shares one process, because loading the source takes longer than most files'
// tests.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import pLimit from 'p-limit';
import { suiteOf, suites, testName } from './suites.ts';
import type { Outcome } from './tools.ts';

export interface Result extends Outcome {
  readonly files: readonly string[];
  readonly seconds: number;
}

/** Tests spend much of their time waiting for elections and timeouts. */
const batchesAtOnce = 2 * availableParallelism();
const passedRecord = 'dist/passed-tests.txt';
const maxDetailLines = 60;

/** Whether a comment of the file says so. */
const needs = (file: string, what: string): boolean =>
  new RegExp(`^// Needs ${what}: `, 'm').test(readFileSync(file, 'utf8'));

const runsAlone = (files: readonly string[]): boolean => files.some((file) => needs(file, 'the whole machine'));

/** Files with the same key may share a process. */
function batchKey(file: string): string {
  if (needs(file, 'its own process') || runsAlone([file])) return file;
  const suite = suiteOf(file);
  return [suite, ...dirname(testName(file)).split('/', suites[suite].folderDepth)].join('/');
}

export function toBatches(files: readonly string[]): string[][] {
  const batches: string[][] = [];
  const unfilled = new Map<string, string[]>();
  for (const file of files) {
    const key = batchKey(file);
    const batch = unfilled.getOrInsert(key, []);
    if (batch.push(file) === 1) batches.push(batch);
    if (batch.length === suites[suiteOf(file)].filesPerBatch) unfilled.delete(key);
  }
  return batches;
}

/**
 * Records the files that pass, so that a run of hours can be resumed.
 * @param resumes - whether to omit those that have passed since the last run without it
 */
export async function runBatches(
  batches: readonly string[][],
  resumes: boolean,
  run: (files: string[]) => Promise<Outcome>,
): Promise<Result[]> {
  if (!resumes || !existsSync(passedRecord)) writeFileSync(passedRecord, '');
  const passed = new Set(readFileSync(passedRecord, 'utf8').split('\n'));
  const remaining = batches.filter((files) => !files.every((file) => passed.has(file)));
  const results: Result[] = [];
  const runAndRecord = async (files: string[]): Promise<void> => {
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

/** What AVA prints below the list of tests: each failure's assertion or error. If it has crashed, the output's end. */
function detailsOf({ output }: Result): string[] {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const rule = lines.indexOf('  ─');
  return rule < 0 ? lines.slice(-maxDetailLines) : lines.slice(rule + 1, rule + 1 + maxDetailLines);
}

/** Repeats the failures, since a CI service may show only the end of a log, and ends with `N passed, N failed`. */
export function summarize(results: readonly Result[]): string {
  const linesOf = ({ output }: Result, mark: string): string[] =>
    output.split('\n').filter((line) => line.startsWith(`  ${mark} `));
  const count = (mark: string): number => results.flatMap((result) => linesOf(result, mark)).length;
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
