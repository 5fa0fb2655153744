// Bundles the compiled modules, so that a program loads a few files instead of some four
// hundred modules: a member, of which three start at once, needs two thirds of the CPU until it serves.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build, transform } from 'esbuild';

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
const shortened =
  /(node_modules|dist.(wizard|pki|templates|cluster.(wire.generated|bolt|client|config|maintenance|member|tls))).*\.[cm]?js$/;

/** Shortens the local names to keep the package small. Top-level names stay, for stack traces. */
const shortenLocals = {
  name: 'shorten-locals',
  setup: (bundler) =>
    bundler.onLoad({ filter: shortened }, async ({ path }) => {
      const source = readFileSync(path, 'utf8');
      return { contents: (await transform(source, { minifyIdentifiers: true })).code };
    }),
};

/**
 * Importing node:http evaluates all its exports, and its WebSocket loads undici. require() leaves it
 * unloaded.
 */
const requireHttp = {
  name: 'require-http',
  setup(bundler) {
    bundler.onResolve({ filter: /^(node:)?http$/ }, ({ kind }) =>
      kind === 'import-statement' ? { path: 'http', namespace: 'required' } : undefined,
    );
    bundler.onLoad({ filter: /^http$/, namespace: 'required' }, () => ({
      contents: "module.exports = require('node:http');",
    }));
  },
};

const { outputFiles: parts, metafile } = await build({
  entryPoints: {
    process: 'dist/wizard/ui/bin/process.js',
    // What `import 'quorate'` gives.
    index: 'dist/wizard/index.js',
  },
  outdir,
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
  // Every part lists the others that it needs, so their names add up.
  chunkNames: '[hash]',
  plugins: [shortenLocals, requireHttp],
  // Native, loaded only where the program waits for a person, or not at all.
  external: ['lmdb', 'bcrypt', '@node-rs/crc32', 'inquirer', '@grpc/proto-loader'],
  // Bundled CommonJS packages ask for Node's own modules with require().
  banner: {
    js: "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);",
  },
});

const { code: main } = await transform(readFileSync('dist/wizard/ui/bin/main.js', 'utf8'), {
  target: 'es2017',
  define: {
    packageVersion: JSON.stringify(version),
    nodeVersionMin: JSON.stringify(engines.node.replace('>=', '')),
  },
});

const templateFiles = ['host', 'kit', 'web']
  .flatMap((folder) => readdirSync(join('templates', folder)).map((name) => join(folder, name)))
  .map((path) => ({ path: join(outdir, path), contents: readFileSync(join('templates', path)) }));

// Which modules each file of the bundle is made of.
writeFileSync('dist/metafile.json', JSON.stringify(metafile));

// The packages that a release has to contain. Bundled ones also require() others, for features that are not used.
const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path));
const isNeeded = (name) => Object.hasOwn(dependencies, name);
const externals = {
  path: join(outdir, 'externals.json'),
  contents: JSON.stringify([...new Set(imported.filter(isNeeded))].sort()),
};

const { manualPage } = await import('../dist/wizard/ui/cli/manual-page.js');
mkdirSync('dist/man', { recursive: true });
writeFileSync('dist/man/quorate.1', manualPage(version));

const { thirdPartyFiles } = await import('../dist/scripts/third-party.js');
const notices = Object.entries(thirdPartyFiles([metafile, pageMetafile])).map(([name, contents]) => ({
  path: join(outdir, name),
  contents,
}));

const code = [...parts, ...pageScripts, ...templateFiles];

// Identifies this build on hosts, whichever Node.js it is packaged with there.
const digest = createHash('sha256').update(JSON.stringify(dependencies)).update(main);
for (const { path, contents } of code) digest.update(`${relative(outdir, path)} ${contents.length}\n`).update(contents);
const codeId = { path: join(outdir, 'code-id'), contents: `${digest.digest('hex')}\n` };

// Members may run from the last build while this one is written: each file appears whole, the bin last.
const files = [...code, ...notices, externals, codeId, { path: bin, contents: main, mode: 0o755 }];
for (const { path, contents, mode = 0o644 } of files) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, contents, { mode });
  renameSync(`${path}.new`, path);
}

export const outputs = ['dist/metafile.json', 'dist/man/quorate.1', ...files.map(({ path }) => relative('.', path))];
