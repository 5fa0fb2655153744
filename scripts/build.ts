// `npm run build [-- --types]`: builds what is missing or outdated in dist/. With --types, also the library's
// declarations.
import { filesIn, runIfChanged } from './changes.ts';
import { productFolders } from './folders.ts';
import { pruneBundle } from './prune.ts';
import { buildWire } from './wire.ts';

buildWire();
const inputs = ['package.json', 'package-lock.json', 'tsconfig.json', ...filesIn([...productFolders, 'scripts'])];
pruneBundle(await runIfChanged('bundle', inputs, () => import('./bundle.ts')));
if (process.argv.includes('--types')) await runIfChanged('declarations', inputs, () => import('./declarations.ts'));
