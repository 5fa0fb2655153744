import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';

export const suiteNames = ['unit', 'integration', 'long'];

/** Most of the longer files spend part of their time waiting for elections and timeouts. */
export const filesAtOnce = availableParallelism() + 1;

/** `a.test.ts` -> `unit`, `a.long.test.ts` -> `long` @param {string} file @returns {string} */
const suiteOf = (file) => /\.(integration|long)\.test\.ts$/.exec(file)?.[1] ?? 'unit';

/** @param {readonly string[]} suites @returns {string[]} their test files, sorted */
export const filesOfSuites = (suites) =>
  readdirSync('test', { recursive: true })
    .filter((path) => path.endsWith('.test.ts') && suites.includes(suiteOf(path)))
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
    .sort();

const idleMinutes = { unit: 2, integration: 10, long: 30 };

/**
 * The time limit of tests: if none finishes for this long, AVA names those that are pending, and fails.
 * @param {readonly string[]} files @returns {string}
 */
export const timeoutOf = (files) => `${Math.max(...files.map((file) => idleMinutes[suiteOf(file)]))}m`;
