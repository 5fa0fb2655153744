// `npm test [-- FILE.test.ts… AVA-OPTIONS]`: builds the source, then runs the given test files, or lints and runs the unit suite.
// CONTRIBUTING.md describes --suite=NAME[,NAME], --update, --resume and --save-durations.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { recordedDurations, recordedFile, saveDurations } from './durations.mjs';
import { runFileByFile } from './file-by-file.mjs';
import { filesOfSuites, suiteNames } from './suites.mjs';
import { binOf, exitCodeOf, node } from './tools.mjs';

/** @param {string} message @returns {never} */
function failUsage(message) {
  process.stderr.write(`error: ${message}\n`);
  process.exit(2);
}

/** Also accepts the compiled file, `dist/test/a.test.js`. */
function sourcePath(file) {
  const source = relative('.', resolve(file))
    .replace(/^dist\//, '')
    .replace(/\.js$/, '.ts');
  if (!existsSync(source)) failUsage(`there is no test file ${source}`);
  return source;
}

/** Whether a test compares with a file that it can also write. */
const canUpdate = (file) => /QUORATE_UPDATE|support\/screens\.js/.test(readFileSync(file, 'utf8'));

const isTestFile = (arg) => !arg.startsWith('-') && /\.test\.[jt]s$/.test(arg);
const args = process.argv.slice(2);
const updates = args.includes('--update');
const named = args.filter(isTestFile).map(sourcePath);
const files = updates && named.length === 0 ? filesOfSuites(suiteNames).filter(canUpdate) : named;
const options = args.filter((arg) => !isTestFile(arg) && !/^--(suite=.*|update|resume|save-durations)$/.test(arg));
const suites = (args.findLast((arg) => arg.startsWith('--suite='))?.split('=')[1] ?? 'unit').split(',');
for (const suite of suites)
  if (!suiteNames.includes(suite)) failUsage(`there is no suite ${suite}: use ${suiteNames.join(', ')}`);
const selected = files.length > 0 ? files : filesOfSuites(suites);

/** @param {readonly string[]} words @returns {number} the exit code */
const ava = (words) =>
  exitCodeOf([binOf('ava'), ...words, ...options], {
    SUITES: suites.join(','),
    // Tests start thousands of processes. From Node.js 22 on, these then reuse the compiled code.
    NODE_COMPILE_CACHE: resolve('dist/test/compile-cache'),
    ...(updates && { QUORATE_UPDATE: '1' }),
  });

/** Tests that boot servers take turns. @param {string} file @returns {number} the exit code */
const runAlone = (file) => ava([file, ...(file.includes('/servers/') ? ['--serial'] : [])]);

/** The openssl of macOS is LibreSSL, with which dozens of tests would fail: it lacks options, and encodes EC keys differently. */
function refuseLibreSsl() {
  const version = spawnSync('openssl', ['version'], { encoding: 'utf8' }).stdout ?? '';
  if (!version.startsWith('LibreSSL')) return;
  process.stderr.write(`error: the tests need OpenSSL 3, and openssl is ${version.trim()}\n`);
  process.stderr.write('hint: brew install openssl@3 && export PATH="$(brew --prefix openssl@3)/bin:$PATH"\n');
  process.exit(2);
}

refuseLibreSsl();
// The tests of the package compile a program against its types.
const needsTypes = selected.some((file) => file.includes('/package/'));
node(['scripts/build.mjs', ...(needsTypes ? ['--types'] : []), ...(files.length > 0 ? ['--incremental'] : [])]);
if (files.length === 0 && suites.includes('unit')) node(['scripts/check.mjs']);
rmSync(recordedFile, { force: true });
process.exitCode = suites.includes('long') ? runFileByFile(selected, args.includes('--resume'), runAlone) : ava(files);
if (args.includes('--save-durations')) saveDurations();
if (suites.includes('integration'))
  for (const [name, seconds] of recordedDurations().slice(0, 10))
    process.stdout.write(`${String(seconds).padStart(5)} s  ${name}\n`);
