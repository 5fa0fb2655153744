// The last screen over SSH is checked in test/servers/wizard-journey.ts.

import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { confirmFlawedEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { checkAndStopAtEnd } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { main, quorate } from '../../../support/quorate.ts';
import { etcdPath, requires } from '../../../support/required-tools.ts';
import { answer, choose, openPane, type Pane, reply } from '../../../support/tmux.ts';

const openWizard = (t: ExecutionContext, folder: string, options = ''): Pane =>
  openPane(t, `cd '${folder}'; '${process.execPath}' '${main}' ${options}`, { columns: 80, rows: 24 });

async function type(pane: Pane, question: string, text: string): Promise<void> {
  await pane.shows(new RegExp(`^\\? ${question}`, 'm'));
  answer(pane, text);
}

/** Asserts that the headline is still on the screen, with a line left for the shell's prompt. */
async function assertFits(t: ExecutionContext, pane: Pane, headline: RegExp): Promise<string> {
  const screen = await pane.shows(/ended with 0/, 90_000);
  t.regex(screen, headline, pane.history());
  return screen;
}

requires('tmux', 'etcd').test('the installers of three servers take 8 answers, and the result fits', async (t) => {
  const pane = openWizard(t, temporaryFolder(t));
  await choose(pane, 'Where will', 'on servers, from systemd files');
  await choose(pane, 'Engine', 'etcd');
  await type(pane, 'Addresses', '192.0.2.1 192.0.2.2 192.0.2.3');
  await choose(pane, 'Where do the servers get etcd', 'a file');
  await type(pane, 'Archive or binary', etcdPath);
  await confirmFlawedEtcd(pane);
  await choose(pane, 'What will use it', 'my own');
  await type(pane, 'Cluster name', '');
  const summary = await choose(pane, 'Write it now', 'Write the files');
  t.regex(summary, /Cluster +main.*Installers +a script that installs each server, for Linux on \w+/s);
  const screen = await assertFits(t, pane, /wrote the files and installers of m1, m2, m3/);
  t.notRegex(screen, /SHA-256|--arch/);
});

for (const options of [
  '--statefulset --for kubernetes',
  '192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 192.0.2.5 --files-only --engine etcd --for patroni',
  '192.0.2.1 192.0.2.2 192.0.2.3 --files-only --static-pods --engine etcd --installers --for kubernetes',
])
  requires('tmux').test(`the result fits: init ${options}`, (t) =>
    assertFits(t, openWizard(t, temporaryFolder(t), `init ${options} --yes`), /wrote the files/).then(() => {}),
  );

requires('tmux').test('the result of a local cluster fits, and its menu restores deleted keys', async (t) => {
  const folder = temporaryFolder(t);
  const dir = join(folder, 'quorate');
  checkAndStopAtEnd(t, dir);
  const options = `init --members 1 --port ${await freePort()} --for kubernetes --yes`;
  await assertFits(t, openWizard(t, folder, options), /demo is healthy/);

  const run = (line: string) => quorate([...line.split(' '), '--dir', dir]);
  for (const line of ['kv put /a/lost 1', 'snapshot save', 'kv del /a/lost', 'kv put /a/later 2'])
    t.like(await run(line), { code: 0 }, line);
  const menu = openWizard(t, folder);
  await choose(menu, 'What do you want', 'backup');
  await choose(menu, 'Which task', 'restore a snapshot');
  await choose(menu, 'Which backup', 'demo-');
  await choose(menu, 'What do you want to restore', 'only deleted keys');
  await type(menu, 'Prefix', '/a/');
  await reply(menu, 'Run it', 'y');
  await reply(menu, '(Put|Restore|Write)', 'y');
  await menu.shows(/Return to the menu/);
  t.regex((await run('kv get /a/ --prefix')).stdout, /later.*lost/s);

  await run('down');
  answer(menu, 'y');
  await menu.shows(/demo is stopped\n\? What do you want to do\?\n❯ start the members/);
});
