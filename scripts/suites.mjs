import { readdirSync } from 'node:fs';

/**
 * `timeoutMinutes` limits each test. Up to `filesPerBatch` files share a process if their paths below test/ begin with
 * the same `folderDepth` folders.
 */
export const suites = {
  unit: { timeoutMinutes: 2, filesPerBatch: 20, folderDepth: 1 },
  integration: { timeoutMinutes: 10, filesPerBatch: 8, folderDepth: 2 },
  long: { timeoutMinutes: 40, filesPerBatch: 1, folderDepth: 0 },
};

export const suiteNames = Object.keys(suites);

/**
 * `a.test.ts` -> `unit`, `a.long.test.ts` -> `long`
 * @param {string} file
 * @returns {string}
 */
export const suiteOf = (file) => /\.(integration|long)\.test\.ts$/.exec(file)?.[1] ?? 'unit';

/**
 * `test/pki/csr.integration.test.ts` -> `pki/csr.integration`
 * @param {string} file
 * @returns {string}
 */
export const testName = (file) => file.replaceAll('\\', '/').replace(/^test\/|\.test\.ts$/g, '');

/**
 * @param {readonly string[]} names
 * @returns {string[]} their test files, sorted
 */
export const filesOfSuites = (names) =>
  readdirSync('test', { recursive: true })
    .filter((path) => path.endsWith('.test.ts') && names.includes(suiteOf(path)))
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
    .sort();

/**
 * @param {readonly string[]} files
 * @returns {string} as AVA takes it
 */
export const timeoutOf = (files) => `${Math.max(...files.map((file) => suites[suiteOf(file)].timeoutMinutes))}m`;
