import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { parsePlanText } from '../../../../../wizard/plan/parse.ts';
import { defaultPlan } from '../../../../../wizard/plan/plan.ts';
import { commands } from '../../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { version } from '../../../../../wizard/version.ts';
import { filesBelow, temporaryFolder } from '../../../../support/folders.ts';
import { plannedCluster } from '../../../../support/local-cluster.ts';
import { mountNamespace, withMountNamespace } from '../../../../support/mounts.ts';
import { execute } from '../../../../support/programs.ts';
import { main, quorate, runHere, start } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { shell } from '../../../../support/shell.ts';

const systemdPlan = `version: 1
cluster: { name: demo, engine: etcd, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }]
access: { users: [{ name: ops, roles: [root] }] }
`;

test('init from a plan file, plan, apply and init again agree on one DIR', async (t) => {
  const dir = join(temporaryFolder(t), 'a b');
  const init = await quorate(['init', '--answers', '-', '--dir', dir], systemdPlan);
  t.is(init.code, 0, init.stderr);
  t.is(init.stdout, `quorate deploy --dir '${dir}'\n`);
  t.true(existsSync(join(dir, 'members/m1/etc/systemd/system/etcd.service')));
  const plan = await runHere(['plan', '--dir', dir]);
  t.deepEqual([plan.code, plan.stdout], [0, '']);
  const apply = await runHere(['apply', '--dir', dir]);
  t.is(apply.code, 0);
  t.regex(apply.stderr, /^no file in .* needs a change\n\nNext\n +- to start it: quorate apply --live --dir .*\n$/);
  const again = await quorate(['--dir', dir, '--yes']);
  t.deepEqual([again.code, again.stdout], [0, init.stdout]);
  t.regex(again.stderr, /using the existing plan .*quorate\.yaml\n/);
});

test('init without a terminal, --yes or --answers changes nothing, and prints the command to run', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const none = await quorate(['--dir', dir]);
  t.deepEqual([none.code, none.stdout], [64, '']);
  t.regex(none.stderr, /^error: there is no terminal .* nothing was changed\nhint: quorate init --yes --dir .*\n$/);
  t.false(existsSync(dir));
  const planned = temporaryFolder(t);
  writeFileSync(join(planned, 'quorate.yaml'), systemdPlan);
  t.is((await quorate(['--dir', planned])).code, 64);
  t.deepEqual(filesBelow(planned), ['quorate.yaml']);
});

test('a dry run prints the plan and what it would make, and writes nothing', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const { code, stdout, stderr } = await quorate(['init', '--dry-run', '--dir', dir]);
  t.is(code, 0);
  t.regex(stderr, /create +users\/app\/app\.crt +certificate of app\n/);
  t.is(parsePlanText(stdout, 'stdout').plan.members.length, defaultPlan.members.length);
  t.false(existsSync(dir));
});

test('plan lists pending steps as text or JSON, and exits with 2', async (t) => {
  const dir = temporaryFolder(t);
  writeFileSync(join(dir, 'quorate.yaml'), systemdPlan);
  const { code, stdout, stderr } = await quorate(['plan', '--offline'], '', { QUORATE_DIR: dir });
  t.is(code, 2);
  t.regex(stdout, /^create +pki +key and certificate of demo CA\n/);
  t.regex(stderr, /^\d+ changes, 0 up to date; quorate apply --dir \S+ makes the changes\n$/);
  const json = await runHere(['plan', '--offline', '--json', '--dir', dir]);
  t.is(json.code, 2);
  const { steps } = JSON.parse(json.stdout);
  t.is(steps.length, stdout.trimEnd().split('\n').length);
  t.deepEqual(steps[0], { action: 'create', path: 'pki', what: 'key and certificate of demo CA', because: '' });
  t.deepEqual(filesBelow(dir), ['quorate.yaml']);
});

