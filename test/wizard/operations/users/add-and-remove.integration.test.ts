import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { unpackKit } from '../../../../wizard/operations/users/kit-archive.ts';
import { asUser, atPort, etcdctlFor, isAllowed, kitIn } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually, until } from '../../../support/wait.ts';
import { readPlan } from '../../decisions/fixtures.ts';

const inAndOut = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const added = await cluster.run(['user', 'add', 'ann', '--role', 'writer', '--password']);
  t.is(added.code, 0, added.stderr);
  t.is(added.stdout.trim(), cluster.at('users/ann'));
  t.is(await etcdctlFor(asUser(cluster, 'ann'))('--command-timeout=60s', 'put', '/app/x', '1'), 'OK\n');
  const again = await cluster.run(['user', 'add', 'ann', '--role', 'writer', '--password']);
  t.is(again.code, 0, again.stderr);
  const listed = JSON.parse((await cluster.run(['user', 'list', '--json'])).stdout) as { users: { name: string }[] };
  t.deepEqual(
    listed.users.map(({ name }) => name),
    ['root', 'app', 'ann'],
  );
  t.regex(
    (await cluster.run(['user', 'show', 'ann'])).stdout,
    /^ann\n {2}Access +writer: readwrite prefix \/app\/; no end date\n/,
  );
  const ending = async (days: string): Promise<string[]> =>
    [...(await cluster.run(['user', 'list', '--expiring', days])).stdout.matchAll(/^(\w+) +\w+ +here/gm)].map(
      ([, name = '']) => name,
    );
  t.deepEqual(await ending('300'), []);
  t.deepEqual(await ending('400'), ['root', 'app', 'ann']);
  t.is((await cluster.run(['user', 'renew', 'ann', '--days', '3'])).code, 0);
  t.deepEqual(await ending('5'), ['ann'], 'the one in use counts, and not the one that lasts longest');
  const password = readFileSync(cluster.at('users/ann/ann.password'), 'utf8').trim();
  t.false(`${added.stdout}${added.stderr}`.includes(password));

  const unasked = await cluster.run(['user', 'remove', 'ann']);
  t.is(unasked.code, 64);
  const removed = await cluster.run(['user', 'remove', 'ann', '--yes']);
  t.is(removed.code, 0, removed.stderr);
  t.false(existsSync(cluster.at('users/ann')));
  t.is((await cluster.run(['user', 'remove', 'ann', '--yes'])).code, 0, 'what is done already is no mistake');
  // Without --yes: the name is checked before the confirmation.
  const mistyped = await cluster.run(['user', 'remove', 'anne']);
  t.is(mistyped.code, 1);
  t.regex(mistyped.stderr, /there is no user anne/);
  const [kit = ''] = readdirSync(cluster.at('retired/users'));
  const retired = atPort(cluster.members[0]?.clientPort, kitIn(cluster.at(`retired/users/${kit}`), 'ann'));
  await until('the certificate is refused', async () => !(await isAllowed(retired, 'get', '/app/x')));
  const withPassword = etcdctlFor(asUser(cluster, 'root'))(`--user=ann:${password}`, 'get', '/app/x');
  await t.throwsAsync(withPassword, { message: /authentication failed/ });
  t.notRegex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /ann/);
  t.is((await cluster.run(['plan'])).code, 0);
  t.is((await cluster.run(['access', 'plan', '--prune'])).code, 0);
  const done = await cluster.run(['user', 'remove', 'ann', '--yes', '--json']);
  t.is(done.code, 0, done.stderr);
  t.like(JSON.parse(done.stdout), { revoked: [], store: 'not-there' });
};

requires('etcdctl').test('a user is added and removed: included', inAndOut('included'));
requires('etcd', 'etcdctl').test('a user is added and removed: etcd', inAndOut('etcd'));

/** A watch of etcdctl's with the user's kit, which says when it sees its first change. */
function watching(cluster: TestCluster, t: ExecutionContext) {
  const words = ['watch', '/app/', '--prefix'];
  const child = spawn('sh', ['-c', `. '${cluster.at('users/app/app.env')}' && exec etcdctl "$@"`, 'sh', ...words]);
  t.teardown(() => child.kill('SIGKILL'));
  let seen = '';
  child.stdout.on('data', (chunk) => {
    seen += chunk;
  });
  return { seen: () => seen, child };
}

const endsWatches = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const watch = watching(cluster, t);
  await eventually('the watch sees a change', async () => {
    await etcdctlFor(asUser(cluster, 'root'))('put', '/app/x', 'before');
    return watch.seen().includes('before') || undefined;
  });
  const removed = await cluster.run(['user', 'remove', 'app', '--yes']);
  t.is(removed.code, 0, removed.stderr);
  await etcdctlFor(asUser(cluster, 'root'))('put', '/app/x', 'after');
  await delay(500);
  t.false(watch.seen().includes('after'));
};

