// See README.md. QUORATE_UPDATE=1 rewrites the files.
// Needs its own process: its programs run with a Node.js that can be copied into installers.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { temporaryFolder } from '../support/folders.ts';
import { main, quorate } from '../support/quorate.ts';
import { asRoot } from '../support/required-tools.ts';
import { openPane, type Pane } from '../support/tmux.ts';
import { readTranscript, transcriptPaths, withoutVariation } from './transcript.ts';

const commandTimeoutMs = 180_000;

/** In a network of its own, the members get the usual ports, and the machine has the manual's example address. */
const network = [
  'ip link set lo up',
  'ip link add own type veth peer name other',
  'ip address add 192.168.1.20/24 dev own',
  'ip link set own up',
  'ip link set other up',
];

function openShell(t: ExecutionContext, folder: string): Pane {
  const bin = join(folder, '.bin');
  mkdirSync(bin);
  writeFileSync(join(bin, 'quorate'), `#!/bin/sh\nexec ${quoteShell(process.execPath)} ${quoteShell(main)} "$@"\n`, {
    mode: 0o755,
  });
  const shell = `exec env -u NO_COLOR HOME=${folder} HISTFILE= PATH=${bin}:"$PATH" PS1='$ ' bash --norc --noprofile`;
  const script = [`cd ${folder}`, ...network, shell].join(' && ');
  return openPane(t, `unshare --net sh -c ${quoteShell(script)}`, { columns: 100, rows: 1000 });
}

/** These appear only if the tests run on an outdated Node.js. */
const nodeWarnings =
  /^warning: (?:this machine's Node\.js .*\n(?: {2}.*\n)*|continuing without Node\.js [\s\S]*?set\sNODEJS_ORG_MIRROR\n)/gm;

const openQuestion = /(?:\((?:y\/N|Y\/n)\)|⏎ select)\s*$/;

/**
 * Answers every question with Yes.
 * @param position - how many commands have run before it
 */
async function typeCommand(pane: Pane, command: string, position: number): Promise<string> {
  const nextPrompt = new RegExp(`^(?:\\$ .*\\n(?:(?!\\$).*\\n)*){${position + 1}}\\$\\s*$`);
  const pause = new RegExp(`${nextPrompt.source}|${openQuestion.source}`);
  pane.type(command);
  pane.press('Enter');
  for (;;) {
    const screen = await pane.shows(pause, commandTimeoutMs);
    if (nextPrompt.test(screen)) return screen;
    const answered = screen.split('✔').length;
    if (screen.trimEnd().endsWith(')')) pane.type('y');
    pane.press('Enter');
    await pane.shows(new RegExp(`^(?:[^✔]*✔){${answered}}`));
  }
}

for (const path of transcriptPaths)
  asRoot('tmux', 'etcdctl', 'unshare', 'ip').serial(`a terminal shows ${basename(path)}`, async (t) => {
    const folder = temporaryFolder(t);
    const pane = openShell(t, folder);
    t.teardown(() => quorate(['down', '--dir', join(folder, 'quorate')]));
    let screen = await pane.shows(/^\$/);
    for (const [position, { command }] of readTranscript(path).entries())
      screen = await typeCommand(pane, command, position);
    const shown = screen
      .replace(/^\$\s*$(?![\s\S])/m, '')
      .replaceAll(folder, '/home/you')
      .replace(/ +$/gm, '')
      .replace(nodeWarnings, '');
    const isSame = withoutVariation(shown) === withoutVariation(readFileSync(path, 'utf8'));
    if (process.env.QUORATE_UPDATE === '1' && !isSame) writeFileSync(path, shown);
    t.is(withoutVariation(shown), withoutVariation(readFileSync(path, 'utf8')));
  });
