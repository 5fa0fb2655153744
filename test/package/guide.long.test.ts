// Runs the commands of the README and the guide as they are written, at a terminal that answers every question with
// yes.

import { readFileSync } from 'node:fs';
import { mkdir, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { temporaryFolder } from '../support/folders.ts';
import { guidePages, serversPage, shellCommandsOf } from '../support/guide.ts';
import { codeBlocks } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';

// In namespaces of its own: the commands use the default ports, and no member outlives them.
const isolated = 'unshare --map-root-user --net --pid --fork --kill-child --mount-proc';
const withTools = requires('etcdctl', 'unshare', 'ip', 'script');

/**
 * @returns the screen
 * @throws if a command fails
 */
async function run(t: ExecutionContext, commands: string): Promise<string> {
  const folder = temporaryFolder(t);
  const [bin, home] = [join(folder, 'bin'), join(folder, 'home')];
  for (const path of [bin, home]) await mkdir(path);
  await symlink(main, join(bin, 'quorate'));
  const env = {
    HOME: home,
    PATH: [bin, dirname(process.execPath), process.env.PATH].join(':'),
    QUORATE_PLAIN: '1',
    NO_COLOR: '1',
    NODEJS_ORG_MIRROR: process.env.NODEJS_ORG_MIRROR,
  };
  const script = `stty cols 200 rows 50\nip link set lo up\n${commands}`;
  const command = `${isolated} sh -ec ${quoteShell(script)}`;
  const running = execute('script', ['-qec', command, '/dev/null'], {
    cwd: home,
    env,
    timeout: 540_000,
    killSignal: 'SIGKILL',
  });
  let unanswered = '';
  running.child.stdout?.on('data', (text) => {
    unanswered += text;
    if (!/\[yes\s+or\s+no,[^\]]*\]:/.test(unanswered)) return;
    unanswered = '';
    running.child.stdin?.write('y\n');
  });
  return (await running).stdout;
}

// The README's local cluster takes the place of the servers. test/servers/guide.long.test.ts boots those.
withTools.serial(
  "the guide's pages and the README's examples run in one folder, and print what they show",
  async (t) => {
    const lines = codeBlocks(readFileSync('README.md', 'utf8'), 'console').join('').split('\n');
    const examples = lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2));
    t.is(guidePages.length, 7);
    const commands = guidePages.flatMap((page) => (page === serversPage ? examples : shellCommandsOf(page)));
    const screen = await run(t, commands.join('\n'));
    for (const shown of lines.filter((line) => !/^[$…]/.test(line)))
      t.true(screen.includes(shown.replace('✔ ', '')), `${shown} is not in:\n${screen}`);
    t.regex(screen, /^world\r$.*stopped m1, m2, m3.*sh install-NAME\.sh/ms);
  },
);
