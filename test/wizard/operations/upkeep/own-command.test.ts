import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { ownCommand } from '../../../../wizard/operations/timer/own-command.ts';
import { mainScriptPath } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const scripts = [
  ["pnpm's script for this installation", `# cmd-shim-target=${mainScriptPath}`, true],
  ["pnpm's script for another installation", '# cmd-shim-target=/bin/sh', false],
  ['any other script', 'exit 1', false],
] as const;

for (const [title, lastLine, isUsed] of scripts)
  test(`a scheduled job ${isUsed ? 'runs' : 'ignores'} ${title}`, (t) => {
    const folder = temporaryFolder(t);
    const script = join(folder, 'quorate');
    writeFileSync(script, `#!/bin/sh\n${lastLine}\n`, { mode: 0o755 });
    process.env.PATH = folder;
    t.is(ownCommand().words.at(-1), isUsed ? script : mainScriptPath);
  });
