// Builds Stryker's copy of the tree. Stryker would link node_modules only afterwards.
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';

symlinkSync(join(process.env.npm_config_local_prefix ?? '', 'node_modules'), 'node_modules', 'junction');
await import('./build.ts');
