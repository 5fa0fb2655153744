// `npm test [-- FILE.test.ts… AVA-OPTIONS]`: builds what has changed, then runs the given test files, or the unit
// suite. CONTRIBUTING.md describes --suite=NAME[,NAME], --part=K/N, --update, --resume and --save-durations.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { runBatches, summarize, toBatches } from './batches.ts';
import { longestFirst, saveDurations } from './durations.ts';
import { filesOfSuites, suiteNames } from './suites.ts';
import { binOf, exitCodeOf, failUsage, node, outputOf } from './tools.ts';

function sourcePath(file: string): string {
  const source = relative('.', file);
  if (!existsSync(source)) failUsage(`there is no test file ${source}`);
  return source;
}

/** Whether a test compares with a file that it can also write. */
const canUpdate = (file: string): boolean => /QUORATE_UPDATE|support\/screens\.ts/.test(readFileSync(file, 'utf8'));

/** Deals the batches out in turn, so that the parts take similar times. */
function partOf(batches: string[][], part = '1/1'): string[][] {
  const [, number = 0, count = 0] = (/^(\d+)\/(\d+)$/.exec(part) ?? []).map(Number);
  if (!(number >= 1 && number <= count)) failUsage(`there is no part ${part}: the second of four is --part=2/4`);
  if (number > batches.length) failUsage(`part ${part} has no files`);
  return longestFirst(batches).filter((_, position) => position % count === number - 1);
}

const isTestFile = (arg: string): boolean => !arg.startsWith('-') && arg.endsWith('.test.ts');
const args = process.argv.slice(2);
const updates = args.includes('--update');
const named = args.filter(isTestFile).map(sourcePath);
const files = updates && named.length === 0 ? filesOfSuites(suiteNames).filter(canUpdate) : named;
const options = args.filter(
  (arg) => !isTestFile(arg) && !/^--((suite|part)=.*|update|resume|save-durations)$/.test(arg),
);
const optionValue = (name: string): string | undefined =>
  args.findLast((arg) => arg.startsWith(`--${name}=`))?.split('=')[1];
const suites = (optionValue('suite') ?? 'unit').split(',');
for (const suite of suites)
  if (!suiteNames.includes(suite)) failUsage(`there is no suite ${suite}: use ${suiteNames.join(', ')}`);
const selected = files.length > 0 ? files : filesOfSuites(suites);
const batches = partOf(toBatches(selected), optionValue('part'));

const environment = {
  // Tests start thousands of processes, which then reuse the compiled code.
  NODE_COMPILE_CACHE: resolve('dist/compile-cache'),
  ...(updates && { QUORATE_UPDATE: '1' }),
};

const avaFor = (batch: readonly string[]): string[] =>
  batch.length === 1 ? [binOf('ava'), ...batch] : [binOf('ava'), 'test/support/batch.ts', '--', ...batch];

/**
 * The openssl of macOS is LibreSSL, with which dozens of tests would fail: it lacks options, and encodes EC keys
 * differently.
 */
function refuseLibreSsl(): void {
  const version = spawnSync('openssl', ['version'], { encoding: 'utf8' }).stdout ?? '';
  if (!version.startsWith('LibreSSL')) return;
  process.stderr.write(`error: the tests need OpenSSL 3, and openssl is ${version.trim()}\n`);
  process.stderr.write('hint: brew install openssl@3 && export PATH="$(brew --prefix openssl@3)/bin:$PATH"\n');
  process.exit(2);
}

refuseLibreSsl();
// The tests of the package compile a program against its types.
const needsTypes = selected.some((file) => file.includes('/package/'));
node(['scripts/build.ts', ...(needsTypes ? ['--types'] : [])]);
// One AVA prints each result at once, and applies options such as --match to all files together.
if (options.length > 0 || selected.length === 1)
  process.exit(exitCodeOf([binOf('ava'), ...batches.flat(), ...options], environment));

const results = await runBatches(batches, args.includes('--resume'), (batch) => outputOf(avaFor(batch), environment));
if (args.includes('--save-durations')) saveDurations(results);
process.stdout.write(summarize(results));
process.exitCode = results.every(({ code }) => code === 0) ? 0 : 1;
