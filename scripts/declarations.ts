// Writes the library's type declarations. The compiler emits one for every module that the library runs, but only those
// that its public types refer to belong in the package.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { binOf, node } from './tools.ts';

const tsc = binOf('typescript', 'tsc');
node([tsc, '--project', 'scripts/tsconfig.library.json']);

const listing = [tsc, '--ignoreConfig', '--listFilesOnly', '--module', 'nodenext', 'dist/wizard/index.d.ts'];
const lines = execFileSync(process.execPath, listing, { encoding: 'utf8' }).trim().split('\n');
const used = new Set(lines.map((path) => realpathSync(path)));
const emitted = readdirSync('dist', { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.d.ts'));
for (const path of emitted.map((each) => realpathSync(join('dist', each)))) if (!used.has(path)) rmSync(path);

export const outputs = emitted.map((path) => join('dist', path)).filter(existsSync);
