// test/durations.json orders the queue. Each file is recorded with an equal share of its batch's time.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { testName } from './suites.mjs';

const savedFile = 'test/durations.json';

/** @returns {Record<string, number>} seconds by name */
const savedDurations = () => JSON.parse(readFileSync(savedFile, 'utf8'));

/**
 * @param {readonly string[][]} batches
 * @returns {string[][]}
 */
export function longestFirst(batches) {
  const durations = savedDurations();
  const secondsOf = (files) => files.reduce((sum, file) => sum + (durations[testName(file)] ?? 1), 0);
  return batches.toSorted((a, b) => secondsOf(b) - secondsOf(a));
}

/**
 * @param {readonly import('./batches.mjs').Result[]} results
 * @returns {void}
 */
export function saveDurations(results) {
  const measured = results
    .filter(({ code }) => code === 0)
    .flatMap(({ files, seconds }) => files.map((file) => [testName(file), Math.round(seconds / files.length)]));
  const kept = Object.entries({ ...savedDurations(), ...Object.fromEntries(measured) })
    .filter(([name, seconds]) => seconds > 1 && existsSync(`test/${name}.test.ts`))
    .sort(([a], [b]) => a.localeCompare(b, 'en'));
  writeFileSync(savedFile, `${JSON.stringify(Object.fromEntries(kept), undefined, 2)}\n`);
}
