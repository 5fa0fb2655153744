// `npm run watch [-- FILE.test.ts…]`: after each change of the source, builds it, and runs the given test files.
import { watch } from 'node:fs';
import { sourceFolders } from './folders.mjs';
import { exitCodeOf } from './tools.mjs';

/** Editors save a file in several steps. */
const settleMs = 200;
const args = process.argv.slice(2);

function run() {
  exitCodeOf(args.length > 0 ? ['scripts/test.mjs', ...args] : ['scripts/build.mjs']);
  process.stdout.write('waiting for changes\n');
}

let timer;
for (const folder of sourceFolders)
  watch(folder, { recursive: true }, (_, path) => {
    // The build writes cluster/wire/generated.
    if (path?.includes('generated')) return;
    clearTimeout(timer);
    timer = setTimeout(run, settleMs);
  });
run();
