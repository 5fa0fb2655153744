import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pendingLogin } from '../../../../wizard/dir/admin-login.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { type HandMadeCluster, rootPassword, thisMachine } from '../../../lifecycle/adopted/hand-made.ts';
import { credentialFlags, etcdctlWithRetries } from '../../../lifecycle/etcdctl.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { shell } from '../../../support/shell.ts';
import { adopted, test } from './adopted.ts';

const withPasswords = { certificates: 'trusted', auth: 'password', identity: 'host' } as const;

async function signsIn({ admin }: HandMadeCluster, login: string): Promise<boolean> {
  return (await etcdctlWithRetries(thisMachine, { ...admin, login }, ['get', '/app/seed'])).outcome === 'allowed';
}

test('the password of a user from before the adoption is replaced by a chosen or a generated one', async (t) => {
  const { cluster, dir, run, json } = await adopted(t, withPasswords);
  const choose = (input: string) => quorate(['user', 'passwd', 'app', '--password-stdin', '--dir', dir], input);
  t.regex(await run(0, 'user', 'list'), /^app .* unknown /m);
  t.regex(await run(1, 'cert', 'revoke', 'app', '--reason', 'key-compromise', '--yes'), /quorate user passwd app/);
  t.regex(await run(1, 'user', 'passwd', 'nobody'), /no user nobody/);
  for (const input of ['', '\n', 'x'.repeat(73)]) t.is((await choose(input)).code, 64);
  t.true(await signsIn(cluster, cluster.app.login ?? ''));

  const { stdout, stderr } = await choose('chosen by hand\n');
  t.regex(stderr, /\(verified at n0\)/);
  t.notRegex(stdout + stderr, /chosen by hand/);
  await run(0, 'apply', '--yes');
  t.true(await signsIn(cluster, 'app:chosen by hand'));
  t.false(await signsIn(cluster, cluster.app.login ?? ''));
  t.true(await signsIn(cluster, `app:${(await json(0, 'user', 'passwd', 'app')).password}`));

  await run(0, 'user', 'remove', 'app', '--yes');
  await run(0, 'user', 'add', 'app', '--role', 'app');
});

test("root's kit and later commands follow every change of root's password", async (t) => {
  const { cluster, dir, run, handOut } = await adopted(t, withPasswords);
  const file = join(dir, 'users/root/root.password');
  const kitWorks = async (): Promise<boolean> => (await handOut('root', '/a'))();
  t.true(await kitWorks());
  t.regex(await run(0, 'user', 'passwd', 'root'), /\(verified at n0\)/);
  t.false(await signsIn(cluster, `root:${rootPassword}`));
  t.true(await kitWorks());

  await writeFile(file, 'edited\n');
  await run(0, 'apply', '--yes');
  t.true(await signsIn(cluster, 'root:edited'));

  const changeByHand = async (password: string): Promise<void> => {
    const login = `root:${(await readFile(file, 'utf8')).trim()}`;
    const flags = credentialFlags(cluster.admin).join(' ');
    const line = `echo ${password} | ETCDCTL_USER=${login} etcdctl ${flags} user passwd root --interactive=false`;
    t.false((await shell(line)).failed);
  };
  // As after a command that was killed before the store's response.
  await pendingLogin.write(onDisk(dir), { user: 'root', password: 'interrupted' });
  await changeByHand('interrupted');
  await run(0, 'user', 'passwd', 'root');

  await changeByHand('by-hand');
  t.is((await runHere(['adopt', '--user', 'root', '--dir', dir], 0, { QUORATE_PASSWORD: 'by-hand' })).code, 0);
  t.true(await kitWorks());
});

test('a user who was created without a password gets one, but root is refused', async (t) => {
  const { cluster, run, json } = await adopted(t, { auth: 'certificate' });
  t.regex(await run(1, 'user', 'passwd', 'root'), /root was created without a password/);
  const { file } = await json(0, 'user', 'passwd', 'app');
  t.true(await signsIn(cluster, `app:${(await readFile(file, 'utf8')).trim()}`));
});

test('user add takes a chosen password, also right after the CA was imported', async (t) => {
  const { cluster, dir, run, handOut } = await adopted(t, { ...withPasswords, key: 'missing' });
  await run(0, 'cert', 'ca-import', cluster.clientCa.certificate, cluster.clientCa.key);
  const add = (input: string) =>
    quorate(['user', 'add', 'ann', '--role', 'app', '--password-stdin', '--dir', dir], input);
  t.is((await add('\n')).code, 64);
  t.like(await add('chosen\n'), { code: 0 });
  t.regex((await add('another\n')).stderr, /has another password/);
  t.true(await signsIn(cluster, 'ann:chosen'));
  const writesAsRoot = await handOut('root', '/a');
  t.true(await writesAsRoot());
});
