// `npm run build [-- --types]`: builds what is missing or outdated in dist/. With --types, also the library's
// declarations.
import { filesIn, runIfChanged, settingsFiles } from './changes.mjs';
import { compileModules } from './compile.mjs';
import { productFolders } from './folders.mjs';
import { pruneBundle } from './prune.mjs';
import { buildWire } from './wire.mjs';

buildWire();
await compileModules();
const inputs = [...settingsFiles, ...filesIn([...productFolders, 'scripts'])];
pruneBundle(await runIfChanged('bundle', inputs, () => import('./bundle.mjs')));
if (process.argv.includes('--types')) await runIfChanged('declarations', inputs, () => import('./declarations.mjs'));
