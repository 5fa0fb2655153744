import { readFileSync } from 'node:fs';
import test from 'ava';
import type { Metafile } from 'esbuild';

const { outputs } = JSON.parse(readFileSync('dist/metafile.json', 'utf8')) as Metafile;

/** The file of the bundle and everything that it imports statically, which is loaded before its first line runs. */
function loadedWith(file: string, known = new Set<string>()): ReadonlySet<string> {
  if (known.has(file)) return known;
  known.add(file);
  for (const { path, kind, external } of outputs[file]?.imports ?? []) {
    if (kind === 'import-statement' && !external) loadedWith(path, known);
  }
  return known;
}

function packagesIn(files: Iterable<string>): string[] {
  const modules = [...files].flatMap((file) => Object.keys(outputs[file]?.inputs ?? {}));
  const names = modules.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1] ?? []);
  return [...new Set(names)].sort();
}

test('a member loads neither a client nor what only the wizard needs: three of them start at once', (t) => {
  const serve = Object.keys(outputs).filter((file) => outputs[file]?.entryPoint?.endsWith('cli/commands/serve.ts'));
  t.is(serve.length, 1);
  const files = new Set([...loadedWith('dist/bundle/process.cjs'), ...loadedWith(serve[0] ?? '')]);
  t.deepEqual(packagesIn(files), ['@exodus/bytes', 'long', 'protobufjs', 'shlex']);
});
