import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { mayBeAlive, processIdentity } from '../../../../wizard/dir/process-identity.ts';
import { stopAllMembers } from '../../../../wizard/members/runtime/local/member-process.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, isAlive, plannedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { main, quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually, until } from '../../../support/wait.ts';

const modeOf = (path: string): number => statSync(path).mode & 0o777;

interface MemberRow {
  readonly name: string;
  readonly state: string;
  readonly pid?: number;
}

async function statusOf(cluster: TestCluster): Promise<{ code: number | null; members: readonly MemberRow[] }> {
  const { code, stdout } = await cluster.run(['status', '--json']);
  return { code, members: JSON.parse(stdout).members };
}

test.serial(
  'up --detach says how to connect, status sees every member, a second up starts nothing, down stops all',
  async (t) => {
    const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
    const up = await cluster.run(['up', '--detach']);
    t.is(up.code, 0, up.stderr);
    t.regex(up.stderr, /demo is healthy: started m1, m2, m3\n\nNext\n.*: quorate upkeep --install --dir .*\n$/);
    const put = requires('etcdctl').present
      ? `. ${cluster.at('users/app/app.env')}\netcdctl put /app/hello world`
      : `quorate kv put /app/hello world --dir ${cluster.dir}`;
    t.is(up.stdout, `${put}\nquorate status --dir ${cluster.dir}\n`);
    const status = await statusOf(cluster);
    t.is(status.code, 0);
    t.deepEqual(
      status.members.map(({ name, pid }) => [name, pid]),
      cluster.members.map(({ name }) => [name, cluster.pid(name)]),
    );
    t.deepEqual(status.members.map(({ state }) => state).sort(), ['follower', 'follower', 'leader']);
    t.is(modeOf(cluster.at('run')), 0o700);
    for (const { name } of cluster.members)
      t.deepEqual([modeOf(cluster.at(`run/${name}.log`)), modeOf(cluster.at(`run/${name}.pid`))], [0o600, 0o600]);

    const pids = cluster.members.map(({ name }) => cluster.pid(name));
    for (const args of [['up', '--detach'], ['up']]) {
      const again = await cluster.run(args);
      t.is(again.code, 0);
      t.regex(again.stderr, /^demo is running already\n/);
      t.is(again.stdout, up.stdout);
    }
    t.deepEqual(
      cluster.members.map(({ name }) => cluster.pid(name)),
      pids,
    );

    const down = await cluster.run(['down', '--json']);
    t.deepEqual([down.code, JSON.parse(down.stdout)], [0, { stopped: ['m1', 'm2', 'm3'] }]);
    for (const pid of pids) t.false(isAlive(pid ?? 0));
    const after = await statusOf(cluster);
    t.deepEqual(
      [after.code, after.members.map(({ state }) => state)],
      [1, ['unreachable', 'unreachable', 'unreachable']],
    );
    const none = await cluster.run(['down']);
    t.deepEqual([none.code, none.stderr], [0, 'no member is running on this machine\n']);
  },
);

test.serial('up in the foreground starts what is missing and on Ctrl-C stops only that', async (t) => {
  endsBroken(t, 'Ctrl-C has stopped m2');
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '--detach'])).code, 0);
  const [pid1, pid2] = [cluster.pid('m1'), cluster.pid('m2')];
  await cluster.kill('m2');
  const child = spawn(process.execPath, [main, 'up', '--dir', cluster.dir]);
  const said = text(child.stderr);
  await once(child.stdout, 'data');
  t.not(cluster.pid('m2'), pid2);
  child.kill('SIGINT');
  const [code] = await once(child, 'close');
  t.is(code, 0);
  t.regex(
    await said,
    /^demo is healthy: started m2\nCtrl-C stops m2. With --detach, .*\nstopped m2; its data is kept\n$/m,
  );
  t.deepEqual(
    (await statusOf(cluster)).members.map(({ name, pid }) => [name, pid]),
    [
      ['m1', pid1],
      ['m2', undefined],
      ['m3', cluster.pid('m3')],
    ],
  );
});

