// How long test files take. test/support/worker.ts records each run; test/durations.json keeps the figures that order the queue.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

export const recordedFile = 'dist/test/durations.tsv';
const savedFile = 'test/durations.json';
/** Shorter files run last, in any order. */
const minSavedSeconds = 10;

/** `/src/test/pki/csr.integration.test.ts` -> `pki/csr.integration` @param {string} path @returns {string} */
export const testName = (path) => path.replaceAll('\\', '/').replace(/^(.*\/)?test\/|\.test\.[jt]s$/g, '');

/** @returns {Record<string, number>} seconds by name */
const savedDurations = () => JSON.parse(readFileSync(savedFile, 'utf8'));

/** @returns {(a: string, b: string) => number} orders test files */
export function longestFirst() {
  const durations = savedDurations();
  const secondsOf = (file) => durations[testName(file)] ?? 0;
  return (a, b) => secondsOf(b) - secondsOf(a);
}

/** @returns {[name: string, seconds: number][]} the files of the last run, longest first */
export function recordedDurations() {
  const lines = existsSync(recordedFile) ? readFileSync(recordedFile, 'utf8').trim().split('\n') : [];
  return lines
    .map((line) => line.split('\t'))
    .map(([path, seconds]) => [testName(path), Math.round(Number(seconds))])
    .sort(([, a], [, b]) => b - a);
}

/** Updates the saved figures with those of the last run. @returns {void} */
export function saveDurations() {
  const kept = Object.entries({ ...savedDurations(), ...Object.fromEntries(recordedDurations()) })
    .filter(([name, seconds]) => seconds >= minSavedSeconds && existsSync(`test/${name}.test.ts`))
    .sort(([a], [b]) => a.localeCompare(b, 'en'));
  writeFileSync(savedFile, `${JSON.stringify(Object.fromEntries(kept), undefined, 2)}\n`);
}
