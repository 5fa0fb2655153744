// `npm run build [-- --types]`: builds everything in dist/. With --types, also the declarations of the library.
import { rmSync } from 'node:fs';
import { binOf, node } from './tools.mjs';
import { buildWire } from './wire.mjs';

// Otherwise the tests of deleted files would still run.
rmSync('dist/test', { recursive: true, force: true });
buildWire();
await import('./bundle.mjs');
if (process.argv.includes('--types')) node([binOf('typescript', 'tsc'), '--project', 'scripts/tsconfig.library.json']);