test('members outlive the terminal that up --detach was typed in', async (t) => {
  const cluster = await appliedCluster(t);
  // A shell of its own session, and all of that session killed, as when a terminal is closed.
  const shell = spawn(
    'sh',
    ['-c', '"$0" "$@"; echo up; sleep 600', process.execPath, main, 'up', '-d', '--dir', cluster.dir],
    {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    },
  );
  let said = '';
  shell.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    said += chunk;
  });
  await eventually('up returned', () => (said.endsWith('up\n') ? true : undefined));
  process.kill(-(shell.pid ?? 0), 'SIGHUP');
  process.kill(-(shell.pid ?? 0), 'SIGKILL');
  await once(shell, 'close');
  t.is((await statusOf(cluster)).code, 0);
});

for (const signal of ['SIGTERM', 'SIGHUP'] as const) {
  test(`up in the foreground stops its member when it gets ${signal}`, async (t) => {
    const cluster = await appliedCluster(t);
    const child = spawn(process.execPath, [main, 'up', '--dir', cluster.dir]);
    await once(child.stdout, 'data');
    const pid = cluster.pid('m1') ?? 0;
    child.kill(signal);
    t.deepEqual(await once(child, 'close'), [0, null]);
    t.false(isAlive(pid));
    t.is(cluster.pid('m1'), undefined);
  });
}

test.serial('up --detach leaves no signal handler that would keep the menu from ending', async (t) => {
  const { dir } = await appliedCluster(t);
  const countHandlers = () => ['SIGTERM', 'SIGHUP'].map((signal) => process.listenerCount(signal));
  const before = countHandlers();
  t.like(await runHere(['up', '--detach', '--dir', dir]), { code: 0 });
  t.deepEqual(countHandlers(), before);
});

/** Starts `up` in the foreground, and waits until it only watches its members. */
async function attending({ dir }: TestCluster) {
  const child = spawn(process.execPath, [main, 'up', '--dir', dir]);
  const ended = Promise.all([once(child, 'close'), text(child.stderr)]).then(([[code], stderr]) => ({ code, stderr }));
  await Promise.race([once(child.stdout, 'data'), ended]);
  return { ended };
}

test.serial('up does not start a member again that stops just after it was ready', async (t) => {
  const cluster = await appliedCluster(t);
  const up = cluster.start(['up']);
  // The members are recorded once they are ready, and before their settings are compared.
  const isRecorded = () =>
    existsSync(cluster.at('state.json')) && readFileSync(cluster.at('state.json'), 'utf8').includes('127.0.0.1');
  process.kill(await eventually('m1 is ready', () => (isRecorded() ? cluster.pid('m1') : undefined)), 'SIGKILL');
  const { code, stderr } = await up.ended;
  t.is(code, 1, stderr);
  t.notRegex(stderr, /restarted|running already/);
});

test('up in the foreground reports a killed member, and exits when none is left', async (t) => {
  const cluster = await appliedCluster(t);
  const up = await attending(cluster);
  await cluster.kill('m1');
  const { code, stderr } = await up.ended;
  t.is(code, 1);
  t.regex(
    stderr,
    /error: member m1 was killed by SIGKILL: last lines of its log:\n( {2}\d\d:\d\d:\d\d \w+: .*\n)+hint: the whole log is .*run\/m1\.log\n/,
  );
});

test('up in the foreground exits with 0 after quorate down', async (t) => {
  const cluster = await appliedCluster(t);
  const up = await attending(cluster);
  t.is((await cluster.run(['down'])).code, 0);
  const { code, stderr } = await up.ended;
  t.is(code, 0);
  t.regex(stderr, /member m1 was stopped by another command\n/);
});

/** Members that seem to run, so that m1 alone is started and finds no quorum. */
function pretendToRun(
  t: Parameters<typeof appliedCluster>[0],
  cluster: TestCluster,
  names: readonly string[],
): () => void {
  const sleeper = spawn('sleep', ['600']);
  t.teardown(() => sleeper.kill('SIGKILL'));
  const { pid, host, started } = processIdentity(sleeper.pid ?? 0);
  for (const name of names) writeFileSync(cluster.at(`run/${name}.pid`), `${pid}\n${host}\n${started}\n`);
  return () => sleeper.kill('SIGKILL');
}

