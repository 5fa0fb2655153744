// `npm test [-- FILE.test.ts… AVA-OPTIONS]`: builds the source, then runs the given test files, or lints and runs the main suite.
// --suite=NAME runs another suite of ava.config.js. CONTRIBUTING.md describes --suite=release, --resume and --save-durations.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { recordedDurations, recordedFile, saveDurations } from './durations.mjs';
import { runFileByFile } from './file-by-file.mjs';
import { binOf, exitCodeOf, node } from './tools.mjs';

/** Also accepts the compiled file, `dist/test/a.test.js`. */
function sourcePath(file) {
  const source = relative('.', resolve(file))
    .replace(/^dist\//, '')
    .replace(/\.js$/, '.ts');
  if (!existsSync(source)) {
    process.stderr.write(`error: there is no test file ${source}\n`);
    process.exit(2);
  }
  return source;
}

const isTestFile = (arg) => !arg.startsWith('-') && /\.test\.[jt]s$/.test(arg);
const args = process.argv.slice(2);
const files = args.filter(isTestFile).map(sourcePath);
const options = args.filter((arg) => !isTestFile(arg) && !/^--(suite=.*|resume|save-durations)$/.test(arg));
const named = args.findLast((arg) => arg.startsWith('--suite='))?.split('=')[1] ?? 'main';
const suite = files.length > 0 || named === 'release' ? 'any' : named;

/** @param {readonly string[]} words @returns {number} the exit code */
const ava = (words) =>
  exitCodeOf([binOf('ava'), ...words, ...options], {
    TESTS: suite,
    // Tests start thousands of processes. From Node.js 22 on, these then reuse the compiled code.
    NODE_COMPILE_CACHE: resolve('dist/test/compile-cache'),
    ...(suite === 'update' && { QUORATE_UPDATE: '1' }),
  });

/** @returns {string[]} the long files, and those that boot servers */
const releaseFiles = () =>
  readdirSync('test', { recursive: true })
    .filter((path) => /(^servers\/.*|\.long)\.test\.ts$/.test(path))
    .sort()
    .map((path) => `test/${path}`);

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
const needsTypes = ['interop', 'ci'].includes(suite) || files.some((file) => file.includes('/package/'));
node(['scripts/build.mjs', ...(needsTypes ? ['--types'] : []), ...(files.length > 0 ? ['--incremental'] : [])]);
if (['main', 'ci'].includes(suite)) node(['scripts/check.mjs']);
rmSync(recordedFile, { force: true });
process.exitCode =
  named === 'release'
    ? runFileByFile(files.length > 0 ? files : releaseFiles(), args.includes('--resume'), (file) =>
        ava([file, ...(file.includes('/servers/') ? ['--serial'] : [])]),
      )
    : ava(files);
if (args.includes('--save-durations')) saveDurations();
if (suite === 'ci')
  for (const [name, seconds] of recordedDurations().slice(0, 10))
    process.stdout.write(`${String(seconds).padStart(5)} s  ${name}\n`);
