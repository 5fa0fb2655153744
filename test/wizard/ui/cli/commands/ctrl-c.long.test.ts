import { writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { readLogTail } from '../../../../../wizard/members/runtime/local/member-log.ts';
import { appliedCluster, isAlive } from '../../../../support/local-cluster.ts';
import { freePorts } from '../../../../support/ports.ts';
import { eventually } from '../../../../support/wait.ts';

test('commands exit with 130 on Ctrl-C, and finish when repeated', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const ports = await freePorts(2);
  const commands: readonly (readonly [words: readonly string[], code: number])[] = [
    [['doctor'], 0],
    [['user', 'add', 'ann', '--role', 'writer'], 0],
    [['member', 'add', 'm2', `127.0.0.1:${ports.join(',')}`], 0],
    [['cert', 'rotate-ca'], 0],
    [['cert', 'rotate-ca', '--finish'], 0],
    [['member', 'remove', 'm2', '--yes'], 0],
    [['snapshot', 'save', cluster.at('backup.db'), '--force'], 0],
  ];
  let cancelled = 0;
  let transcript = '';
  const explain = async (): Promise<string> =>
    `${transcript}\nlog of m2:\n${await readLogTail(cluster.dir, 'm2', 30).catch(String)}`;
  for (const [words, code] of commands) {
    const what = words.join(' ');
    for (const ms of [600, 1100]) {
      const running = cluster.start(words);
      await Promise.race([delay(ms), running.ended]);
      running.kill('SIGINT');
      const { code: ended, stderr } = await running.ended;
      transcript += `${what}, interrupted after ${ms} ms: exit code ${ended}\n${stderr}`;
      t.notRegex(stderr, /bug in quorate|Node\.js v/, what);
      // Null: it had not come so far as to listen to signals.
      if (ended === null || ended === code) continue;
      t.is(ended, 130, await explain());
      t.regex(stderr, /hint: run the same command again/, what);
      cancelled += 1;
    }
    const whole = await cluster.run(words);
    transcript += `${what}: exit code ${whole.code}\n${whole.stderr}`;
    t.is(whole.code, code, await explain());
  }
  t.true(cancelled > 2, `${cancelled} cancelled`);
  const found = await cluster.run(['doctor']);
  t.regex(found.stderr, /^(no problems found.*|0 errors, .*)$/m, found.stdout);
});

test('member add does not start a second process for a member that is still starting', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const words = ['member', 'add', 'm2', `127.0.0.1:${(await freePorts(2)).join(',')}`];
  // This holds the member before its first line of code.
  const preload = cluster.at('../hold.cjs');
  await writeFile(
    preload,
    "if (process.argv.includes('serve')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);",
  );
  const interrupted = cluster.start(words, { NODE_OPTIONS: `--require=${preload}` });
  const first = await eventually('m2 is started', () => cluster.pid('m2'));
  t.teardown(() => isAlive(first) && process.kill(first, 'SIGKILL'));
  interrupted.kill('SIGINT');
  t.is((await interrupted.ended).code, 130);

  const { code, stderr } = await cluster.run(words);
  t.is(code, 0, stderr);
  t.false(isAlive(first));
  t.true(isAlive(cluster.pid('m2') ?? first));
});