test('a plan with mistakes is refused with all of them, and nothing is written', async (t) => {
  const dir = temporaryFolder(t);
  writeFileSync(join(dir, 'quorate.yaml'), systemdPlan.replace('10.0.0.1', '0.0.0.0').replace('[root]', '[rot]'));
  for (const command of ['plan', 'apply', 'init']) {
    const { code, stdout, stderr } = await runHere([command, '--dir', dir]);
    t.is(code, 1);
    t.is(stdout, '');
    t.regex(stderr, /^error: .*quorate\.yaml:3:23: members\[0\]\.host: 0\.0\.0\.0 is not an address .*\nhint: /);
    t.regex(
      stderr,
      /error: .*quorate\.yaml:4:40: access\.users\[0\]\.roles\[0\]: unknown role "rot"\nhint: did you mean root\?\nerror: 2 mistakes in /,
    );
    t.deepEqual(filesBelow(dir), ['quorate.yaml']);
  }
});

test('answers that differ from the plan of a DIR are not written over it', async (t) => {
  const dir = temporaryFolder(t);
  writeFileSync(join(dir, 'quorate.yaml'), systemdPlan);
  const { code, stderr } = await quorate(
    ['init', '--answers', '-', '--dir', dir],
    systemdPlan.replace('10.0.0.1', '10.0.0.2'),
  );
  t.is(code, 1);
  t.regex(
    stderr,
    /already exists and differs from the answers on stdin; nothing was changed\nhint: choose another --dir/,
  );
  t.is(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), systemdPlan);
});

