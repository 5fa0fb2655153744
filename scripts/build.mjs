// `npm run build [-- --types]`: builds everything in dist/. With --types, also the declarations of the library.
// With --incremental, only changed modules are compiled before they are bundled.
import { rmSync } from 'node:fs';
import { compileModules } from './compile.mjs';
import { buildWire } from './wire.mjs';

// Otherwise the tests of deleted files would still run.
if (!process.argv.includes('--incremental')) rmSync('dist/test', { recursive: true, force: true });
buildWire();
await compileModules();
await import('./bundle.mjs');
if (process.argv.includes('--types')) await import('./declarations.mjs');