test('up that is cancelled before the cluster is healthy stops what it started and exits with 130', async (t) => {
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  pretendToRun(t, cluster, ['m2', 'm3']);
  const up = cluster.start(['up']);
  const pid = await eventually('m1 is started', () => cluster.pid('m1'));
  await eventually('m1 has begun', () => (existsSync(cluster.at('data/m1/log')) ? true : undefined));
  up.kill('SIGINT');
  const { code, stdout, stderr } = await up.ended;
  t.deepEqual([code, stdout], [130, '']);
  t.regex(stderr, /^stopped before the cluster was healthy, .* their data is kept\nhint: quorate up --dir /m);
  t.false(isAlive(pid));
  t.is(cluster.pid('m1'), undefined);
});

test('if a member exits during the first start, up reports why and stops the others', async (t) => {
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  writeFileSync(cluster.at('members/m2/etc/quorate/initial-access.json'), 'no JSON');
  const { code, stdout, stderr } = await cluster.run(['up', '--detach']);
  t.deepEqual([code, stdout], [1, '']);
  t.regex(
    stderr,
    /^error: member m2 ended with code 2: --initial-access-file .*initial-access\.json: it is not JSON\nhint: .*quorate apply.*; the whole log is .*run\/m2\.log\n$/m,
  );
  for (const { name } of cluster.members) t.is(cluster.pid(name), undefined);
});

test.serial('up restarts an existing cluster if a majority can run, and otherwise stops all members', async (t) => {
  endsBroken(t, 'two members have a damaged file, and all are stopped');
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  const spoil = (name: string): void =>
    writeFileSync(cluster.at(`members/${name}/etc/quorate/initial-access.json`), 'no JSON');
  t.is((await cluster.run(['up', '--detach'])).code, 0);
  t.is((await cluster.run(['down'])).code, 0);
  spoil('m2');
  const most = await cluster.run(['up', '--detach']);
  t.is(most.code, 2, most.stderr);
  t.regex(
    most.stderr,
    /^demo is running with 2 of 3 members: started m1, m3\nwarning: member m2 is unavailable: --initial-access-file .* it is not JSON\nhint: .*quorate apply/m,
  );
  t.is((await cluster.run(['down'])).code, 0);
  spoil('m3');
  const few = await cluster.run(['up', '--detach']);
  t.deepEqual([few.code, few.stdout], [1, '']);
  t.regex(
    few.stderr,
    /^error: 1 of 3 members can run, but 2 are needed:\n {2}m[23]: .*not JSON\n {2}m[23]: .*not JSON\nhint: /m,
  );
  for (const { name } of cluster.members) t.is(cluster.pid(name), undefined);
});

test('up names the other cluster that uses its ports, and the command that stops it', async (t) => {
  const [first, second] = [await appliedCluster(t), await appliedCluster(t)];
  t.is((await first.run(['up', '-d'])).code, 0);
  second.writePlan(() => readFileSync(first.at('quorate.yaml'), 'utf8'));
  t.is((await second.run(['apply'])).code, 0);
  const { code, stderr } = await second.run(['up', '-d']);
  t.is(code, 1);
  t.true(stderr.endsWith(`or stop the cluster that uses it: quorate down --dir ${first.dir}\n`), stderr);
});

test.serial('two runs of up at the same time start every member once', async (t) => {
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  const runs = await Promise.all([cluster.run(['up', '-d']), cluster.run(['up', '-d'])]);
  const said = runs.map(({ stderr }) => stderr).sort();
  t.is(runs.filter(({ code }) => code === 0).length, runs.some(({ code }) => code === 1) ? 1 : 2, said.join(''));
  // The other one is at work, or is done already.
  t.regex(
    said.find((text) => !text.includes('started m1')) ?? '',
    /^error: .* is in use by process \d+ on .*\nhint: wait until it has finished|^demo is running already/,
  );
  t.regex((await cluster.run(['down'])).stderr, /^stopped m1, m2, m3; their data is kept\n.*: quorate up --detach /s);
});

test("members do not inherit the caller's ETCD_* variables", async (t) => {
  const cluster = await appliedCluster(t);
  const { code, stderr } = await cluster.run(['up', '-d'], {
    ETCD_NAME: 'stranger',
    ETCD_DATA_DIR: '/nonexistent/data',
    ETCD_NO_SUCH_FLAG: '1',
    ETCD_LOG_LEVEL: 'error',
  });
  t.is(code, 0, stderr);
});

