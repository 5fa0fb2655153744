// Loaded by main.ts, and built as a file of its own: loads the parts of the bundle, and runs the command line.

import { createRequire } from 'node:module';
import { findCacheFile } from './code-cache/folder.ts';
import { requireWithCache } from './code-cache/loader.ts';

// Services start rarely, and leave nothing in a home folder.
const isService = ['serve', 'portal', 'upkeep'].includes(process.argv[2] ?? '');
const cacheFile = isService ? undefined : findCacheFile(import.meta.dirname);
const load =
  cacheFile === undefined ? createRequire(import.meta.url) : requireWithCache(import.meta.dirname, cacheFile);

// If the command never settles, this `await` makes Node.js exit with an error instead of 0.
await (load('./process.cjs') as typeof import('./process.ts')).runProcess();