const seesNothingMore = 'a watch that is open when its user is removed sees nothing any more';
requires('etcdctl').test(`${seesNothingMore}: included`, endsWatches('included'));
requires('etcd', 'etcdctl').test(`${seesNothingMore}: etcd`, endsWatches('etcd'));

test('user remove completes when repeated after being killed at any time', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['user', 'add', 'ann', 'bob', '--role', 'writer'])).code, 0);
  const words = ['user', 'remove', 'bob', 'ann', '--yes'];
  let kills = 0;
  // The steps grow, so that a slow machine needs few more rounds.
  for (let ms = 250; ; ms += Math.max(75, ms / 8)) {
    const run = cluster.start(words);
    const timer = setTimeout(() => run.kill('SIGKILL'), ms);
    const { code, stderr } = await run.ended;
    clearTimeout(timer);
    if (code === null) kills += 1;
    else {
      t.is(code, 0, stderr);
      break;
    }
  }
  t.true(kills > 3, `${kills} kills`);
  t.is((await cluster.run(['plan'])).code, 0);
  t.is((await cluster.run(['access', 'plan', '--prune'])).code, 0);
  const { certificates } = JSON.parse((await cluster.run(['cert', 'list', '--subject', 'ann', '--json'])).stdout) as {
    certificates: { state: string }[];
  };
  t.deepEqual(
    certificates.map(({ state }) => state),
    ['revoked'],
  );
  t.false(existsSync(cluster.at('users/ann')));
  t.is(readdirSync(cluster.at('retired/users')).length, 2);
});

test("existing client certificates with a user's name are reported by user add, and revoked by user remove", async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan(
    (text) =>
      `${text}pki:\n  profiles: [{ name: robot, usages: [clientAuth] }, { name: web, usages: [serverAuth], names: [dns] }]\n`,
  );
  const run = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(words);
    t.is(code, 0, stderr);
    return stdout + stderr;
  };
  await run('apply');
  for (const profile of ['robot', 'client', 'server'])
    await run('cert', 'issue', profile, 'hugo', ...(profile === 'server' ? ['--san', 'hugo'] : []));
  await run('cert', 'issue', 'web', 'hugo', '--san', 'hugo');
  const said = await run('user', 'add', 'hugo', '--role', 'writer');
  t.regex(said, /older certificates of hugo are still valid; .*:\n( +[0-9a-f]{32} \w+, expires .*\n){3}/);
  t.notRegex(await run('user', 'add', 'ann', '--role', 'writer'), /older certificates/);

  const removed = await cluster.run(['user', 'remove', 'hugo', '--yes']);
  t.regex(removed.stderr, /revoked 4 certificates/);
  const { certificates } = JSON.parse(await run('cert', 'list', '--subject', 'hugo', '--json')) as {
    certificates: { profile: string; state: string }[];
  };
  const valid = certificates.filter(({ state }) => state !== 'revoked');
  t.deepEqual([certificates.length, valid.map(({ profile }) => profile)], [5, ['web']], 'a server alone is nobody');
});

test("user remove says to copy the new CRL to the members' hosts", async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan((text) => text.replace('name: demo', 'name: demo, run: systemd'));
  t.is((await cluster.run(['apply'])).code, 0);
  const { stderr } = await cluster.run(['user', 'remove', 'app', '--yes']);
  t.regex(stderr, /revoked 1 certificate/);
  t.regex(stderr, /copy the new list to the hosts of the members:\n +.* -> m1:/);
});

test('removing a user who defines a YAML anchor keeps the roles of users who refer to it', async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan((text) =>
    text.replace(/users: .*/, 'users:\n    - { name: app, roles: &team [writer] }\n    - { name: bob, roles: *team }'),
  );
  t.is((await cluster.run(['apply'])).code, 0);
  const { code, stderr } = await cluster.run(['user', 'remove', 'app', '--yes']);
  t.is(code, 0);
  t.regex(stderr, /removed app from the plan; revoked 1 certificate/);
  t.regex(
    readFileSync(cluster.at('quorate.yaml'), 'utf8'),
    /users:\n {4}- \{ name: bob, roles: &team \[writer\] \}\n$/,
  );
  t.is((await cluster.run(['plan', '--offline'])).code, 0);
});

test('user remove fails while the cluster is stopped, and completes when repeated after it starts', async (t) => {
  const cluster = await appliedCluster(t);
  for (const line of [['up', '-d'], ['down']]) t.is((await cluster.run(line)).code, 0);
  const offline = await cluster.run(['user', 'remove', 'app', '--yes']);
  t.is(offline.code, 1);
  t.regex(offline.stderr, /app is still in the store.*\nhint: start the cluster, then run the same command again/);
  t.notRegex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /name: app/);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['user', 'remove', 'app', '--yes'])).code, 0);
  const client = rootClient(t, cluster, cluster.members.slice(0, 1));
  t.deepEqual(await client.auth.userList(), ['root']);
});

