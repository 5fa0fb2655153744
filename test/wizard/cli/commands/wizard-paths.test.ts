import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { judge } from '../../../judges.js';
import { temporaryFolder } from '../../apply/folder.js';
import { main, quorate } from './quorate.js';
import { film } from './screens.js';
import { answer, openPane, select } from './tmux.js';

const terminal = judge('tmux');

const command = (dir: string): string => `env NO_COLOR=1 '${process.execPath}' '${main}' --dir '${dir}'`;

terminal.test('servers with systemd and real etcd: a wrong answer, back, review, another answer, apply', async (t) => {
  t.timeout(120_000);
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, command(dir));
  const { take, end } = film(t, pane, 'systemd', dir);
  await take('the first question', /⏎ select/);
  pane.press('Down');
  await pane.shows(/❯ on servers/);
  pane.press('Enter');
  await pane.shows(/Cluster name/);
  answer(pane, 'a/b');
  await take('a wrong answer', /> "a\/b"/);
  answer(pane, 'prod');
  await pane.shows(/\? Engine[\s\S]*⏎ select/);
  pane.press('Escape');
  await take('back', /\? Cluster name \(prod\)/);
  pane.press('Enter');
  await pane.shows(/Cluster name prod\s+\? Engine[\s\S]*⏎ select\s*$/);
  pane.press('Down');
  await pane.shows(/❯ etcd/);
  pane.press('Enter');
  await pane.shows(/\? How many members/);
  answer(pane, '1');
  await pane.shows(/Member 1 of 1/);
  answer(pane, 'm1 10.0.0.1');
  await pane.shows(/First user besides root/);
  answer(pane, '-');
  await pane.shows(/Passphrase for the CA key/);
  pane.press('Enter');
  await take('review', /\? Create it in/);
  answer(pane, 'n');
  await take('which answer', /Which answer[\s\S]*⏎ select/);
  await select(pane, 'How many members');
  await pane.shows(/\? How many members .* \(1\)/);
  answer(pane, '3');
  await pane.shows(/Member 2 of 3/);
  answer(pane, 'm2 10.0.0.2');
  await pane.shows(/Member 3 of 3/);
  answer(pane, 'm3 10.0.0.3');
  await pane.shows(/\? Create it in/);
  t.false(existsSync(dir));
  answer(pane, 'y');
  await pane.shows(/\? Install on 3 hosts over SSH now \(as root\)\?/);
  answer(pane, 'n');
  await take('done', /ended with 0/);
  end();
  t.is((await quorate(['plan', '--dir', dir, '--offline'])).code, 0);
});

