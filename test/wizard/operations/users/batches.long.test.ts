import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { maxProbes } from '../../../../wizard/access/probes/members.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { canWrite, copyKit } from '../../../support/kit-copies.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

interface Removal {
  readonly name: string;
  readonly revoked: readonly string[];
  readonly verifications: readonly { readonly claim: string; readonly outcome: string }[];
}

/** Replaces what differs between two groups of users: their prefix, serial numbers and times. */
const comparable = (prefix: string, { revoked, verifications, ...others }: Removal): string =>
  JSON.stringify({
    ...others,
    revoked: revoked.length,
    verifications: verifications.map(({ claim, outcome }) => claim + outcome),
  })
    .replace(/"kit":"[^"]+"/, '"kit":true')
    .replace(/"id":"\w+","ttlSeconds":\d+/, '"id":true')
    .replaceAll(prefix, '');

const test = requires('etcdctl').test;

test('removing several users at once has the result of removing them one by one', async (t) => {
  const { cluster, run, runOk } = await prepared(t, {});
  await runOk('up -d');
  const root = etcdctlFor(asUser(cluster, 'root'));
  // Ann's role is shared with a user who is removed before her, and Cy's with one who stays.
  const groupOf = (prefix: string): string[] => ['bob', 'ann', 'cy'].map((name) => prefix + name);
  for (const prefix of ['one-', 'all-']) {
    await runOk(`user add ${prefix}ann ${prefix}bob --readwrite /${prefix}a/`);
    await runOk(`user add ${prefix}cy ${prefix}stays --readwrite /${prefix}c/`);
    const [, lease] = (await root('lease', 'grant', '900')).split(' ');
    await root('put', `/${prefix}c/lock`, '1', `--lease=${lease}`);
  }
  const remove = async (...names: string[]) => {
    const { code, stdout, stderr } = await run(`user remove ${names.join(' ')} --yes --json`);
    t.is(code, 0, stderr);
    return JSON.parse(stdout);
  };
  const singly: Removal[] = [];
  for (const name of groupOf('one-')) singly.push(await remove(name));
  const { users }: { users: Removal[] } = await remove(...groupOf('all-'));
  t.deepEqual(
    users.map((each) => comparable('all-', each)),
    singly.map((each) => comparable('one-', each)),
  );
  t.is(await root('user', 'list'), 'all-stays\napp\none-stays\nroot\n');
  t.deepEqual((await root('role', 'list')).match(/^(all|one)-.*/gm), ['all-cy-writer', 'one-cy-writer']);
  await runOk('plan --live');
});

test('a long list is added with shortened output, and removed beyond the number of probes', async (t) => {
  const { cluster, run, runOk } = await prepared(t, {});
  await runOk('up -d');
  const names = Array.from({ length: maxProbes + 3 }, (_, n) => `u${n}`);
  const list = join(temporaryFolder(t), 'users.csv');
  writeFileSync(list, `name,role\n${names.map((name) => `${name},writer\n`).join('')}`);
  const added = await run(`user add --from ${list}`);
  t.is(added.stdout.trim().split('\n').length, names.length, 'scripts get every path');
  t.is(added.stderr.match(/valid until/g)?.length, 10);
  t.regex(added.stderr, /and 13 more: --json shows all/);
  t.regex(await runOk(`user add --from ${list}`), /have this access already/);

  const kit = copyKit(cluster, names.at(-1) ?? '');
  t.true(await canWrite(cluster, kit));
  const { code, stdout, stderr } = await run(`user remove ${names.join(' ')} --yes --json`);
  t.is(code, 0, stderr);
  t.notRegex(stderr, /not verified/);
  for (const { name, revoked, verifications } of JSON.parse(stdout).users as Removal[]) {
    t.is(revoked.length, 1, name);
    t.true(
      verifications.some(({ claim, outcome }) => claim === 'user-removed' && outcome === 'confirmed'),
      name,
    );
  }
  t.false(await canWrite(cluster, kit));
  t.is(await etcdctlFor(asUser(cluster, 'root'))('user', 'list'), 'app\nroot\n');
});