test('up and down ignore stale and invalid pid files', async (t) => {
  const cluster = await appliedCluster(t);
  const stale = {
    empty: '',
    garbage: 'no number\n',
    'of a process that is no more': `4194000\n${hostname()}\n\n`,
    'with the number of another, later process': `${process.pid}\n${hostname()}\nanother boot:1\n`,
  };
  for (const [title, content] of Object.entries(stale)) {
    writeFileSync(cluster.at('run/m1.pid'), content);
    t.deepEqual(await stopAllMembers(cluster.dir), [], title);
    t.is(cluster.pid('m1'), undefined, title);
  }
  writeFileSync(cluster.at('run/m1.pid'), stale['with the number of another, later process']);
  const { code, stderr } = await cluster.run(['up', '-d']);
  t.is(code, 0, stderr);
  t.regex(stderr, /^demo is healthy: started m1$/m);
});

test('a member that was started on another machine is neither started nor stopped here', async (t) => {
  const cluster = await appliedCluster(t);
  // A process of this machine with the same number must not be touched.
  const sleeper = spawn('sleep', ['600']);
  t.teardown(() => sleeper.kill('SIGKILL'));
  writeFileSync(cluster.at('run/m1.pid'), `${sleeper.pid}\nelsewhere.example\n\n`);
  for (const command of ['up', 'down', 'plan']) {
    const { code, stderr } = await cluster.run([command]);
    t.is(code, 1);
    t.regex(
      stderr,
      /^error: member m1 was started on elsewhere\.example, as process \d+\nhint: stop it there; .*rm .*run\/m1\.pid\n$/,
    );
  }
  t.is(sleeper.exitCode, null);
  writeFileSync(cluster.at('run/m1.pid'), '');
});

test('down also stops a member that the plan does not name any more, and works when the plan is refused', async (t) => {
  endsBroken(t, "the plan's version is unknown");
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  cluster.writePlan((plan) => plan.replace('name: m1', 'name: other').replace('version: 1', 'version: 2'));
  const { code, stderr } = await cluster.run(['down']);
  t.deepEqual([code, stderr.split('\n')[0]], [0, 'stopped m1; its data is kept']);
});

test('down in a folder without a plan fails with a hint', async (t) => {
  const { code, stderr } = await quorate(['down', '--dir', '/nonexistent']);
  t.is(code, 1);
  t.regex(
    stderr,
    /^error: there is no plan at \/nonexistent\/quorate\.yaml\nhint: quorate init --dir \/nonexistent creates one/,
  );
  const { dir } = await plannedCluster(t);
  const inside = await quorate(['down', '--dir', join(dir, 'quorate')]);
  t.true(inside.stderr.endsWith(`hint: use --dir ${dir}, which has a plan\n`), inside.stderr);
});

test('a zombie does not count as alive', async (t) => {
  // What takes the shell's place never asks for the shell's child.
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600'], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.teardown(() => parent.kill('SIGKILL'));
  const [line] = await once(parent.stdout.setEncoding('utf8'), 'data');
  const identity = processIdentity(Number(line));
  t.true(mayBeAlive(identity));
  await until('the shell is replaced', () => readFileSync(`/proc/${parent.pid}/comm`, 'utf8') === 'sleep\n');
  process.kill(identity.pid, 'SIGKILL');
  await eventually('it is a zombie', () => (mayBeAlive(identity) ? undefined : true));
  t.notThrows(() => process.kill(identity.pid, 0), 'the system still has its number');
});

requires('python3').test('a process is alive until its last thread has exited', async (t) => {
  const script = `import ctypes, sys, threading
threading.Thread(target=sys.stdin.read).start()
ctypes.CDLL(None).pthread_exit(None)`;
  const child = spawn('python3', ['-c', script]);
  t.teardown(() => child.kill('SIGKILL'));
  const isZombie = () => /\) Z /.test(readFileSync(`/proc/${child.pid}/stat`, 'utf8')) || undefined;
  await eventually('the main thread has exited', isZombie);
  t.true(mayBeAlive(processIdentity(child.pid ?? 0)));
});