terminal.test('static pods, line by line: 3 is three members, and nothing on the screen is redrawn', async (t) => {
  t.timeout(120_000);
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, `${command(dir)} --plain`);
  const { take, end } = film(t, pane, 'static-pod-plain', dir);
  const steps: readonly (readonly [shown: RegExp, typed: string])[] = [
    [/Where will the cluster run\? \[[^\]]*\]: $/m, '5'],
    [/is not a number from 1 to 4[\s\S]*: $/m, '3'],
    [/Cluster name \[.*: $/m, '<'],
    [/Cluster name .*<[\s\S]*cluster run\? \[a number, Enter: 3\]: $/m, ''],
    [/cluster run[\s\S]*cluster run[\s\S]*cluster run.*\s+Cluster name \[.*: $/m, 'k8s'],
    [/Engine \[.*: $/m, ''],
    [/How many members .*\[.*: $/m, '3'],
    [/Member 1 of 3.*: $/m, 'm1 10.0.0.1'],
    [/Member 2 of 3.*: $/m, 'm2 10.0.0.2'],
    [/Member 3 of 3.*: $/m, 'm3 10.0.0.3'],
    [/First user besides root.*: $/m, '-'],
    [/Passphrase for the CA key/, ''],
    [/Create it in .*: $/m, 'maybe'],
    [/neither yes nor no\s+Create it in .*: $/m, 'y'],
  ];
  for (const [shown, typed] of steps) {
    await pane.shows(shown);
    t.false(existsSync(dir));
    pane.type(typed);
    pane.press('Enter');
  }
  await pane.shows(/Install on 3 hosts over SSH now \(as root\)\? .*: $/m);
  answer(pane, 'n');
  await take('all of it', /ended with 0/);
  end();
});

/** A cluster on another host, whose folder is made. */
async function madeCluster(t: ExecutionContext, users: readonly string[]): Promise<string> {
  const folder = temporaryFolder(t);
  const [dir, answers] = [join(folder, 'quorate'), join(folder, 'answers.yaml')];
  const declared = users.map((name) => `{ name: ${name}, roles: [w] }`).join(', ');
  const roles = '[{ name: w, permissions: [{ access: read, prefix: /w/ }] }]';
  writeFileSync(
    answers,
    `version: 1\ncluster: { name: demo, run: systemd }\nmembers: [{ name: m1, host: 127.0.0.1, clientPort: 9, peerPort: 10 }]\naccess: { roles: ${roles}, users: [${declared}] }\n`,
  );
  t.is((await quorate(['init', '--yes', '--answers', answers, '--dir', dir])).code, 0);
  return dir;
}

terminal.test('in a menu of names that begin with digits, a digit is part of a name and not a line', async (t) => {
  const dir = await madeCluster(t, ['2nd', '3rd', '1st']);
  const pane = openPane(t, command(dir));
  await pane.shows(/⏎ select/);
  await select(pane, 'remove a user');
  await pane.shows(/\? User[\s\S]*3rd[\s\S]*⏎ select\s*$/);
  pane.type('3');
  await pane.shows(/❯ 3rd\s[^1]*⏎ select/);
  pane.press('Enter');
  await pane.shows(/Remove 3rd/);
  pane.press('C-c');
  await pane.shows(/ended with 130/);

  const plain = openPane(t, `${command(dir)} --plain`);
  const menu = await plain.shows(/What do you want to do .*: $/m);
  plain.type(/(\d+): remove a user/.exec(menu)?.[1] ?? '');
  plain.press('Enter');
  await plain.shows(/^2nd, w\n3rd, w\n1st, w\nUser \[one of these, Enter: 2nd, < to go back\]: $/m);
  plain.type('3');
  plain.press('Enter');
  await plain.shows(/"3" is not one of 2nd, 3rd, 1st\s/);
  plain.type('1st');
  plain.press('Enter');
  await plain.shows(/Remove 1st/);
});

terminal.test('on an existing cluster each task leads to a command, and back', async (t) => {
  t.timeout(120_000);
  const dir = await madeCluster(t, ['ann']);
  const pane = openPane(t, `clear; ${command(dir)}`);
  const { take, end } = film(t, pane, 'day-two', dir);
  await take('tasks', /⏎ select/);
  const open = (label: string): Promise<void> => select(pane, label);
  const leave = async (): Promise<void> => {
    pane.press('Escape');
    await pane.shows(/^\? What do you want to do with cluster demo\?[\s\S]*⏎ select\s*$/m);
  };
  await open('approve');
  await pane.shows(/\? Request file/);
  answer(pane, 'nowhere.csr');
  await take('a request that is not there', /does not exist/);
  await leave();
  await open('remove a user');
  await take('which user', /\? User[\s\S]*⏎ select/);
  await leave();
  await open('add a member');
  await pane.shows(/\? Name and address/);
  answer(pane, 'm2 0.0.0.0');
  await take('a member with a wrong address', /> 0\.0\.0\.0 /);
  await leave();
  await open('renew');
  await take('what is renewed', /\? Certificates[\s\S]*⏎ select/);
  await leave();
  await open('save a snapshot');
  await take('where the backup goes', /\? File/);
  await leave();
  await open('add a user');
  await pane.shows(/\? User name/);
  for (const [wrong, said] of [
    ['../x', /> "\.\.\/x" /],
    ['ANN', /> "ANN" is already /],
    ['root', /root exists in every cluster/],
    ['x'.repeat(300), /a user name has at most 64 characters, this one has 300/],
    ['$(id)', /> "\$\(id\)" /],
  ] as const) {
    answer(pane, wrong);
    await pane.shows(said);
  }
  answer(pane, 'bob');
  await take('the role', /\? Role[\s\S]*⏎ select/);
  pane.press('Enter');
  await pane.shows(/\? Run it\?/);
  pane.press('Escape');
  await pane.shows(/\? Role[\s\S]*⏎ select\s*$/);
  pane.press('Enter');
  await pane.shows(/\? Run it\?[^?]*$/);
  answer(pane, 'n');
  await take('another answer', /\? User name \(bob\)/);
  pane.press('Enter');
  await pane.shows(/\? Role[\s\S]*⏎ select\s*$/);
  pane.press('Enter');
  await take('review', /\? Run it\? \(Y\/n\)\s*$/);
  t.false(existsSync(join(dir, 'users/bob')));
  pane.press('Enter');
  await take('the command', /ended with 0/);
  end();
  t.true(existsSync(join(dir, 'users/bob/bob.crt')));
});
