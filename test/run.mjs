// `npm test [-- FILE.test.ts… AVA-OPTIONS]`: builds the source, then runs the given test files, or lints and runs the suite.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';

function run(program, args, environment = {}) {
  const { status, error } = spawnSync(program, args, { stdio: 'inherit', env: { ...process.env, ...environment } });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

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
const options = args.filter((arg) => !isTestFile(arg));

run('npm', ['run', '--silent', 'build']);
if (files.length === 0 && process.env.TESTS === undefined) run('npm', ['run', '--silent', 'check']);
// Tests start thousands of processes. From Node.js 22 on, these then reuse the compiled code.
const compileCache = { NODE_COMPILE_CACHE: resolve('dist/test/compile-cache') };
run('ava', [...files, ...options], { ...compileCache, ...(files.length > 0 && { TESTS: 'any' }) });
