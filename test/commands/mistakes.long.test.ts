// Ordinary mistakes, which must neither give nor take away more access than was meant.

import { X509Certificate } from 'node:crypto';
import { appendFileSync, copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { testEngine } from '../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { appliedCluster, type TestCluster } from '../support/local-cluster.ts';
import { type Ended, runHere, runHint } from '../support/quorate.ts';
import { requires } from '../support/required-tools.ts';
import { shared } from '../support/shared-fixture.ts';

const { serial } = requires('etcdctl');

const clusterOf = shared(async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine: testEngine(), keyType: 'ecdsa-p256' });
  await cluster.run(['apply', '--live', '--yes']);
  return cluster;
});

async function setUp(t: ExecutionContext) {
  const cluster = await clusterOf(t);
  const attempt = (line: string, daysAhead = 0): Promise<Ended> =>
    runHere([...line.split(/(?<!:) /), '--yes', '--dir', cluster.dir], daysAhead);
  const run = async (line: string, daysAhead = 0): Promise<Ended> => {
    const ended = await attempt(line, daysAhead);
    t.is(ended.code, 0, ended.stderr);
    return ended;
  };
  const reads = (user: string): Promise<boolean> => isAllowed(asUser(cluster, user), 'get', '/app/a');
  const read = (path: string): string => readFileSync(cluster.at(path), 'utf8');
  return { cluster, attempt, run, reads, read };
}

serial('a renewal replaces a key once all its certificates are revoked', async (t) => {
  const { cluster, run, reads, read } = await setUp(t);
  await run('user add ann --role writer');
  const first = read('users/ann/ann.key');
  await run('cert renew ann');
  await run(`cert revoke ${new X509Certificate(read('users/ann/ann.crt')).serialNumber} --reason superseded`);
  await run('cert renew ann');
  t.is(read('users/ann/ann.key'), first);
  for (const renewal of ['cert renew ann', 'user renew ann', 'apply']) {
    const lost = read('users/ann/ann.key');
    await run('cert revoke ann');
    if (renewal === 'apply') rmSync(cluster.at('users/ann/ann.crt'));
    await run(renewal);
    t.not(read('users/ann/ann.key'), lost, renewal);
    t.true(await reads('ann'));
  }
});

serial('a revoked key that only its user has needs a new request', async (t) => {
  const { attempt, run } = await setUp(t);
  const approveNewKey = async (): Promise<void> => {
    const folder = temporaryFolder(t);
    await run(`user request joe --out ${folder}`);
    await run(`user approve ${folder}/joe.csr --role writer`);
  };
  await approveNewKey();
  await run('cert revoke joe');
  for (const renewal of ['cert renew joe', 'user renew joe'])
    t.regex((await attempt(renewal)).stderr, /^error:.*user request joe/s);
  await approveNewKey();
  await run('cert renew joe');
});

serial('apply --set adds a user by name, and never in the place of another', async (t) => {
  const { attempt, run, reads } = await setUp(t);
  const zoe = '{name: zoe,roles: [writer]}';
  for (const edit of [`[0]=${zoe}`, `[app]=${zoe}`, `=[${zoe}]`, '[app].name=zoe', `[zed]=${zoe}`])
    t.like(await attempt(`apply --set access.users${edit}`), { code: 64 }, edit);
  await run('apply --set access.users[zoe]={roles: [writer]}');
  t.deepEqual([await reads('app'), await reads('zoe')], [true, true]);
  await run('apply --set access.users[zoe]=null --set access.users[zed]={roles: [writer]}');
  t.true(await reads('zed'));
});

/** Restores a valid plan after a test that has spoilt it. */
const continueFromRecord = (t: ExecutionContext, { at }: TestCluster): void =>
  t.teardown(() => copyFileSync(at('applied.yaml'), at('quorate.yaml')));

