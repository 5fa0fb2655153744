// `npm run watch [-- FILE.test.ts…]`: after each change of the source, builds it, and runs the given test files.
import { watch } from 'node:fs';
import { sourceFolders } from './folders.ts';
import { exitCodeOf } from './tools.ts';

/** Editors save a file in several steps. */
const settleMs = 200;
const args = process.argv.slice(2);

function run(): void {
  exitCodeOf(args.length > 0 ? ['scripts/test.ts', ...args] : ['scripts/build.ts']);
  process.stdout.write('waiting for changes\n');
}

let timer: NodeJS.Timeout | undefined;
for (const folder of sourceFolders)
  watch(folder, { recursive: true }, (_, path) => {
    // The build writes cluster/wire/generated.
    if (path?.includes('generated')) return;
    clearTimeout(timer);
    timer = setTimeout(run, settleMs);
  });
run();
