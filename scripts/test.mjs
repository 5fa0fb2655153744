// `npm test [-- FILE.test.ts… AVA-OPTIONS]`: builds the source, then runs the given test files, or lints and runs the main suite.
// --suite=NAME runs another suite of ava.config.js.
import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { binOf, node } from './tools.mjs';

/** AVA runs the compiled file: `test/a.test.ts` -> `dist/test/a.test.js`, which is accepted too. */
function compiledPath(file) {
  const source = relative('.', resolve(file))
    .replace(/^dist\//, '')
    .replace(/\.js$/, '.ts');
  if (!existsSync(source)) {
    process.stderr.write(`error: there is no test file ${source}\n`);
    process.exit(2);
  }
  return `dist/${source.replace(/\.ts$/, '.js')}`;
}

const isTestFile = (arg) => !arg.startsWith('-') && /\.test\.[jt]s$/.test(arg);
const args = process.argv.slice(2);
const files = args.filter(isTestFile).map(compiledPath);
const options = args.filter((arg) => !isTestFile(arg) && !arg.startsWith('--suite='));
const suite = files.length > 0 ? 'any' : (args.findLast((arg) => arg.startsWith('--suite='))?.split('=')[1] ?? 'main');

// The tests of the package compile a program against its types.
const needsTypes = suite === 'interop' || files.some((file) => file.includes('/package/'));
node(['scripts/build.mjs', ...(needsTypes ? ['--types'] : []), ...(files.length > 0 ? ['--incremental'] : [])]);
if (suite === 'main') node(['scripts/check.mjs']);
node([binOf('ava'), ...files, ...options], {
  TESTS: suite,
  // Tests start thousands of processes. From Node.js 22 on, these then reuse the compiled code.
  NODE_COMPILE_CACHE: resolve('dist/test/compile-cache'),
  ...(suite === 'update' && { QUORATE_UPDATE: '1' }),
});
