import { readdirSync } from 'node:fs';

export const suiteNames = ['unit', 'integration', 'long'];

/** `a.test.ts` -> `unit`, `a.long.test.ts` -> `long` @param {string} file @returns {string} */
const suiteOf = (file) => /\.(integration|long)\.test\.ts$/.exec(file)?.[1] ?? 'unit';

/** @param {readonly string[]} suites @returns {string[]} their test files, sorted */
export const filesOfSuites = (suites) =>
  readdirSync('test', { recursive: true })
    .filter((path) => path.endsWith('.test.ts') && suites.includes(suiteOf(path)))
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
    .sort();
