import { copyFileSync, existsSync, renameSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { asUser, isAllowed } from '../../../support/etcdctl.js';
import { temporaryFolder } from '../../../support/folders.js';
import { prepared } from '../../../support/prepared-cluster.js';
import { requires } from '../../../support/required-tools.js';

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

  t.true((await run('apply --yes')).stderr.includes(`mv ${key} ${key}.old && quorate apply`));
  renameSync(key, `${key}.old`);
  await runOk('apply --yes');
  for (const name of ['ann', 'bob']) t.true(await isAllowed(asUser(cluster, name), 'put', '/app/a', '1'), name);
});
