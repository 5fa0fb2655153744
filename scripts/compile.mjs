// Compiles each module to dist/, where tests and benchmarks run them. `npm run check` checks the types.
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { sourceFolders } from './folders.mjs';

/** The change time of each input when it was compiled. A full build deletes this file with its folder. */
const record = 'dist/test/compiled.json';
/** A change in one of these can affect every module. */
const settings = ['package.json', 'package-lock.json', 'tsconfig.json', 'scripts/compile.mjs'];

/** Scripts for browsers are only bundled. @param {string} path @returns {boolean} */
const isModule = (path) => path.endsWith('.ts') && !path.endsWith('.d.ts') && !/[\\/]browser[\\/]/.test(path);

/** Compiles the modules that have changed since the last build, or whose output is missing. @returns {Promise<void>} */
export async function compileModules() {
  const modules = sourceFolders
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((path) => join(folder, path)))
    .filter(isModule);
  // Unlike mtime, ctime also changes when an older copy of a file is restored.
  const current = Object.fromEntries([...settings, ...modules].map((path) => [path, statSync(path).ctimeMs]));
  const compiled = existsSync(record) ? JSON.parse(readFileSync(record, 'utf8')) : {};
  const hasChanged = (path) => current[path] !== compiled[path];
  const isStale = (path) => hasChanged(path) || !existsSync(join('dist', path.replace(/\.ts$/, '.js')));
  await build({
    entryPoints: settings.some(hasChanged) ? modules : modules.filter(isStale),
    outdir: 'dist',
    outbase: '.',
    format: 'esm',
    target: 'es2023',
    sourcemap: true,
  });
  mkdirSync(dirname(record), { recursive: true });
  writeFileSync(`${record}.new`, JSON.stringify(current));
  renameSync(`${record}.new`, record);
}
