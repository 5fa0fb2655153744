// The default answers of the wizard and of invite, which the table's cluster of one member does not show.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../support/folders.js';
import { checkAndStopAtEnd } from '../support/local-cluster.js';
import { main, runHere } from '../support/quorate.js';
import { requires } from '../support/required-tools.js';
import { openPane } from '../support/tmux.js';

const { serial: test } = requires('tmux');

test('doctor finds no error after the default answers of the wizard and of invite', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  checkAndStopAtEnd(t, dir);
  const acceptDefaults = async (words: string, questions: readonly string[]): Promise<void> => {
    const pane = openPane(t, `'${process.execPath}' '${main}' ${words} --dir '${dir}'`);
    for (const question of questions) {
      await pane.shows(new RegExp(`^\\? ${question}`, 'm'), 120_000);
      pane.press('Enter');
    }
    t.regex(await pane.shows(/ended with/, 240_000), /ended with 0/);
    let doctor = await runHere(['doctor', '--dir', dir]);
    // On a busy machine, members that have just started can miss the 3 s that doctor gives them.
    if (doctor.stdout.includes('does not respond')) doctor = await runHere(['doctor', '--dir', dir]);
    t.not(doctor.code, 1, doctor.stdout);
  };
  await acceptDefaults('', ['Where will the cluster run', 'How many members', 'Start it now']);
  await acceptDefaults('invite kim --read /shop/', ['Restart it to listen at']);
  t.regex(readFileSync(join(dir, 'users/app/app.env'), 'utf8'), /(https:\/\/(?!127\.).*){3}/);
});
