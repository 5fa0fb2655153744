// Bundles the modules. Node.js strips no types below node_modules, and a program loads a few files faster than
// hundreds: a member, of which three start at once, needs two thirds of the CPU until it serves.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build, type Metafile, type Plugin, transform } from 'esbuild';
import { manualPage } from '../wizard/ui/cli/manual-page.ts';
import { libraryEntry, lmdbPart, refuseLiveBindings, toCommonJs } from './commonjs.ts';
import { thirdPartyFiles } from './third-party.ts';

const outdir = resolve('dist/bundle');
const bin = join(outdir, 'main.js');
const { version, engines, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));

const { outputFiles: pageScripts, metafile: pageMetafile } = await build({
  entryPoints: { 'browser/join': 'wizard/portal/browser/join.ts', 'browser/admin': 'wizard/portal/browser/admin.ts' },
  outdir,
  write: false,
  bundle: true,
  minify: true,
  metafile: true,
  format: 'iife',
  platform: 'browser',
  target: 'es2022',
});

/** The store's code for requests keeps all its names, for profiles. */
const shortened = /^(wizard|pki|templates|cluster.(wire.generated|bolt|client|config|maintenance|member|tls))/;

/** Shortens the local names to keep the package small. Exported names stay, for stack traces. */
const shortenLocals: Plugin = {
  name: 'shorten-locals',
  setup: (bundler) =>
    bundler.onLoad({ filter: /\.[cm]?[jt]s$/ }, async ({ path }) => {
      if (!shortened.test(relative('.', path)) && !path.includes('node_modules')) return undefined;
      const loader = path.endsWith('.ts') ? 'ts' : 'js';
      return { contents: (await transform(readFileSync(path, 'utf8'), { loader, minifyIdentifiers: true })).code };
    }),
};

const { outputFiles: modules, metafile } = await build({
  entryPoints: {
    process: 'wizard/ui/bin/process.ts',
    library: 'wizard/index.ts',
  },
  outdir,
  outExtension: { '.js': '.cjs' },
  write: false,
  bundle: true,
  splitting: true,
  metafile: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 500,
  // The parts become scripts, which have neither `import()` nor `import.meta`.
  supported: { 'dynamic-import': false },
  define: { 'import.meta.resolve': 'resolveUrl' },
  // Every part lists the others that it needs, so their names add up.
  chunkNames: '[hash]',
  plugins: [shortenLocals],
  // Native, loaded only where the program waits for a person, or not at all.
  external: ['lmdb', 'bcrypt', 'inquirer', '@grpc/proto-loader'],
});

function outputAt(path: string): Metafile['outputs'][string] {
  const output = metafile.outputs[relative('.', path)];
  assert(output, `the metafile lacks ${path}`);
  return output;
}

refuseLiveBindings(metafile);
const parts = [
  ...modules.map(({ path, text }) => ({ path, contents: toCommonJs(path, text, outputAt(path)) })),
  { path: join(outdir, 'lmdb.cjs'), contents: lmdbPart },
  { path: join(outdir, 'index.js'), contents: libraryEntry(outputAt(join(outdir, 'library.cjs')).exports) },
];

const { outputFiles: starter } = await build({
  entryPoints: ['wizard/ui/bin/start.ts'],
  outdir,
  write: false,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
});

const mainSource = readFileSync('wizard/ui/bin/main.ts', 'utf8').replace('./start.ts', './start.js');
const { code: main } = await transform(mainSource, {
  loader: 'ts',
  target: 'es2017',
  define: {
    packageVersion: JSON.stringify(version),
    nodeVersionMin: JSON.stringify(engines.node.replace('>=', '')),
  },
});

const templateFiles = ['host', 'kit', 'web']
  .flatMap((folder) => readdirSync(join('templates', folder)).map((name) => join(folder, name)))
  .map((path) => ({ path: join(outdir, path), contents: readFileSync(join('templates', path)) }));

mkdirSync('dist/man', { recursive: true });
// Which modules each file of the bundle is made of.
writeFileSync('dist/metafile.json', JSON.stringify(metafile));

// The packages that a release has to contain. Bundled ones also require() others, for features that are not used.
const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path));
const isNeeded = (name: string): boolean => Object.hasOwn(dependencies, name);
const externals = {
  path: join(outdir, 'externals.json'),
  contents: JSON.stringify([...new Set(imported.filter(isNeeded))].sort()),
};

writeFileSync('dist/man/quorate.1', manualPage(version));

const notices = Object.entries(thirdPartyFiles([metafile, pageMetafile])).map(([name, contents]) => ({
  path: join(outdir, name),
  contents,
}));

const code = [...parts, ...starter, ...pageScripts, ...templateFiles];

// Identifies this build on hosts, whichever Node.js it is packaged with there.
const digest = createHash('sha256').update(JSON.stringify(dependencies)).update(main);
for (const { path, contents } of code) digest.update(`${relative(outdir, path)} ${contents.length}\n`).update(contents);
const codeId = { path: join(outdir, 'code-id'), contents: `${digest.digest('hex')}\n` };

// Members may run from the last build while this one is written: each file appears whole, the bin last.
const files: { path: string; contents: string | Uint8Array; mode?: number }[] = [
  ...code,
  ...notices,
  externals,
  codeId,
  { path: bin, contents: main, mode: 0o755 },
];
for (const { path, contents, mode = 0o644 } of files) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, contents, { mode });
  renameSync(`${path}.new`, path);
}

export const outputs = ['dist/metafile.json', 'dist/man/quorate.1', ...files.map(({ path }) => relative('.', path))];
