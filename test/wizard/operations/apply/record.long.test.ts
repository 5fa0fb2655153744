// The record of the applied plan, and the plan's revision, on local clusters.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../../../wizard/plan/plan.ts';
import { bothEngines, engineOfRow } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl');

async function runningCluster(t: ExecutionContext, engine: EngineName) {
  const cluster = await plannedCluster(t, { engine });
  const exits = async (code: number, line: string): Promise<string> => {
    const { stdout, stderr, ...ended } = await cluster.run(line.split(' '));
    t.is(ended.code, code, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  await exits(0, 'apply --live --yes');
  return {
    ...cluster,
    exits,
    read: (path: string): string => readFileSync(cluster.at(path), 'utf8'),
    edit: (from: string | RegExp, to: string): void => cluster.writePlan((text) => text.replace(from, to)),
    writes: (user: string, key: string): Promise<boolean> => isAllowed(asUser(cluster, user), 'put', key, 'v'),
    asRoot: (...words: string[]): Promise<string> => etcdctlFor(asUser(cluster, 'root'))(...words),
  };
}

for (const engine of bothEngines) {
  test(`${engine}: a plan from before a revocation is refused on every route, until its revision is set`, async (t) => {
    const { exits, read, writePlan, edit, writes } = await runningCluster(t, engine);
    const committed = read('quorate.yaml');
    await exits(0, 'user revoke app writer');
    writePlan(() => committed);
    for (const line of [
      'plan',
      'apply --yes',
      'apply --yes --set log-level=warn',
      'up -d --yes',
      'init --yes',
      'bootstrap',
      'access apply',
      'user add ann --role writer',
    ])
      t.regex(
        await exits(1, line),
        /outdated.*revision 1, by \S+ at .*: removed writer from access\.users\[app\]/s,
        line,
      );
    t.regex(await exits(0, 'up -d'), /the members run as they were last applied/);
    t.regex(await exits(0, 'status'), /the plan is outdated/);
    t.false(await writes('app', '/app/a'));
    t.is(read('quorate.yaml'), committed);

    edit('version: 1', 'version: 1\nrevision: 1');
    await exits(0, 'apply --yes');
    t.true(await writes('app', '/app/a'));
  });

  test(`${engine}: up applies a pending edit only if it is confirmed`, async (t) => {
    const { exits, edit, writes } = await runningCluster(t, engine);
    edit('roles: [writer]', 'roles: [root]');
    for (const line of ['up -d', 'down', 'up -d', 'up -d m1 --yes']) await exits(0, line);
    t.regex(await exits(1, 'init --yes'), /the plan may have edits that the cluster lacks/);
    t.false(await writes('app', '/other'));
    await exits(0, 'down');
    await exits(0, 'up -d --yes');
    t.true(await writes('app', '/other'));

    await exits(0, 'down');
    edit('roles: [root]', 'roles: [writer]');
    await exits(2, 'plan');
    await exits(0, 'apply');
    t.regex(await exits(0, 'plan'), /new or stopped/);
    t.regex(await exits(2, 'plan --live'), /starts m1/);
    await exits(0, 'up -d');
    t.false(await writes('app', '/other'));
    await exits(0, 'plan');
  });
}

requires('etcdctl', 'git').serial('an earlier plan returns only in a new commit', async (t) => {
  const { exits, read, writePlan, edit, writes, dir } = await runningCluster(t, 'included');
  const git = (line: string) =>
    execute('git', ['-C', dir, '-c', 'user.name=Test', '-c', 'user.email=test@example.org', ...line.split(' ')]);
  const isRefused = async (line: string) =>
    t.regex(await exits(1, line), /the plan is outdated.*give withdrawn access back: access\.users\[app\]/s, line);
  const first = read('quorate.yaml');
  edit('roles: [writer]', 'roles: []');
  await exits(0, 'apply --yes');
  writePlan(() => first);
  for (const line of ['plan', 'apply --yes', 'access apply', 'user add ann --role writer']) await isRefused(line);
  t.false(await writes('app', '/app/a'));

  // The second commit is never applied, as when its job is skipped.
  for (const line of ['init -b main', 'add quorate.yaml', 'commit -m Grant']) await git(line);
  await exits(0, 'apply --yes');
  writePlan(() => `${first}# a comment\n`);
  await git('commit -am Comment');
  edit('roles: [writer]', 'roles: []');
  await git('commit -am Withdraw');
  await exits(0, 'apply --yes');
  for (const commit of ['main~2', 'main~1']) {
    await git(`checkout ${commit}`);
    await isRefused('apply --yes');
  }
  t.false(await writes('app', '/app/a'));
  for (const line of ['checkout main', 'revert --no-edit HEAD']) await git(line);
  await exits(0, 'apply --yes');
  t.true(await writes('app', '/app/a'));

  // The earlier commit would give nothing back, but delete a user.
  edit('users: [', 'users: [{ name: ann, roles: [writer] }, ');
  await git('commit -am Join');
  await exits(0, 'apply --yes');
  await git('checkout main~');
  t.regex(await exits(1, 'apply --yes'), /the plan is outdated.*undo the edits of later commits/s);
  t.true(await writes('ann', '/app/a'));

  // An edit that was applied without a commit can be undone.
  await git('checkout main');
  edit('users: [', 'users: [{ name: bob, roles: [writer] }, ');
  await exits(0, 'apply --yes');
  await git('checkout quorate.yaml');
  await exits(0, 'apply --yes');
});

const routes = ['apply --yes', 'up -d --yes', 'bootstrap --yes', 'access apply --yes'];

for (const [row, route] of routes.entries())
  test(`${route} deletes the roles and users that have left the plan, and nothing else`, async (t) => {
    const { exits, edit, writes, asRoot, at } = await runningCluster(t, engineOfRow(row));
    await exits(0, 'cert issue client outsider');
    await asRoot('user', 'add', 'outsider', '--no-password');
    await asRoot('user', 'grant-role', 'outsider', 'writer');
    await asRoot('role', 'add', 'foreign');
    edit('name: writer', 'name: renamed');
    edit('name: app, roles: [writer]', 'name: ann, roles: [renamed]');

    await exits(/^(up|apply) /.test(route) ? 2 : 64, route.replace(' --yes', ''));
    t.true(await writes('app', '/app/a'));
    await exits(0, route);
    t.is(await asRoot('user', 'list'), 'ann\noutsider\nroot\n');
    t.regex(await asRoot('role', 'list'), /^foreign\nquorate-cluster\/\w+\nrenamed\nroot\n$/);
    t.true(await writes('ann', '/app/a'));
    t.false(existsSync(at('users/app')));
    await exits(0, 'plan');

    // The name is free for a role that the plan does not manage.
    await asRoot('role', 'add', 'writer');
    await asRoot('user', 'grant-role', 'outsider', 'writer');
    await exits(0, route);
    t.regex(await asRoot('user', 'get', 'outsider'), /Roles: writer\n/);
  });

test('a stopped cluster loses a user only with --yes', async (t) => {
  const { exits, edit, read } = await runningCluster(t, 'included');
  await exits(0, 'down');
  edit(/users: .*/, 'users: []');
  const record = read('applied.yaml');
  t.regex(await exits(2, 'apply'), /the plan no longer has app/);
  t.regex(await exits(1, 'init --yes'), /init removes no user; nothing was changed\nhint: .*quorate apply/);
  t.is(read('applied.yaml'), record);
  await exits(0, 'apply --yes');
  await exits(0, 'plan');
});

const brokenPlans: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'an unknown field': (text) => `${text}uppkeep: {}\n`,
  'a syntax error': (text) => `${text}admins: [\n`,
  'a comment in Latin-1': (text) => Buffer.from(`${text}# Müller\n`, 'latin1'),
  'no content': () => '',
};

test('a broken plan stops no backup or revocation, and its repair does not undo one', async (t) => {
  const { exits, read, at, writes } = await runningCluster(t, 'included');
  for (const [title, broken] of Object.entries(brokenPlans)) {
    await exits(0, 'user grant app writer');
    const good = read('quorate.yaml');
    writeFileSync(at('quorate.yaml'), broken(good));
    await exits(1, 'apply --yes');
    await exits(0, `snapshot save ${at(`../${title.replaceAll(' ', '-')}.db`)}`);
    t.regex(await exits(0, 'status'), /warning: quorate\.yaml: /, title);
    await exits(0, 'user revoke app writer');
    t.false(await writes('app', '/app/a'), title);
    writeFileSync(at('quorate.yaml'), good);
    const [, copy = ''] = /: cp (\S+) /.exec(await exits(1, 'apply --yes')) ?? [];
    writeFileSync(at('quorate.yaml'), readFileSync(copy));
    await exits(0, 'apply --yes');
    t.false(await writes('app', '/app/a'), title);
  }
});

const losses: Readonly<Record<string, (path: string) => void>> = {
  missing: (path) => rmSync(path),
  // What is left is a valid plan without users.
  damaged: (path) => writeFileSync(path, readFileSync(path, 'utf8').replace(/^access:.*/ms, '')),
};

for (const [row, [state, lose]] of Object.entries(losses).entries())
  test(`a ${state} record is reported, and replaced only by a plan that is in effect`, async (t) => {
    const { exits, edit, at, writes, asRoot } = await runningCluster(t, engineOfRow(row));
    const said = new RegExp(`applied\\.yaml.* is ${state}`);
    // A grant that was made with etcdctl is no edit of the plan.
    await asRoot('role', 'grant-permission', 'writer', 'read', '/direct');
    lose(at('applied.yaml'));
    t.regex(await exits(0, 'status'), said);
    t.regex(await exits(0, 'user add ann --role writer'), said);
    t.notRegex(await exits(0, 'status'), said);

    for (const stops of [false, true]) {
      await exits(0, 'user grant ann writer');
      if (stops) await exits(0, 'down');
      lose(at('applied.yaml'));
      edit(stops ? '/app/a/' : '/app/', stops ? '/app/a/a/' : '/app/a/');
      for (const line of ['user add bob --role writer', 'up -d']) t.regex(await exits(1, line), said, line);
      if (!stops) t.regex(await exits(0, 'user revoke ann writer'), said);
      t.regex(await exits(2, 'plan'), said);
      await exits(0, 'apply --live --yes');
      t.false(await writes('app', stops ? '/app/a/b' : '/app/b'));
      t.true(await writes('app', '/app/a/a/a'));
      await exits(0, 'plan');
    }
  });

test('a refusal says that the role is in a pending edit', async (t) => {
  const { exits, edit } = await runningCluster(t, 'included');
  edit('roles: [{', 'roles: [{ name: reader, permissions: [{ access: read, prefix: /r/ }] }, {');
  t.regex(await exits(1, 'user grant app reader'), /edits that wait for quorate apply.*: access\.roles\[reader\]/);
});

test('without a record, a revocation with an older plan outdates the newer plan too', async (t) => {
  const { exits, read, writes, at } = await runningCluster(t, 'included');
  const older = read('quorate.yaml');
  await exits(0, 'user grant app --readwrite /more/');
  const newer = read('quorate.yaml');
  rmSync(at('applied.yaml'));
  writeFileSync(at('quorate.yaml'), older);
  t.regex(
    await exits(1, 'user add eve --read /e/'),
    /is missing, and the plan is outdated.*hint: use the current plan/s,
  );
  await exits(0, 'user revoke app --readwrite /more/');
  writeFileSync(at('quorate.yaml'), newer);
  t.regex(await exits(1, 'apply --yes'), /the plan is outdated/);
  t.false(await writes('app', '/more/a'));
  writeFileSync(at('quorate.yaml'), `${older}revision: 2\n`);
  await exits(0, 'apply --yes');
});
