import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { acceptEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { main, quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { film } from '../../../support/screens.ts';
import { answer, choose, chooseToChange, openPane, reply, select } from '../../../support/tmux.ts';

const terminal = requires('tmux');

const command = (dir: string): string => `env NO_COLOR=1 '${process.execPath}' '${main}' --dir '${dir}'`;

/** Nothing listens on this port, so every login fails at once. */
const unreachable = 'me@127.0.0.1:9';
const withSsh = requires('tmux', 'ssh');

withSsh.test('servers can be pasted in lines, corrected after a failed login, and left for later', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, command(dir));
  const { take, end } = film(t, pane, 'systemd', dir);
  await take('the first question', /⏎ select/);
  await select(pane, 'on servers, installed over SSH');
  await choose(pane, 'Engine', 'included');
  await pane.shows(/\? Servers/);
  answer(pane, '10.0.1');
  await take('a wrong answer', /> .*IPv4/);
  pane.press('Escape');
  await choose(pane, 'Engine', 'etcd');
  await pane.shows(/\? Servers/);
  pane.type(`${unreachable}\rme@127.0.0.2:9\r`);
  await take('failed logins', /How do you want[\s\S]*⏎ select/);
  await select(pane, 'Change the servers');
  await pane.shows(/\? Servers.*127\.0\.0\.2:9/);
  answer(pane, unreachable);
  await choose(pane, 'How do you want', 'Install later');
  await choose(pane, 'What will use it', 'Traefik');
  await pane.shows(/\? Cluster name \(traefik\)/);
  pane.press('Enter');
  await choose(pane, 'Write it now', 'Change something');
  await take('what to change', /What do you want to change[\s\S]*⏎ select/);
  await select(pane, 'Cluster');
  await take('which answer', /Which of these[\s\S]*⏎ select/);
  await select(pane, 'Cluster name');
  await pane.shows(/^\? Cluster name/m);
  answer(pane, 'prod');
  t.false(existsSync(dir));
  await choose(pane, 'Write it now', 'Write the files');
  await take('done', /ended with 0/);
  end();
  t.is((await quorate(['plan', '--dir', dir, '--offline'])).code, 0);
});

requires('tmux', 'openssl').test('the wizard issues only a certificate, and asks again after an error', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, command(dir));
  await choose(pane, 'Where will', 'something else');
  await choose(pane, 'Which of these', 'nowhere');
  for (const names of ['db/1', 'db.example.org, 10.0.0.6']) {
    await choose(pane, 'Certificate for', 'a server');
    await pane.shows(/\? Host names/);
    answer(pane, names);
    await pane.shows(/\? Run it/);
    pane.press('Enter');
  }
  await pane.shows(/error: [\s\S]*ended with 0/);
  const verify = ['verify', '-CAfile', 'pki/ca.crt', '-verify_ip', '10.0.0.6', 'issued/server/db.example.org.crt'];
  t.regex(execFileSync('openssl', verify, { cwd: dir, encoding: 'utf8' }), /OK/);
});

