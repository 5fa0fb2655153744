import { copyFileSync, existsSync, renameSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withGrants, withUser } from '../../../../wizard/plan/edit-text.ts';
import { testEngine } from '../../../support/engines.ts';
import { asUser, isAllowed } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const { test } = requires('etcdctl');

test('a kit that does not work is reported, and not handed out', async (t) => {
  const [{ cluster, run, runOk }, other] = await Promise.all([prepared(t, {}), prepared(t, {})]);
  await runOk('up -d');
  await runOk('user add ann bob --role writer');
  await other.runOk('user add bob --role writer');
  const key = cluster.at('users/ann/ann.key');
  truncateSync(key, 40);
  for (const file of ['users/bob/bob.crt', 'users/bob/bob.key']) copyFileSync(other.cluster.at(file), cluster.at(file));

  const archive = join(temporaryFolder(t), 'kit.zip');
  for (const name of ['ann', 'bob']) {
    const fault = new RegExp(`the kit of ${name} does not work`);
    for (const line of [`user export ${name} --out ${archive}`, `env ${name}`]) {
      const { code, stderr } = await run(line);
      t.is(code, 1, line);
      t.regex(stderr, fault);
    }
    t.regex(await runOk(`user show ${name}`), fault);
  }
  t.false(existsSync(archive));
  t.notRegex(await runOk('user show app'), /does not work/);

  const { code, stdout, stderr } = await run('apply --yes');
  t.is(code, 2);
  t.true((stdout + stderr).includes(`mv ${key} ${key}.old && quorate apply`));
  renameSync(key, `${key}.old`);
  await runOk('apply --yes');
  for (const name of ['ann', 'bob']) t.true(await isAllowed(asUser(cluster, name), 'put', '/app/a', '1'), name);
});

test('a damaged kit delays no withdrawal, and user reset replaces it', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: testEngine() });
  await runOk('up -d');
  await runOk('user add ann bob --role writer');
  const damages = [
    ['apply --yes', 'ann', 'bob.key', 'not a key'],
    ['access apply --yes', 'app', 'bob.crt', Buffer.alloc(100)],
  ] as const;
  for (const [line, user, file, content] of damages) {
    writeFileSync(cluster.at(`users/bob/${file}`), content);
    cluster.writePlan((text) => withGrants(text, { name: user, roles: [] }));
    const { code, stdout, stderr } = await run(line);
    t.is(code, 2, stderr);
    t.regex(stdout + stderr, /kit of bob.* is damaged/);
    t.false(await isAllowed(asUser(cluster, user), 'put', '/app/a', '1'));
    t.regex(await runOk('user grant bob writer'), /the kit of bob does not work/);
    await runOk('user reset bob --yes');
    t.true(await isAllowed(asUser(cluster, 'bob'), 'put', '/app/a', '1'));
    await runOk('plan');
  }
});

test('apply withdraws access even if a member then fails, and gives none early', async (t) => {
  const { cluster, run, runOk } = await prepared(t, {});
  await runOk('up -d');
  await runOk('user add ann --read /other/');
  cluster.writePlan((text) => {
    const moved = withGrants(withGrants(text, { name: 'app', roles: [] }), { name: 'ann', roles: ['writer'] });
    return withUser(moved, { name: 'bob', roles: ['writer'] });
  });
  t.regex((await run('apply --yes --set cluster.settings.log-outputs=/dev/null/log')).stderr, /rolled back/);
  await runOk('up -d');
  for (const user of ['app', 'ann']) t.false(await isAllowed(asUser(cluster, user), 'put', '/app/a', '1'), user);
  await runOk('apply --yes');
  for (const user of ['ann', 'bob']) t.true(await isAllowed(asUser(cluster, user), 'put', '/app/a', '1'), user);
});
