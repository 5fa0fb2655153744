import { existsSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { main, quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { film, withoutChances } from '../../../support/screens.ts';
import { answer, choose, openPane, type Pane, reply, select } from '../../../support/tmux.ts';

const terminal = requires('tmux');

const menu = /^\? What do you want to do\?[\s\S]*⏎ select\s*$/m;
/** The question below a task's result. */
const ended = /^\? Return to the menu\? \(Y\/n\)\s*$/m;

/**
 * Opens a task, and sees its first question or its end.
 * @param path - `GROUP/TASK`, or a task of the first menu
 */
async function open(pane: Pane, path: string, then: RegExp): Promise<void> {
  const [first = '', second] = path.split('/');
  await choose(pane, 'What do you want', first);
  if (second !== undefined) await choose(pane, 'Which task', second);
  await pane.shows(then);
}

terminal.test("the menu's tasks work on a running local cluster, from status to restoring a snapshot", async (t) => {
  const cluster = await plannedCluster(t, { count: 3 });
  const { dir } = cluster;
  t.is((await cluster.run(['apply'])).code, 0);
  t.is((await cluster.run(['up', '--detach'])).code, 0);
  const ports = await freePorts(2);
  const typed = `m4 127.0.0.1:${ports.join(',')}`;
  const pane = openPane(
    t,
    `while :; do clear; env -u NO_COLOR '${process.execPath}' '${main}' --dir '${dir}'; echo "ended with $?"; read next; done`,
    { rows: 100 },
  );
  const { take, end } = film(t, pane, 'day-two-live', dir, withoutChances);
  const again = async (): Promise<void> => {
    await reply(pane, 'Return to the menu', 'n');
    await pane.shows(/ended with 0/);
    pane.press('Enter');
    await pane.shows(menu);
  };

  await open(pane, 'show its status', ended);
  await take('show its status', ended);
  await again();

  for (const [path, shown] of [
    ['roles/list the roles', /writer +up to date +app/],
    ['certificates/list the certificates', /m3/],
  ] as const) {
    await open(pane, path, ended);
    await pane.shows(shown);
    await again();
  }

  await open(pane, 'connection and settings/change a setting', /\? Settings/);
  answer(pane, 'quota-backend-bytes=lots');
  await pane.shows(/> .*quota-backend-bytes/);
  answer(pane, '--quota-backend-bytes=1G');
  await reply(pane, 'Apply these changes', 'y');
  await take('change a setting', ended);
  await again();

  await open(pane, 'members/restart', /\? Which members[\s\S]*⏎ select/);
  await select(pane, 'm2');
  await pane.shows(/Run it\?/);
  pane.press('Enter');
  await take('restart a member', ended);
  await again();

  await open(pane, 'users/remove a user', /\? User[\s\S]*⏎ select/);
  pane.press('Escape');
  await choose(pane, 'Which task', 'remove a user');
  await pane.shows(/\? User[\s\S]*⏎ select\s*$/);
  pane.press('Enter');
  await pane.shows(/Remove app.*\? .*N/);
  answer(pane, 'y');
  await take('remove a user', ended);
  await again();

  await open(pane, 'members/add a member', /\? Name and address/);
  answer(pane, 'm1 127.0.0.1:1');
  await pane.shows(/> .*m1/);
  answer(pane, typed);
  await pane.shows(/Run it\?/);
  pane.press('Escape');
  await pane.shows(/\? Name and address/);
  pane.press('Enter');
  await pane.shows(/\? Run it\?/);
  pane.press('Enter');
  await take('add a member', ended);
  await again();

  await open(pane, 'members/replace a member', /\? Member[\s\S]*⏎ select/);
  await select(pane, 'm2');
  await pane.shows(/Replace m\d by an empty member/);
  answer(pane, 'y');
  await take('replace a member', ended);
  await again();

  await open(pane, 'members/remove a member', /\? Member[\s\S]*⏎ select/);
  await select(pane, 'm4');
  await pane.shows(/Remove m4/);
  answer(pane, 'y');
  await take('remove a member', ended);
  await again();

  await open(pane, 'certificates/renew certificates', /\? Certificates[\s\S]*⏎ select/);
  pane.press('Enter');
  await pane.shows(/Run it\?/);
  answer(pane, 'n');
  await pane.shows(/\? Certificates[\s\S]*⏎ select/);
  await select(pane, 'all');
  await pane.shows(/renew --all[\s\S]*Run it\? /);
  pane.press('Enter');
  await take('renew certificates', ended);
  await again();

  await open(pane, 'certificates/rotate the CA', /Replace the CA\?/);
  answer(pane, 'y');
  await take('rotate the CA', ended);
  await again();
  await open(pane, 'continue the CA rotation', /\? The new CA signs[\s\S]*⏎ select/);
  await select(pane, 'stop trusting the old CA');
  await pane.shows(/Run it\?/);
  pane.press('Enter');
  await pane.shows(/Stop trusting the old CA\?/);
  answer(pane, 'y');
  await take('the old CA is dropped', ended);
  await again();

  const backup = join(dirname(dir), 'backup.db');
  await open(pane, 'backup/save a snapshot', /\? File/);
  answer(pane, dir);
  await pane.shows(/already exists/);
  answer(pane, backup);
  await pane.shows(/Run it\?/);
  pane.press('Enter');
  await take('save a snapshot', ended);
  t.true(existsSync(backup));
  await again();

  await open(pane, 'backup/find problems', ended);
  await take('find problems', ended);
  await again();

  await open(pane, 'backup/restore a snapshot', /\? Which backup/);
  await choose(pane, 'Which backup', 'another file');
  await pane.shows(/\? Snapshot file/);
  answer(pane, `${dir}/nothing.db`);
  await pane.shows(/does not exist/);
  answer(pane, backup);
  await choose(pane, 'What do you want to restore', 'the whole store');
  await pane.shows(/Run it\?/);
  pane.press('Enter');
  await pane.shows(/a restore discards all that was written.*Return \S+ to /s);
  answer(pane, 'y');
  await pane.shows(/is healthy, and accepts writes/, 60_000);
  await pane.shows(ended);
  t.is((await quorate(['down', '--dir', dir])).code, 0);
  renameSync(`${dir}/data`, `${dir}/data.before`);
  await again();
  await open(pane, 'backup/restore a snapshot', /\? Which backup/);
  await choose(pane, 'Which backup', 'backup.db');
  await choose(pane, 'What do you want to restore', 'the whole store');
  await pane.shows(/Run it\?/);
  pane.press('Enter');
  await take('restore', ended);
  t.deepEqual(readdirSync(`${dir}/data`).sort(), ['m1', 'm2', 'm3']);
  await again();

  await open(pane, 'start the members', ended);
  await take('start it again', ended);
  end();
});
