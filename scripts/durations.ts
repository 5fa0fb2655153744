// test/durations.json orders the queue. Each file is recorded with an equal share of its batch's time.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Result } from './batches.ts';
import { testName } from './suites.ts';

const savedFile = 'test/durations.json';

/** @returns seconds by name */
const savedDurations = (): Record<string, number> => JSON.parse(readFileSync(savedFile, 'utf8'));

export function longestFirst(batches: readonly string[][]): string[][] {
  const durations = savedDurations();
  const secondsOf = (files: readonly string[]): number =>
    files.reduce((sum, file) => sum + (durations[testName(file)] ?? 1), 0);
  return batches.toSorted((a, b) => secondsOf(b) - secondsOf(a));
}

export function saveDurations(results: readonly Result[]): void {
  const measured = results
    .filter(({ code }) => code === 0)
    .flatMap(({ files, seconds }) =>
      files.map((file) => [testName(file), Math.round(seconds / files.length)] as const),
    );
  const kept = Object.entries({ ...savedDurations(), ...Object.fromEntries(measured) })
    .filter(([name, seconds]) => seconds > 1 && existsSync(`test/${name}.test.ts`))
    .sort(([a], [b]) => a.localeCompare(b, 'en'));
  writeFileSync(savedFile, `${JSON.stringify(Object.fromEntries(kept), undefined, 2)}\n`);
}
