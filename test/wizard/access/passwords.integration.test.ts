import { existsSync, rmSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { appliedCluster, rootClient } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const follows = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine });
  const file = cluster.at('users/app/app.password');
  const give = (password: string) => writeFileSync(file, `${password}\n`);
  const run = async (...words: string[]) => {
    const { code, stdout, stderr } = await cluster.run(words);
    t.is(code, words.at(-1) === 'plan' ? 2 : 0, `${words.join(' ')}: ${stderr}`);
    return stdout;
  };
  await run('up', '-d');
  const client = rootClient(t, cluster);
  const signsIn = (password: string): Promise<boolean> =>
    client.auth.authenticate('app', password).then(
      () => true,
      (error: Error) => (/authentication failed/.test(error.message) ? false : Promise.reject(error)),
    );

  cluster.writePlan((text) => text.replace('roles: [writer] }', 'roles: [writer], password: true }'));
  give('first');
  await run('apply', '--yes');
  t.true(await signsIn('first'), 'one that was added');
  t.deepEqual(await client.auth.userGet('app'), ['writer']);

  for (const [next, before, words] of [
    ['second', 'first', ['apply', '--yes']],
    ['third', 'second', ['bootstrap']],
    ['fourth', 'third', ['access', 'apply']],
  ] as const) {
    give(next);
    t.regex(await run('access', 'plan'), /change +user app: the password in the client kit does not work/);
    await run(...words);
    t.deepEqual([await signsIn(next), await signsIn(before)], [true, false], words.join(' '));
  }

  cluster.writePlan((text) => text.replace(', password: true', ''));
  t.regex(await run('access', 'plan'), /change +user app: the plan allows no password/);
  await run('apply', '--yes');
  t.false(await signsIn('fourth'), 'one that was taken away');
  t.false(existsSync(file));
  rmSync(cluster.at('retired'), { recursive: true });
  t.is((await cluster.run(['access', 'plan'])).code, 0);
};

test('a changed password in a kit replaces the previous one in the store: the included store', follows('included'));
requires('etcd').test('a changed password in a kit replaces the previous one in the store: etcd', follows('etcd'));
