// Converts the parts of the bundle to CommonJS, because V8 can save the code of the functions that have run only for
// scripts. esbuild splits only ES modules, and its own conversion reads every imported name through two getters.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Script } from 'node:vm';
import type { Metafile } from 'esbuild';

type Output = Metafile['outputs'][string];

/** As esbuild prints it: `import"m";`, `import a from"m";`, `import{a as b}from"m";` or `import*as a from"m";`. */
const importStatement =
  /(?<![\w$.])import\s*(?:(?:(?:\*\s*as\s+)?([\w$]+)\s*,?\s*)?(?:\{([\w$,\s]*)\}\s*)?from\s*)?"([^"\s]+)";/g;
const exportStatement = /(?<![\w$.])export\s*\{([\w$,\s]*)\};/g;
/** What esbuild makes of a part's `import()`. Its conversion would hide the part's default export. */
const lazyImport = /__toESM\(\s*__require\(\s*("\.\/\w+\.cjs")\s*\)(?:,\s*1)?\s*\)/g;
const lmdbImport = /(?:__)?require\(\s*"lmdb"\s*\)/g;

/**
 * LMDB has a CommonJS and an ES entry point. Loaded in one thread, they would overwrite each other's buffer for reads.
 * Commands take the first, which loads faster. The library takes the second, as a program that imports both does.
 */
export const lmdbPart = `module.exports = { findEntry: () => 'lmdb', load: () => require(module.exports.findEntry()) };\n`;

/** What `import 'quorate'` gives. */
export const libraryEntry = (names: readonly string[]): string => `import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
const require = createRequire(import.meta.url);
require('./lmdb.cjs').findEntry = () => fileURLToPath(import.meta.resolve('lmdb'));
export const { ${names.join(', ')} } = require('./library.cjs');
`;

/** Splits `a as b,c` into `[a, b]` and `[c, c]`. */
const pairsIn = (list: string): [string, string][] =>
  [...list.matchAll(/([\w$]+)(?:\s+as\s+([\w$]+))?/g)].map(([, first = '', second = first]) => [first, second]);

const property = (key: string, value: string): string => (key === value ? key : `${key}:${value}`);

function requireStatement([, whole, list, path]: RegExpExecArray): string {
  const call = `require("${path}")`;
  const names = list && `{${pairsIn(list).map(([name, local]) => property(name, local))}}`;
  const targets = [whole, names].filter(Boolean);
  return targets.length === 0 ? `${call};` : `const ${targets.map((target) => `${target}=${call}`)};`;
}

const resolveUrl = 'const resolveUrl=(name)=>require("node:url").pathToFileURL(require.resolve(name)).href;';

/**
 * Patterns find the statements, and esbuild's own lists confirm that none was missed, or found inside a string.
 * @param output - what the metafile says about the part
 */
export function toCommonJs(path: string, code: string, output: Output): string {
  const imports = [...code.matchAll(importStatement)];
  const exported = [...code.matchAll(exportStatement)].flatMap(([, list = '']) => pairsIn(list));
  const importCount = output.imports.filter(({ kind }) => kind === 'import-statement').length;
  assert.equal(imports.length, importCount, `${path}: the number of imports`);
  assert.deepEqual(exported.map(([, name]) => name).sort(), output.exports.toSorted(), `${path}: the exports`);
  const converted = [
    '"use strict";',
    code.includes('resolveUrl(') ? resolveUrl : '',
    `${imports.map(requireStatement).join('')}\n`,
    code.replace(importStatement, '').replace(exportStatement, '').replace(lazyImport, 'require($1)'),
    `module.exports={${exported.map(([local, name]) => property(name, local))}};\n`,
  ]
    .join('')
    .replace(lmdbImport, 'require("./lmdb.cjs").load()');
  assert.doesNotMatch(converted, /__require\(\s*"\.\//, `${path}: a lazy import is not converted`);
  // Throws on what only an ES module may contain, such as `import.meta` or a top-level `await`.
  new Script(converted, { filename: path });
  return converted;
}

/**
 * A converted part copies the values that it imports, so it would miss a later assignment. That happens with
 * `export let`, and with an ES module that esbuild initializes on its first require().
 */
export function refuseLiveBindings({ inputs, outputs }: Metafile): void {
  const isMutable = (path: string): boolean => /^export let /m.test(readFileSync(path, 'utf8'));
  const modules = Object.keys(inputs).filter((path) => inputs[path]?.format === 'esm');
  assert.deepEqual(modules.filter(isMutable), [], 'the bundle does not support `export let`');
  const initializers = Object.values(outputs).flatMap(({ exports }) => exports.filter((name) => /^init_/.test(name)));
  assert.deepEqual(initializers, [], 'an ES module that is loaded with require() must be used by one part only');
}