test('a port that is in use stops init before anything is written', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await new Promise((resolve) => server.once('listening', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const dir = join(temporaryFolder(t), 'quorate');
  const plan = `version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: 127.0.0.1, clientPort: ${port}, peerPort: 1 }]\n`;
  const { code, stderr } = await quorate(['init', '--answers', '-', '--dir', dir], plan);
  t.is(code, 1);
  t.regex(
    stderr,
    new RegExp(`error: member m1: 127\\.0\\.0\\.1 port ${port} is in use by node .pid ${process.pid}.\nhint: `),
  );
  t.false(existsSync(dir));
});

/** Command lines, their exit code, and what is said. */
const findings: readonly (readonly [args: readonly string[], code: number, said: RegExp])[] = [
  [
    ['plan', '--dir', '/nonexistent'],
    1,
    /^error: there is no plan at \/nonexistent\/quorate\.yaml\nhint: quorate init --dir \/nonexistent creates one/,
  ],
  [['init', '--yes', '--dir', '/dev/null/x'], 1, /^error: .*\/dev\/null\/x.*\nhint: /],
  [['init', '--answers', '/nonexistent', '--dir', '/nonexistent'], 1, /^error: the answers can't be read: .*\nhint: /],
  [['applly'], 64, /^error: there is no command "applly"\nhint: did you mean: quorate apply\n$/],
  [['xyzzy'], 64, /^error: there is no command "xyzzy"\nhint: the commands are init, .*\n$/],
  [['user', 'lst'], 64, /\nhint: did you mean: quorate user list\n$/],
  [['cert', 'xyzzy'], 64, /\nhint: the commands of cert are issue, list, .*\n$/],
  [['plan', '--jsn'], 64, /^error: unknown option '--jsn'\nhint: did you mean: quorate plan --json\n$/],
  [
    ['upkeep', 'extra'],
    64,
    /^error: too many arguments.*\nusage: quorate upkeep \[options\]\nhint: quorate upkeep --help/,
  ],
  [['--dir'], 64, /^error: option '--dir <dir>' argument missing\nusage: .*\nhint: /],
];

for (const [args, code, said] of findings) {
  test(`quorate ${args.join(' ')} exits with ${code} and explains the error`, async (t) => {
    const ended = await runHere(args);
    t.is(ended.code, code);
    t.is(ended.stdout, '');
    t.regex(ended.stderr, said);
  });
}

test('help and version go to stdout, and every command has examples', async (t) => {
  t.deepEqual(await quorate(['--version']), { code: 0, stdout: `${version()}\n`, stderr: '' });
  t.is((await quorate(['serve', '--version'])).stdout, `etcd Version: 3.6.0\nQuorate Version: ${version()}\n`);
  const help = await quorate(['help', '--all']);
  t.is(help.code, 0);
  for (const { name, kind } of commands) {
    t.true(help.stdout.includes(`\n  ${name.split(' ')[0]} `), name);
    if (kind === 'passed') continue;
    const own = await runHere([...name.split(' '), '--help']);
    t.deepEqual([own.code, own.stderr], [0, '']);
    t.regex(own.stdout, /\nExamples:\n {2}\S/);
    // A word, or a text in quotes, may be longer than a line.
    const tooWide = own.stdout.split('\n').filter((line) => line.length > 80 && !/^ *(\S+|'.*'.*)$/.test(line));
    t.deepEqual(tooWide, [], name);
  }
});

test('--yes is taken by every command', async (t) => {
  const dir = temporaryFolder(t);
  for (const command of [['apply'], ['access', 'apply'], ['up'], ['cert', 'renew'], ['status']]) {
    const { code, stderr } = await runHere([...command, '--yes', '--dir', dir]);
    t.deepEqual([code, /^error: there is no plan /.test(stderr)], [1, true], stderr);
  }
});

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  test(`${signal} stops apply with exit code 130, and the next run finishes`, async (t) => {
    const dir = temporaryFolder(t);
    // RSA keys take long enough to be interrupted.
    const members = [1, 2, 3].map((index) => `{ name: m${index}, host: 10.0.0.${index} }`).join(', ');
    writeFileSync(
      join(dir, 'quorate.yaml'),
      `version: 1\ncluster: { name: demo, run: systemd }\nmembers: [${members}]\npki: { keyType: rsa-2048 }\n`,
    );
    const running = start(['apply', '--dir', dir]);
    const deadline = Date.now() + 30_000;
    while (!existsSync(join(dir, 'pki/ca.key')) && Date.now() < deadline) await delay(2);
    running.kill(signal);
    const { code, stderr } = await running.ended;
    t.is(code, 130);
    t.regex(
      stderr,
      /^(\[\d+\/\d+\] .*\n)*stopped after \d+ of \d+ steps\nhint: run the same command again to continue\n$/,
    );
    t.is((await runHere(['apply', '--dir', dir])).code, 0);
    t.is((await runHere(['plan', '--dir', dir])).code, 0);
  });

test('apply names a file that is in the place of a folder', async (t) => {
  const dir = temporaryFolder(t);
  writeFileSync(join(dir, 'quorate.yaml'), systemdPlan);
  writeFileSync(join(dir, 'users'), 'a file where a folder has to be');
  const { code, stderr } = await runHere(['apply', '--dir', dir]);
  t.is(code, 1);
  t.regex(stderr, /^error: .*\/users.*\nhint: /);
});

withMountNamespace().test('apply reports a full disk, and finishes once there is space', async (t) => {
  const script = `mount -t tmpfs -o size=4096k tmpfs "$0" && head -c 4032k /dev/zero > "$0/other" && printf %s "$3" > "$0/quorate.yaml" || exit 99
      "$1" "$2" apply --dir "$0"; echo "full: $?"
      rm "$0/other"
      "$1" "$2" apply --dir "$0"; echo "then: $?"
      "$1" "$2" plan --dir "$0"; echo "left: $?"`;
  const args = ['sh', '-c', script, temporaryFolder(t), process.execPath, main, systemdPlan];
  const { stdout, stderr } = await execute('unshare', [...mountNamespace, ...args]);
  t.is(stdout, 'full: 1\nthen: 0\nleft: 0\n');
  t.regex(stderr, /^error: .*no space left on the device\nhint: free some space/);
});

test('of 10,000 unknown roles, 50 are listed and the rest are counted', async (t) => {
  const dir = temporaryFolder(t);
  const users = Array.from({ length: 10_000 }, (_, at) => `{ name: u${at}, roles: [wirter${at}] }`).join(', ');
  writeFileSync(join(dir, 'quorate.yaml'), systemdPlan.replace('{ name: ops, roles: [root] }', users));
  const { stderr } = await runHere(['plan', '--dir', dir]);
  t.is(stderr.match(/unknown role/g)?.length, 50);
  t.regex(stderr, /\nand 9950 more\nerror: 10000 mistakes in /);
});

requires('script').test('a command finishes on a terminal that reports no size', async (t) => {
  const { dir } = await plannedCluster(t);
  const line = `stty size; ${process.execPath} ${main} apply --dir ${dir} </dev/null`;
  const { failed, stdout } = await shell(`timeout -s KILL 60 script -qec '${line}' /dev/null`, {
    TERM: 'xterm',
    NO_COLOR: '',
  });
  t.false(failed);
  t.regex(stdout.slice(0, 2_000), /^0 0\r\n.*made \d+ changes/s);
});