serial('a mistake under access stops neither a backup nor a revocation', async (t) => {
  const { cluster, attempt, run, reads, read } = await setUp(t);
  for (const name of ['bob', 'bea']) await run(`user add ${name} --role writer`);
  const valid = read('quorate.yaml');
  continueFromRecord(t, cluster);
  const mistakes = [
    ['[writer]', '[writr]'],
    ['name: app,', 'name: app, pasword: true,'],
    ['readwrite', 'rw'],
    ['users:', 'user:'],
  ] as const;
  for (const [right, wrong] of mistakes) {
    cluster.writePlan(() => valid.replace(right, wrong));
    t.like(await attempt('access apply --prune'), { code: 1 }, wrong);
    await run(`snapshot save ${temporaryFolder(t)}/saved.db`);
    await run('upkeep');
  }
  t.true(readdirSync(cluster.at('backups')).some((name) => name.endsWith('.db')));
  await run('user revoke bea writer');
  await run('cert revoke bob');
  t.deepEqual([await reads('app'), await reads('bea'), await reads('bob')], [true, false, false]);
  cluster.writePlan((text) => text.replace(/^ {2}user:/m, '  users:'));
  t.regex((await attempt('apply')).stderr, /the plan is outdated.*removed writer from access.users\[bea\]/s);
  t.false(await reads('bea'), 'the corrected plan does not return the role');
});

serial('a mistake in what new certificates get stops no backup, renewal or revocation', async (t) => {
  const { cluster, run, reads, read } = await setUp(t);
  continueFromRecord(t, cluster);
  for (const name of ['cy', 'dee']) await run(`user add ${name} --role writer`);
  const key = read('members/m1/etc/quorate/server.key');
  const plan = parse(read('quorate.yaml'));
  plan.members[0].keyType = 'rsa';
  cluster.writePlan(() => stringify({ ...plan, pki: { ...plan.pki, certDays: 0, profiles: [{ name: 'ca' }] } }));
  for (const line of ['upkeep', 'cert renew cy']) await run(line);
  t.true(await reads('cy'));
  await run(`snapshot save ${temporaryFolder(t)}/saved.db`);
  await run('cert revoke cy');
  await run('user remove cy');
  await run('user revoke dee writer');
  t.false(await reads('dee'));
  await run('user remove dee');
  t.is(read('members/m1/etc/quorate/server.key'), key);
});

serial('a grant to a temporary user gets their date, and a duration that may mean months is refused', async (t) => {
  const { run, attempt } = await setUp(t);
  t.regex(
    (await attempt('user add tom --read /a/ --until 20m')).stderr,
    /error: --until 20m may mean minutes or months/,
  );
  await run('user add tom --read /a/ --until 20min');
  const { until } = JSON.parse((await run('user show tom --json')).stdout).grants[0];
  for (const access of ['--read /b/', '--readwrite /c/', 'writer'])
    t.is(Date.parse(JSON.parse((await run(`user grant tom ${access} --json`)).stdout).until), Date.parse(until));
});

serial('a line break in a prefix is named', async (t) => {
  const { attempt } = await setUp(t);
  for (const line of ['role add r', 'role grant writer', 'user add lb', 'user grant app'])
    t.regex((await attempt(`${line} --read /a\nb/`)).stderr, /^error: .*line break/ms, line);
});

serial('snapshot list has the file that snapshot save wrote by default', async (t) => {
  const { run } = await setUp(t);
  const previous = process.cwd();
  process.chdir(temporaryFolder(t));
  try {
    const saved = (await run('snapshot save')).stdout.trim();
    t.like(JSON.parse((await run('snapshot list --json')).stdout).backups[0], { path: saved, isForeign: false });
  } finally {
    process.chdir(previous);
  }
});

serial('snapshot list has named files once, and keeps those that undo a restore apart', async (t) => {
  const { attempt, cluster, run } = await setUp(t);
  const [kept, deleted] = [cluster.at('kept.db'), join(temporaryFolder(t), 'deleted.db')];
  for (const file of [kept, kept, deleted]) await run(`snapshot save ${file} --force`);
  t.like(JSON.parse((await run('snapshot list --json')).stdout).backups, [{ name: deleted }, { name: kept }]);
  rmSync(deleted);
  const refused = await cluster.run(['snapshot', 'restore', kept]);
  t.is(refused.code, 64);
  t.regex(refused.stderr, /^error: a restore discards all that was written to demo after the snapshot.*\nhint: --yes/);
  const { previousSnapshot } = JSON.parse((await run(`snapshot restore ${kept} --json`)).stdout);
  const { backups, previousSnapshots } = JSON.parse((await run('snapshot list --json')).stdout);
  t.like([backups, previousSnapshots], [[{ name: kept }], [{ name: previousSnapshot }]]);
  t.not(backups[1]?.name, kept);
  t.regex((await attempt('snapshot list')).stdout, /retired\/replaced-\S+\.db \(before a restore\)/);
});

