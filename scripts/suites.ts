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

type Suite = keyof typeof suites;

export const suiteNames = Object.keys(suites);

/** `a.test.ts` -> `unit`, `a.long.test.ts` -> `long` */
export const suiteOf = (file: string): Suite =>
  (['integration', 'long'] as const).find((name) => file.endsWith(`.${name}.test.ts`)) ?? 'unit';

/** `test/pki/csr.integration.test.ts` -> `pki/csr.integration` */
export const testName = (file: string): string => file.replaceAll('\\', '/').replace(/^test\/|\.test\.ts$/g, '');

/** @returns their test files, sorted */
export const filesOfSuites = (names: readonly string[]): string[] =>
  readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts') && names.includes(suiteOf(path)))
    .map((path) => `test/${path.replaceAll('\\', '/')}`)
    .sort();

/** @returns as AVA takes it */
export const timeoutOf = (files: readonly string[]): string =>
  `${Math.max(...files.map((file) => suites[suiteOf(file)].timeoutMinutes))}m`;