test('with the cluster stopped, user remove says that a name is unknown before it asks', async (t) => {
  const cluster = await appliedCluster(t);
  const { code, stderr } = await cluster.run(['user', 'remove', 'apq']);
  t.is(code, 64);
  t.regex(stderr, /^apq is not in the plan and has no valid certificate$/m);
});

test('user add and remove reject reserved, duplicate and invalid names, and unknown roles', async (t) => {
  const cluster = await appliedCluster(t);
  for (const [words, said] of [
    [['add', 'root', '--role', 'writer'], /the user root always exists/],
    [['add', 'ann'], /the user needs a role/],
    [['add', 'app', 'ann', '--pack', cluster.at('kits')], /the user needs a role/],
    [['add', 'ann', '--role', 'nothing'], /unknown role "nothing"/],
    [['add', '../x', '--role', 'writer'], /is not a valid user name/],
    [['add', 'APP', '--role', 'writer'], /is already the name of/],
    [['add', 'm1', '--role', 'writer'], /m1 is also the name of a member/],
    [['add', 'app', '--role', 'writer', '--password'], /the plan already has the user app, without a password/],
    [['add', 'ann', '--role', 'writer', '--pack', cluster.at('quorate.yaml')], /quorate\.yaml already exists/],
    [['remove', 'root', '--yes'], /can't remove root/],
    [['remove', '../../x', '--yes'], /is not a valid user name/],
  ] as const) {
    const { code, stderr } = await cluster.run(['user', ...words]);
    t.not(code, 0);
    t.regex(stderr, said, words.join(' '));
  }
  t.is((await cluster.run(['plan'])).code, 0);
});

test('several users are added at once, each with a packed kit', async (t) => {
  const cluster = await appliedCluster(t);
  const kits = join(temporaryFolder(t), 'kits');
  const add = ['user', 'add', 'ann', 'bob', 'eve', '--role', 'writer'];
  const { code, stdout, stderr } = await cluster.run([...add, '--pack', kits, '--json']);
  t.is(code, 0, stderr);
  const { users } = JSON.parse(stdout) as { users: { name: string; packed: string; passphrase: string }[] };
  t.deepEqual(
    users.map(({ name, packed }) => [name, packed]),
    ['ann', 'bob', 'eve'].map((name) => [name, join(kits, `${name}.kit`)]),
  );
  for (const name of ['ann', 'bob', 'eve']) {
    const [, passphrase = ''] = new RegExp(`^passphrase of ${name}\\.kit: (\\S+)$`, 'm').exec(stderr) ?? [];
    t.is(users.find((user) => user.name === name)?.passphrase, passphrase);
    const file = join(kits, `${name}.kit`);
    t.is((await unpackKit(readFileSync(file), passphrase, file)).name, name);
  }
  t.is((await cluster.run(['user', 'add', 'joe', '--read', '/joe/', '--password'])).code, 0);
  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const packed = await cluster.run(['user', 'add', 'joe', 'ann', '--pack', join(kits, 'again')]);
  t.regex(packed.stderr, /^packed the kits of joe(,| and) ann$/m);
  const [, secret = ''] = /^passphrase of joe\.kit: (\S+)$/m.exec(packed.stderr) ?? [];
  const { files } = await unpackKit(readFileSync(join(kits, 'again/joe.kit')), secret, 'joe.kit');
  for (const name of ['joe.key', 'joe.password'])
    t.is(files[name], readFileSync(cluster.at(`users/joe/${name}`), 'utf8'));
  t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), plan, 'existing users keep their own roles');
  const refused = await cluster.run(['user', 'add', 'kim', 'ca', '--role', 'writer']);
  t.is(refused.code, 1);
  t.false(readFileSync(cluster.at('quorate.yaml'), 'utf8').includes('kim'), 'none is added when one is refused');

  const [list, sent] = [join(kits, 'people.csv'), readFileSync(join(kits, 'ann.kit'))];
  writeFileSync(list, 'name,role\nann,writer\nlee,writer\n');
  const longer = await cluster.run(['user', 'add', '--from', list, '--pack', kits]);
  t.is(longer.code, 0, longer.stderr);
  t.regex(longer.stderr, /kept the packed kit of ann;/);
  t.deepEqual(longer.stderr.match(/^send \S+ to \w+/gm), [`send ${join(kits, 'lee.kit')} to lee`]);
  t.deepEqual(readFileSync(join(kits, 'ann.kit')), sent);
});

test('a user under a YAML merge key is revoked, and taken out of the plan', async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan((text) => text.replace(/users: .*/, '<<: { $& }'));
  t.regex((await cluster.run(['user', 'remove', 'app', '--yes'])).stderr, /revoked 1 certificate/);
  const { stdout } = await cluster.run(['cert', 'list', '--state', 'revoked', '--json']);
  t.is(JSON.parse(stdout).certificates.length, 1);
  t.deepEqual(readPlan(cluster.dir).access.users, []);
});
