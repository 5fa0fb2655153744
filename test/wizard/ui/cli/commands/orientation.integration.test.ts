import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { commands } from '../../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { appliedCluster, plannedCluster } from '../../../../support/local-cluster.ts';
import { runHere, runHint } from '../../../../support/quorate.ts';
import { parseOnly } from '../suggestions/parse.ts';

test('the help fits on a screen, names every command, and has valid examples', async (t) => {
  const { code, stdout } = await runHere(['--help']);
  t.is(code, 0);
  t.true(stdout.split('\n').length <= 30);
  t.notRegex(stdout, /^.{81}/m);
  for (const { name } of commands) t.regex(stdout, new RegExp(` ${name.split(' ')[0]}(  |,|\n)`));
  const examples = stdout.match(/(?<=^ {2}quorate )\S.*?(?= {2})/gm) ?? [];
  t.is(examples.length, 2);
  for (const line of examples) parseOnly(line.split(' '));
  t.is((await runHere(['help'])).stdout, stdout);
  t.regex((await runHere(['help', 'user', 'delete'])).stdout, /^Usage: quorate user remove /);
});

test('a plan in a parent or child folder is named', async (t) => {
  const project = temporaryFolder(t);
  const { dir, at } = await plannedCluster(t, { dir: join(project, 'prod') });
  mkdirSync(at('users'));
  for (const { stderr } of [await runHint('quorate status', at('users')), await runHere(['plan', '--dir', project])])
    t.true(stderr.endsWith(` --dir ${dir}, which has a plan\n`), stderr);
});

test('a note says whether the kit of another cluster or DIR is used', async (t) => {
  const own = await appliedCluster(t, { count: 1 });
  const other = await plannedCluster(t, { count: 1 });
  const said = async (line: string, { members }: typeof own): Promise<string> => {
    const environment = { QUORATE_DIR: own.dir, ETCDCTL_ENDPOINTS: `https://127.0.0.1:${members[0]?.clientPort}` };
    return (await runHere(line.split(' '), 0, environment)).stderr;
  };
  t.regex(await said('kv get a', other), /note: using ETCDCTL_ENDPOINTS .*, not the plan of demo/);
  t.regex(await said('plan --offline', other), /note: using the plan of demo .*, not ETCDCTL_ENDPOINTS/);
  t.notRegex(await said('plan --offline', own), /note:/);
});

test('cert issue warns that a member does not use a certificate for its name', async (t) => {
  const { run } = await appliedCluster(t, { count: 1 });
  t.regex((await run(['cert', 'issue', 'server', 'm1', '--san', 'lb.test'])).stderr, /m1 does not use .*"addresses"/);
  t.notRegex((await run(['cert', 'issue', 'server', 'lb.test'])).stderr, /does not use/);
});

test('plan warns of a user without a role, and unrelated commands do not', async (t) => {
  const { run, writePlan } = await appliedCluster(t, { count: 1 });
  writePlan((text) => text.replace('roles: [writer]', 'roles: []'));
  t.regex((await run(['plan', '--offline'])).stderr, /app has no role/);
  t.notRegex((await run(['cert', 'crl'])).stderr, /has no role/);
});

test('an unknown field of the plan gets the fields of its own group', async (t) => {
  const { run, writePlan } = await plannedCluster(t, { count: 1 });
  writePlan((text) =>
    text
      .replace('name: m1,', 'name: m1, sans: [a], role: x, certDays: 1,')
      .replace('name: demo,', 'name: demo, quota-backend-bytes: 1,')
      .replace('prefix: /app/', 'prefix: /app/, path: x'),
  );
  const { stderr } = await run(['plan']);
  t.regex(stderr, /sans: unknown field\nhint: .* addresses; --san /);
  t.regex(stderr, /role: unknown field\nhint: .*the fields here are name, host, peerHost, clientPort, /);
  t.regex(stderr, /certDays: unknown field\nhint: it belongs in pki/);
  t.regex(stderr, /bytes: unknown field\nhint: etcd's flags go in cluster.settings/);
  t.regex(stderr, /path: unknown field\nhint: the fields here are access, prefix, key, end\n/);
});
