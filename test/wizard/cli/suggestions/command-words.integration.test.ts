import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { commands } from '../../../../wizard/cli/catalogue/catalogue.js';
import { isKnown, splitLine } from '../../../../wizard/cli/suggestions/line.js';
import { nouns } from '../../../../wizard/cli/suggestions/synonyms.js';
import { translate } from '../../../../wizard/cli/suggestions/translate.js';
import { temporaryFolder } from '../../../support/folders.js';
import { main, runHere } from '../../../support/quorate.js';
import { requires } from '../../../support/required-tools.js';
import { openPane } from '../../../support/tmux.js';

const translated = (typed: string) => translate(splitLine(typed.split(' ')));

const catalogueWords = commands.flatMap(({ name }) => name.split(' '));
const otherForms = 'key prefix prefixes log invites kits statuses histories crls cas clusters setting alarm'.split(' ');
const words = [...new Set([...catalogueWords, ...nouns.keys(), ...otherForms])];

test('no word of a command is taken for a key, however the verb is spelt', (t) => {
  const spellings = [
    'get',
    'del',
    'watch',
    'del --as root',
    'kv delete',
    'kv rm',
    'kv show',
    'keys del',
    'delete keys',
  ];
  for (const spelling of spellings)
    for (const word of words)
      for (const line of [`${spelling} ${word}`, `${spelling} ${word} zebra`])
        t.false(isKnown(translated(line).words), line);
});

test('the kv commands take every word for a key', (t) => {
  for (const verb of ['get', 'del', 'watch', 'put'])
    for (const word of words) t.deepEqual(translated(`kv ${verb} ${word} z`).words, ['kv', verb, word, 'z']);
});

test("two keys are a range only in etcdctl's spelling", (t) => {
  t.deepEqual(translated('del a b').words, ['kv', 'del', 'a', 'b']);
  t.deepEqual(translated('delete keys a').words, ['kv', 'del', 'a']);
  for (const line of ['delete keys a b', 'kv rm a b', 'keys del --as root a b'])
    t.false(isKnown(translated(line).words), line);
});

const hints = {
  'del key mykey --as root': ['kv del mykey --as root', 'kv del key --as root'],
  'del --as root key mykey': ['kv del mykey --as root', 'kv del key --as root'],
  'delete keys a b': ['kv del a', 'kv del b', 'kv del keys'],
  'get prefix /app/': ['kv get --prefix /app/', 'kv get prefix'],
};
for (const [typed, expected] of Object.entries(hints))
  test(`quorate ${typed} is refused, and no hint names a range`, async (t) => {
    const { code, stderr } = await runHere([...typed.split(' '), '--dir', temporaryFolder(t)]);
    t.is(code, 2);
    t.regex(stderr, /is ambiguous/);
    t.deepEqual(stderr.match(/(?<=: quorate ).*(?= --dir)/g), expected);
  });

test('a subcommand after a synonym is not taken for a name', async (t) => {
  const dir = temporaryFolder(t);
  const lines = ['create user user ann', 'user new help', 'role create list', 'backup take status', 'user invite ls'];
  for (const line of lines) {
    const { code, stderr } = await runHere([...line.split(' '), '--dir', dir]);
    t.is(code, 2, line);
    t.regex(stderr, /^error: .* has no subcommand "\w+"/, line);
  }
});

test("after a command's own name, a script gets a warning, and common names get none", async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await runHere(['init', '127.0.0.1', '--files-only', '--yes', '--dir', dir]);
  const listed = await runHere(['user', 'add', 'list', '--read', '/a/', '--dir', dir]);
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
    ['Enter', 2],
    ['y', 0],
  ] as const) {
    const pane = openPane(t, `env -C ${folder} ${process.execPath} ${main} monitoring status`);
    await pane.shows(/monitoring has no subcommand "status"\. Use it as an argument\?/);
    pane.press(...new Set([key, 'Enter']));
    await pane.shows(new RegExp(`ended with ${code}`));
    t.is(existsSync(join(folder, 'status')), code === 0);
  }
});
