import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../../support/folders.ts';
import { main, runHere } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { openPane } from '../../../../support/tmux.ts';

test('a subcommand after an alias is not taken for a name', async (t) => {
  const dir = temporaryFolder(t);
  const lines = ['user create user ann', 'users add help', 'role create list', 'member create ls'];
  for (const line of lines) {
    const { code, stderr } = await runHere([...line.split(' '), '--dir', dir]);
    t.is(code, 64, line);
    t.regex(stderr, /^error: .* has no subcommand "\w+"/, line);
  }
});

test("after a command's own name, a script needs --yes, except for common names", async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await runHere(['init', '127.0.0.1', '--files-only', '--yes', '--dir', dir]);
  const add = ['user', 'add', 'list', '--read', '/a/', '--dir', dir];
  const refused = await runHere(add);
  t.is(refused.code, 64);
  t.regex(refused.stderr, /^error: user add has no subcommand "list".*add --yes/s);
  t.false(existsSync(join(dir, 'users/list')));
  const listed = await runHere([...add, '--yes']);
  t.regex(listed.stderr, /warning: user add has no subcommand "list"/);
  t.true(existsSync(join(dir, 'users/list/list.crt')), listed.stderr);
  const common = await runHere(['user', 'create', 'backup', '--read', '/a/', '--dir', dir]);
  t.notRegex(common.stderr, /subcommand/);
  t.true(existsSync(join(dir, 'users/backup/backup.crt')), common.stderr);
});

requires('tmux').test('at a terminal, a subcommand is used as an argument only after a confirmation', async (t) => {
  const folder = temporaryFolder(t);
  await runHere(['init', '127.0.0.1', '--files-only', '--yes', '--dir', join(folder, 'quorate')]);
  for (const [key, code] of [
    ['Enter', 64],
    ['y', 0],
  ] as const) {
    const pane = openPane(t, `env -C ${folder} ${process.execPath} ${main} monitoring status`);
    await pane.shows(/monitoring has no subcommand "status"\. Use it as an argument\?/);
    pane.press(...new Set([key, 'Enter']));
    await pane.shows(new RegExp(`ended with ${code}`));
    t.is(existsSync(join(folder, 'status')), code === 0);
  }
});