requires('tmux', 'openssl').test("the wizard writes only files, under the company's CA", async (t) => {
  const folder = temporaryFolder(t);
  const dir = join(folder, 'quorate');
  const openssl = (line: string): string =>
    execFileSync('openssl', line.split(' '), { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650';
  for (const name of ['acme', 'other'])
    openssl(`${request} -subj /CN=${name} -addext keyUsage=keyCertSign,cRLSign -keyout ${name}.key -out ${name}.crt`);
  const pane = openPane(t, `cd '${folder}'; ${command(dir)}`);
  const type = async (question: string, text: string): Promise<void> => {
    await pane.shows(new RegExp(`^\\? ${question}`, 'm'));
    answer(pane, text);
  };
  const nameFiles = async (key: string): Promise<void> => {
    await type('CA certificate', 'acme.crt');
    await type('CA key', key);
    await type('Root certificate', '');
  };
  await choose(pane, 'Where will', 'something else');
  await choose(pane, 'Which of these', 'on servers, from other files');
  await choose(pane, 'Which files', 'static pod');
  await choose(pane, 'Engine', 'etcd');
  await type('Addresses', '127.0.0.9');
  await type('Write an installer', '');
  await choose(pane, 'What will use it', 'Kubernetes');
  await type('Cluster name', '');
  await chooseToChange(pane, 'Certificates', 'Certificate authority');
  await choose(pane, 'Certificate authority', 'your company');
  await nameFiles('other.key');
  await choose(pane, 'How do you want', 'Change the files');
  await nameFiles('acme.key');
  await pane.shows(/CA acme, imported/);
  t.false(existsSync(dir));
  await choose(pane, 'Write it now', 'Write the files');
  await pane.shows(/README\.md[\s\S]*ended with 0/);
  t.regex(openssl('verify -CAfile acme.crt quorate/members/m1/etc/quorate/server.crt'), /OK/);
  t.true(existsSync(join(dir, 'members/m1/etc/kubernetes/manifests/m1.yaml')));
});

requires('ssh', 'etcd').test('init with bad hosts or answers writes nothing', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  for (const [line, code, message] of [
    [`init ${unreachable} --yes`, 1, /Connection refused.*add --files-only/s],
    [`init ${unreachable}`, 64, /no terminal/],
    ['init 10.0.1 --yes', 64, /not a valid IPv4/],
    ['init --for postgres --yes', 64, /not one of app, kubernetes, patroni/],
    ['init --files-only', 64, /needs the hosts' addresses\nhint: quorate init HOST… --files-only/],
    ['init 127.0.0.1:2379 --files-only', 64, /without ports/],
    ['init 127.0.0.1 --files-only --etcd ./etcd', 64, /installs no programs/],
    ['init 127.0.0.1 --files-only --members 3', 64, /differs from the number of hosts/],
    ['init --etcd --engine included --yes', 64, /--etcd needs --engine etcd/],
    ['init --node 24.0.0 --yes', 64, /use the node that it has/],
    ['init --members 2 --yes', 64, /not 1, 3, 5 or 7/],
    ['--yes statsu', 64, /there is no command "statsu"/],
  ] as const) {
    const result = await runHere(['--dir', dir, ...line.split(' ')]);
    t.is(result.code, code, line);
    t.regex(result.stderr, message);
  }
  t.false(existsSync(dir));
});

terminal.test('a StatefulSet, line by line: 3 is three members, and nothing on the screen is redrawn', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, `${command(dir)} --plain`, { rows: 120 });
  const { take, end } = film(t, pane, 'statefulset-plain', dir);
  const steps: readonly (readonly [shown: RegExp, typed: string])[] = [
    [/Where will the cluster run\? \[[^\]]*\]: $/m, '9'],
    [/is not a number from 1 to 4[\s\S]*: $/m, '4'],
    [/Which of these\? \[.*: $/m, '<'],
    [/Which of these[\s\S]*cluster run\? \[.*: $/m, '4'],
    [/Which of these[\s\S]*Which of these\? \[.*: $/m, '3'],
    [/Engine \[.*: $/m, '<'],
    [/cluster run\? \[a number, Enter: 4\]: $/m, ''],
    [/Which of these\? \[a number, Enter: 3.*: $/m, ''],
    [/Engine [\s\S]*Engine \[.*: $/m, '2'],
    [/How many members .*\[.*: $/m, '3'],
    [/Namespace.*: $/m, ''],
    [/What will use it.*: $/m, ''],
    [/Write it now.*: $/m, ''],
  ];
  for (const [shown, typed] of steps) {
    await pane.shows(shown);
    t.false(existsSync(dir));
    pane.type(typed);
    pane.press('Enter');
  }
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
  await choose(pane, 'What do you want', 'users');
  await choose(pane, 'Which task', 'remove a user');
  await pane.shows(/\? User[\s\S]*3rd[\s\S]*⏎ select\s*$/);
  pane.type('3');
  await pane.shows(/❯ 3rd\s[^1]*⏎ select/);
  pane.press('Enter');
  await pane.shows(/Remove 3rd/);
  pane.press('C-c');
  await pane.shows(/ended with 130/);

  const plain = openPane(t, `${command(dir)} --plain`);
  answer(plain, /(\d+): users/.exec(await plain.shows(/What do you want to do.*: $/m))?.[1] ?? '');
  const menu = await plain.shows(/Which task.*: $/m);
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

terminal.test("for files that are not installed yet, the menu's first entry writes the installers", async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const init = ['init', '127.0.0.9', '--port', '9', '--files-only', '--engine', 'etcd', '--yes', '--dir', dir];
  t.like(await runHere(init), { code: 0 });
  const pane = openPane(t, command(dir));
  await pane.shows(/demo is not installed yet\n.*What do you want to do[^\n]*\n❯ write the installers/s);
  pane.press('Enter');
  await choose(pane, 'Where do the servers get etcd', 'they have it');
  await pane.shows(/quorate deploy --script \S+members --node .*wrote the installers/s);
});

terminal.test('after a failed download, the hint names no option', async (t) => {
  const mirror = createServer((_, response) => response.writeHead(404).end());
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => mirror.close().closeAllConnections());
  const folder = temporaryFolder(t);
  const { port } = mirror.address() as AddressInfo;
  const variables = `XDG_CACHE_HOME='${folder}' QUORATE_ETCD_MIRROR=http://127.0.0.1:${port}`;
  const pane = openPane(t, `env ${variables} ${command(join(folder, 'quorate'))}`);
  await choose(pane, 'Where will', 'on servers, from systemd files');
  await choose(pane, 'Engine', 'etcd');
  await pane.shows(/^\? Addresses/m);
  answer(pane, '10.0.0.1');
  await choose(pane, 'Where do the servers get etcd', 'a download');
  const screen = await pane.shows(/can't download.*How do you want.*⏎ select/s);
  t.regex(screen, /choose\s+to\s+use\s+that\s+file/);
  t.notRegex(screen, /--etcd/);
});

terminal.test('after an interrupted init, the menu says that the set-up is unfinished', async (t) => {
  const dir = await madeCluster(t, ['ann']);
  rmSync(join(dir, 'users'), { recursive: true });
  const pane = openPane(t, command(dir));
  const screen = await pane.shows(/⏎ select/);
  t.regex(screen, /the set-up of demo is unfinished.*\n\? What do you want to do/);
  t.regex(screen, /apply the plan/);
});

terminal.test('on an existing cluster each task leads to a command, and back', async (t) => {
  const dir = await madeCluster(t, ['ann']);
  const pane = openPane(t, `clear; ${command(dir)}`);
  const { take, end } = film(t, pane, 'day-two', dir);
  await take('tasks', /⏎ select/);
  const open = async (group: string, label: string): Promise<void> => {
    await choose(pane, 'What do you want', group);
    await choose(pane, 'Which task', label);
  };
  const leave = async (): Promise<void> => {
    pane.press('Escape');
    await pane.shows(/^\? Which task[\s\S]*⏎ select\s*$/m);
    pane.press('Escape');
  };
  await open('users', 'approve');
  await pane.shows(/\? Request file/);
  answer(pane, 'nowhere.csr');
  await take('a request that is not there', /does not exist/);
  await leave();
  await open('users', 'remove a user');
  await take('which user', /\? User[\s\S]*⏎ select/);
  await leave();
  await open('members', 'add a member');
  await pane.shows(/\? Server, as/);
  answer(pane, 'admin@0.0.0.0');
  await take('a member with a wrong address', /> 0\.0\.0\.0 /);
  await leave();
  await open('certificates', 'renew');
  await take('what is renewed', /\? Certificates[\s\S]*⏎ select/);
  await leave();
  await open('backup', 'save a snapshot');
  await take('where the backup goes', /\? File/);
  await leave();
  await open('users', 'add users');
  await pane.shows(/\? Names of the users/);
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
  answer(pane, 'bob eve');
  await take('their access', /\? What may they do[\s\S]*⏎ select/);
  const describeAccess = async (prefixes: string): Promise<void> => {
    await choose(pane, 'What may they do', 'read a prefix');
    await pane.shows(/\? Key prefixes/);
    answer(pane, prefixes);
    await choose(pane, 'Another permission', 'no');
    await pane.shows(/\? Name of their role/);
    answer(pane, 'shop');
    await pane.shows(/\? End date/);
    pane.press('Enter');
    await pane.shows(/\? Run it\?/);
  };
  await describeAccess('/typo/');
  answer(pane, 'n');
  await take('another answer', /\? Names of the users: bob eve/);
  pane.press('Enter');
  await describeAccess('/shop/ cart/');
  pane.press('Escape');
  await pane.shows(/\? End date/);
  pane.press('Enter');
  await take('review', /\? Run it\? \(Y\/n\)\s*$/);
  t.false(existsSync(join(dir, 'users/bob')));
  pane.press('Enter');
  await take('the command', /\? Return to the menu\? \(Y\/n\)\s*$/);
  pane.press('Enter');
  await open('users', 'change an end date');
  await choose(pane, 'User and role', 'ann: w');
  await pane.shows(/\? End date/);
  answer(pane, '2099-01-31');
  await pane.shows(/quorate user grant ann w --until=2099-01-31 .*\n\? Run it/);
  pane.press('Escape');
  await pane.shows(/\? End date/);
  pane.press('Escape');
  await pane.shows(/\? User and role[\s\S]*⏎ select\s*$/);
  await leave();
  await open('backup', 'schedule backups');
  await pane.shows(/quorate upkeep --install .*\n\? Run it/);
  await leave();
  await open('roles', 'list the roles');
  await reply(pane, 'Return to the menu', 'n');
  await pane.shows(/ended with 0/);
  end();
  t.true(existsSync(join(dir, 'users/eve/eve.crt')));
});

requires('etcd').test('--etcd without a value selects that engine', async (t) => {
  for (const line of [['--etcd --members 1', ...acceptEtcd()].join(' '), '10.0.0.1 --files-only --etcd']) {
    const { stdout } = await runHere(['init', ...line.split(' '), '--dry-run', '--dir', temporaryFolder(t)]);
    t.regex(stdout, /engine: etcd/, line);
  }
});

test('an option that takes one value warns if it is given several', async (t) => {
  const { stderr } = await runHere([
    'init',
    '--for',
    'patroni',
    '--for',
    'postgres',
    '--yes',
    '--dir',
    temporaryFolder(t),
  ]);
  t.regex(stderr, /--for takes one value; only the last one is used/);
});
