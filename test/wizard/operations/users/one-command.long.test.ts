// The jobs of onboarding that take one command each, checked with etcdctl.

import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { canWrite, copyKit } from '../../../support/kit-copies.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';

const { test } = requires('etcd', 'etcdctl', 'unzip');

for (const engine of bothEngines) {
  test(`${engine}: users are added from a file, like another user and from a request, and removed together`, async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine });
    const folder = temporaryFolder(t);
    const root = etcdctlFor(asUser(cluster, 'root'));
    const may = (user: string, ...args: readonly string[]) => isAllowed(asUser(cluster, user), ...args);
    await runOk('up -d');
    await runOk('role add audit --read /app/');

    const list = join(folder, 'people.csv');
    writeFileSync(list, 'name,role,until\nann,writer,\nbo,typo,\ncy,audit,yesterday\n');
    t.regex((await run(`user add --from ${list}`)).stderr, /line 3: .*\n.*line 4: /);
    writeFileSync(list, 'name,role,until\nann,writer,\nbo,audit,2098-01-31\n');
    await runOk('user add ann --role writer');
    t.regex(await runOk(`user add --from ${list}`), /^added bo \(.*for ann, writer: .*for bo, audit: /ms);
    await runOk('user passwd bo --no-restart');
    await runOk('user add cy --like bo');
    t.deepEqual(
      [await may('ann', 'put', '/app/a', '1'), await may('cy', 'get', '/app/a'), await may('cy', 'put', '/app/a', '2')],
      [true, true, false],
    );
    t.regex(await root('role', 'list'), /^quorate-until\/2098-02-01\S+\/cy\/audit$/m);
    t.throws(() => statSync(cluster.at('users/cy/cy.password')));

    await runOk(`user request dee --out ${folder}`);
    t.regex(
      (await run(`user add eve --csr ${folder}/dee.csr --like ann`)).stderr,
      /is not a request of eve: it is for "dee"/,
    );
    await runOk(`user add dee --csr ${folder}/dee.csr --like ann`);
    t.true(await isAllowed({ ...asUser(cluster, 'dee'), key: join(folder, 'dee.key') }, 'put', '/app/d', '1'));

    t.regex((await run('user remove ann typo other --yes')).stderr, /no user typo.*no user other/s);
    const kit = copyKit(cluster, 'ann');
    t.true(await canWrite(cluster, kit));
    await runOk('user remove ann cy --yes');
    t.false(await canWrite(cluster, kit));
    t.regex(await runOk(`user add --from ${list}`), /skipped: ann was removed/);
    t.is(await root('user', 'list'), 'app\nbo\ndee\nroot\n');
  });

  test(`${engine}: a kit is loaded, exported and reset`, async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine });
    const folder = temporaryFolder(t);
    const shell = async (line: string, cwd = folder): Promise<string> =>
      (await execute('bash', ['-ec', line], { cwd })).stdout;
    await runOk('up -d');
    await runOk('user add ann --role writer --password');
    const password = readFileSync(cluster.at('users/ann/ann.password'), 'utf8').trim();

    const [ofAnn, ofRoot] = [(await run('env ann')).stdout, (await run('env')).stdout];
    t.false(ofAnn.includes(password));
    t.is(await shell(`${ofAnn} etcdctl put /app/a 1; ${ofRoot.replaceAll('\n', ' ')} etcdctl put /b 1`), 'OK\nOK\n');

    for (const [suffix, unpack] of Object.entries({ 'tar.gz': 'tar -xzf', zip: 'unzip -q' })) {
      const [file, home] = [join(folder, `ann.${suffix}`), join(folder, suffix)];
      mkdirSync(home);
      await runOk(`user export ann --out ${file}`);
      t.regex((await run(`user export ann --out ${file}`)).stderr, /already exists/);
      const used = await shell(`${unpack} ${file}; . ann/ann.env; echo "$ETCDCTL_KEY"; etcdctl put /app/a 2`, home);
      t.is(used, `${home}/ann/ann.key\nOK\n`);
      for (const path of [file, `${home}/ann/ann.key`]) t.is(statSync(path).mode & 0o077, 0, path);
    }
    t.is((await run(`user export ann --out ${folder}/ann.rar`)).code, 64);
    const [, passphrase] =
      /passphrase of the packed kit: (\S+)/.exec(await runOk(`user export ann --out ${folder}/ann.kit`)) ?? [];
    process.env.PASSPHRASE = passphrase;
    await runOk(`user kit ${folder}/ann.kit --passphrase-env PASSPHRASE --out ${folder}/packed`);

    const lost = copyKit(cluster, 'ann');
    await runOk('user reset ann --yes');
    t.false(await canWrite(cluster, lost));
    t.false(await canWrite(cluster, copyKit(cluster, 'app'), `ann:${password}`));
    t.is(await shell(`${(await run('env ann')).stdout} etcdctl put /app/a 3`), 'OK\n');
  });
}

test('a removal says for whom it keeps the role of a user', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  await runOk('user add ann --read /ann/');
  await etcdctlFor(asUser(cluster, 'root'))('user', 'grant-role', 'app', 'ann-reader');
  t.regex(await runOk('user remove ann --yes'), /the role ann-reader is kept for app/);
  await runOk('apply --yes');
});
