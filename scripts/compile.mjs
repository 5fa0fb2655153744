// Compiles each module to dist/, where tests and benchmarks run them. `npm run check` checks the types.
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { changeTimes, filesIn, readRecord, settingsFiles, writeRecord } from './changes.mjs';
import { sourceFolders } from './folders.mjs';

const settings = [...settingsFiles, 'scripts/compile.mjs'];

/**
 * Scripts for browsers are only bundled.
 * @param {string} path
 * @returns {boolean}
 */
const isModule = (path) => path.endsWith('.ts') && !path.endsWith('.d.ts') && !/[\\/]browser[\\/]/.test(path);

/**
 * @param {string} path
 * @returns {string}
 */
const outputOf = (path) => join('dist', path.replace(/\.ts$/, '.js'));

/**
 * Compiles the modules that have changed since the last build, or whose output is missing.
 * @returns {Promise<void>}
 */
export async function compileModules() {
  const modules = filesIn(sourceFolders).filter(isModule);
  const current = changeTimes([...settings, ...modules]);
  const compiled = readRecord('compile');
  const hasChanged = (path) => current[path] !== compiled[path];
  const isStale = (path) => hasChanged(path) || !existsSync(outputOf(path));
  // Otherwise an import of a deleted module would still work.
  const deleted = Object.keys(compiled).filter((path) => !(path in current));
  for (const path of deleted) rmSync(outputOf(path), { force: true });
  await build({
    entryPoints: settings.some(hasChanged) ? modules : modules.filter(isStale),
    outdir: 'dist',
    outbase: '.',
    format: 'esm',
    target: 'node26',
    sourcemap: true,
  });
  writeRecord('compile', current);
}