serial('becoming an administrator is one difference', async (t) => {
  const { run } = await setUp(t);
  for (const [verb, change] of [
    ['grant', 'gains'],
    ['revoke', 'loses'],
  ]) {
    const { difference } = JSON.parse((await run(`user ${verb} app root --json`)).stdout);
    t.deepEqual(difference, [{ user: 'app', change, access: 'the role root' }]);
  }
});

serial('upkeep ends a role whose extension is not applied', async (t) => {
  const { cluster, attempt, run, reads } = await setUp(t);
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  await run(`user add una --role writer --until ${tomorrow}`);
  cluster.writePlan((text) => text.replace(new RegExp(`${tomorrow}(?!T)`), '2098-01-31'));
  await attempt('upkeep', 3);
  t.false(await reads('una'));
});

serial('one spreadsheet keeps working after a contract has ended', async (t) => {
  const { attempt, run } = await setUp(t);
  const file = join(temporaryFolder(t), 'people.csv');
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  writeFileSync(file, `name,role,until\nlee,writer,${tomorrow}\nmax,writer,90d\n`);
  const first = JSON.parse((await run(`invite --from ${file} --json`)).stdout);
  appendFileSync(file, 'ned,writer,Never\n');
  const second = JSON.parse((await run(`invite --from ${file} --json`, 3)).stdout);
  t.like(second, {
    skipped: [{ name: 'lee' }],
    invitations: [
      { name: 'max', until: first.invitations[1].until },
      { name: 'ned', until: undefined },
    ],
  });
  appendFileSync(file, 'oli,writer,6m\n');
  t.regex((await attempt(`invite --from ${file}`)).stderr, /line 5: 6m may mean minutes or months/);
});

serial('each --san adds a name, and a field that is set twice gets a warning', async (t) => {
  const { cluster, attempt, run, read } = await setUp(t);
  const { stderr } = await run(
    'apply --san a.test --set members[*].addresses=c.test --san b.test --set certDays=9 --set pki.certDays=365',
  );
  t.regex(stderr, /^warning: pki.certDays is set more than once/m);
  await run('apply --san d.test');
  const certificate = new X509Certificate(read('members/m1/etc/quorate/server.crt'));
  for (const name of ['a.test', 'b.test', 'c.test', 'd.test']) t.is(certificate.checkHost(name), name);
  t.like(await attempt('apply --san ,'), { code: 64 });
  const [, line = ''] = /^hint: .*: (quorate .*)/m.exec((await attempt('apply --days 400')).stderr) ?? [];
  t.like(await runHint(line), { code: 0 });
  t.regex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /certDays: 400/);
});

serial('a restore keeps unused invitations, and names those that were lost with the data', async (t) => {
  const { cluster, run } = await setUp(t);
  const file = join(temporaryFolder(t), 'saved.db');
  await run('invite fay --role writer');
  await run(`snapshot save ${file}`);
  await run('invite gus --role writer');
  t.notRegex((await run(`snapshot restore ${file}`)).stderr, /no longer works/);
  t.regex((await run('invite gus')).stderr, /earlier link no longer works/, 'it has worked until now');
  await run('down');
  rmSync(cluster.at('data'), { recursive: true });
  const { stderr } = await run(`recover --backup ${file}`);
  t.regex(stderr, /the invitation of gus no longer works.*: quorate invite gus /);
});

serial('a new user does not inherit the password of a removed one whom the store still has', async (t) => {
  const { cluster, run, read } = await setUp(t);
  await run('user add ida --role writer --password');
  const login = `ida:${read('users/ida/ida.password').trim()}`;
  await run('user remove ida');
  await etcdctlFor(asUser(cluster, 'root'))('user', 'add', login);
  await run('user add ida --role writer');
  t.false(await isAllowed({ ...asUser(cluster, 'app'), login }, 'get', '/app/a'));
});
