// `npm run mutate -- FILE[:FROM-TO]… [TEST.test.ts…] [--survivors]`: lists the changes to FILE that its tests do not
// notice. Stryker is downloaded on first use, and works in a copy of the tree. Further `--option=value` arguments go to
// it.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { filesOfSuites } from './suites.ts';
import { exitCodeOf, failUsage } from './tools.ts';

interface Position {
  readonly line: number;
  readonly column: number;
}

interface FileReport {
  readonly source: string;
  readonly mutants: readonly { status: string; location: { start: Position; end: Position } }[];
}

const stryker = '@stryker-mutator/core@10.3.0';
const folder = resolve('dist/mutation');
const reportFile = join(folder, 'report.json');

/** `a.ts:10-20` -> `a.ts` */
const fileOf = (target: string): string => target.replace(/:[\d:-]+$/, '');

/** @returns the source files that it imports by a relative path */
const importsOf = (file: string): string[] =>
  [...readFileSync(file, 'utf8').matchAll(/ from '(\.[^']*)'/g)].map(([, path = '']) => join(dirname(file), path));

/** @returns the places of the mutants that survived the last run */
function survivorsIn(file: string): string[] {
  const last: FileReport | undefined = existsSync(reportFile)
    ? JSON.parse(readFileSync(reportFile, 'utf8')).files[file]
    : undefined;
  if (last?.source !== readFileSync(file, 'utf8')) failUsage(`the last run was not on this version of ${file}`);
  // A report counts columns from 1, and the configuration from 0.
  const position = ({ line, column }: Position): string => `${line}:${column - 1}`;
  return last.mutants
    .filter(({ status }) => status === 'Survived' || status === 'NoCoverage')
    .map(({ location }) => `${file}:${position(location.start)}-${position(location.end)}`);
}

const args = process.argv.slice(2);
const options = args.filter((arg) => arg.startsWith('-') && arg !== '--survivors');
const paths = args.filter((arg) => !arg.startsWith('-')).map((arg) => relative('.', arg));
for (const file of paths.map(fileOf)) if (!existsSync(file)) failUsage(`there is no file ${file}`);
const namedTests = paths.filter((path) => path.endsWith('.test.ts'));
const targets = paths.filter((path) => !namedTests.includes(path));
const files = targets.map(fileOf);
if (files.length === 0) failUsage('name a module: npm run mutate -- pki/ledger/revocations.ts');

const importsTarget = (test: string): boolean => importsOf(test).some((file) => files.includes(file));
const tests = namedTests.length > 0 ? namedTests : filesOfSuites(['unit']).filter(importsTarget);
if (tests.length === 0) failUsage(`no unit test imports ${files.join(' or ')}: name the test files too`);
const onlySurvivors = args.includes('--survivors');
const mutate = onlySurvivors ? files.flatMap(survivorsIn) : targets;
if (mutate.length === 0) failUsage('no mutant survived the last run');

const config = {
  mutate,
  testRunner: 'ava',
  plugins: [resolve('scripts/mutation-runner.ts')],
  buildCommand: 'node scripts/mutation-build.ts',
  symlinkNodeModules: false,
  // A module's cache can hide a mutant, so each survivor gets a new process.
  maxTestRunnerReuse: onlySurvivors ? 1 : 0,
  // Most strings are messages, whose exact words no test should repeat.
  mutator: { excludedMutations: ['StringLiteral'] },
  // A timeout counts as detected, so a busy machine must not cause one.
  timeoutMS: 30_000,
  ignorePatterns: ['/dist', '/quorate'],
  tempDirName: join(folder, 'copies'),
  // Stryker would read it with the compiler's API, which TypeScript 7 lacks.
  tsconfigFile: '',
  disableTypeChecks: false,
  clearTextReporter: { logTests: false, reportTests: false },
  reporters: ['clear-text', 'progress', 'json'],
  jsonReporter: { fileName: relative('.', reportFile) },
};
const configFile = join(folder, 'stryker.json');
mkdirSync(folder, { recursive: true });
writeFileSync(configFile, JSON.stringify(config));
process.stdout.write(`tests: ${tests.join(' ')}\n`);
const npx = [process.env.npm_execpath ?? '', 'exec', '--yes', '--ignore-scripts', `--package=${stryker}`, '--'];
process.exitCode = exitCodeOf([...npx, 'stryker', 'run', configFile, ...options], {
  QUORATE_MUTATION_TESTS: JSON.stringify(tests),
  NODE_COMPILE_CACHE: join(folder, 'compile-cache'),
});
