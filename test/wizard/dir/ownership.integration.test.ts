import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/folders.ts';
import { main, quorate } from '../../support/quorate.ts';
import { asRoot } from '../../support/required-tools.ts';

const nobody = 65_534;
const answers = 'version: 1\ncluster: { name: demo, run: systemd }\nmembers: [{ name: m1, host: 10.0.0.1 }]\n';

asRoot().test("what root makes in another user's folder belongs to that user, and keys stay private", async (t) => {
  const home = join(temporaryFolder(t), 'home');
  mkdirSync(home);
  const outside = join(home, '..', 'of-root');
  writeFileSync(outside, '');
  chownSync(home, nobody, nobody);
  const dir = join(home, 'clusters/demo');
  const made = await quorate(['init', '--answers', '-', '--dir', dir], answers);
  t.is(made.code, 0, made.stderr);
  t.is((await quorate(['cert', 'issue', 'client', 'ci', '--dir', dir])).code, 0);
  const below = readdirSync(home, { recursive: true, encoding: 'utf8' }).map((path) => join(home, path));
  t.deepEqual(
    below.filter((path) => lstatSync(path).uid !== nobody),
    [],
  );
  const keys = below.filter((path) => path.endsWith('.key'));
  t.true(keys.length >= 4);
  for (const key of keys) t.is(statSync(key).mode & 0o777, 0o600, key);
  t.is(statSync(outside).uid, 0);
});

asRoot('setpriv').test('a user whose DIR has files of root is told how to get them back', async (t) => {
  const home = join(temporaryFolder(t), 'home');
  mkdirSync(home);
  chmodSync(join(home, '..'), 0o755);
  chownSync(home, nobody, nobody);
  const dir = join(home, 'demo');
  t.is((await quorate(['init', '--answers', '-', '--dir', dir], answers)).code, 0);
  for (const path of ['run', 'pki/ca.key', 'users/root/root.key']) chownSync(join(dir, path), 0, 0);
  const user = ['--reuid', String(nobody), '--regid', String(nobody), '--clear-groups', process.execPath, main];
  for (const command of [['status'], ['apply'], ['down']]) {
    const { status, stderr } = spawnSync('setpriv', [...user, ...command, '--dir', dir], { encoding: 'utf8' });
    t.is(status, 1, command.join());
    t.regex(stderr, /permission denied\nhint: .*: sudo chown -R 65534 .*\/demo\n$/, command.join());
  }
});
