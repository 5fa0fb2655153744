// Commands that meet a pending edit of their own field, and the two that apply some pending edits.

import { copyFileSync, readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { listEditedFields } from '../../../wizard/plan/differences.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { testEngine } from '../../support/engines.ts';
import { asUser, isAllowed } from '../../support/etcdctl.ts';
import { engineFields } from '../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { shared } from '../../support/shared-fixture.ts';
import type { Cluster } from '../cluster.ts';
import { add, type Edit, set } from '../edit.ts';
import { readerOf } from '../rows/access.ts';

const { serial: test } = requires('etcd', 'etcdctl');

const clusterOf = shared(async (t: ExecutionContext) => {
  const cluster = await plannedCluster(t, { engine: testEngine() });
  await cluster.run(['apply', '--live', '--yes']);
  await cluster.run(['role', 'add', 'extra', '--read', '/extra/']);
  return cluster;
});

async function setUp(t: ExecutionContext) {
  const cluster = await clusterOf(t);
  const read = (file: string): string => readFileSync(cluster.at(file), 'utf8');
  const planIn = (file: string) => parsePlanText(read(file), file).plan;
  t.teardown(() => copyFileSync(cluster.at('applied.yaml'), cluster.at('quorate.yaml')));
  return {
    read,
    async run(line: string, code = 0): Promise<string> {
      const ended = await cluster.run([...line.split(' '), '--yes']);
      t.is(ended.code, code, `${line}: ${ended.stderr}`);
      return ended.stderr;
    },
    edit: (...edits: readonly Edit[]): void =>
      cluster.writePlan((text) => {
        const plan = parse(text);
        for (const edit of edits) edit.perform(plan, undefined as unknown as Cluster);
        return stringify(plan);
      }),
    /** The prefixes that the user can read, of the given ones. */
    async readable(user: string, ...prefixes: readonly string[]): Promise<string[]> {
      const allowed = await Promise.all(prefixes.map((prefix) => isAllowed(asUser(cluster, user), 'get', prefix)));
      return prefixes.filter((_, at) => allowed[at]);
    },
    pendingFields: () => listEditedFields(planIn('applied.yaml'), planIn('quorate.yaml')),
  };
}

const extraPermission = { access: 'read', prefix: '/extra/' };

/** The user has the roles USER-a and USER-b, for /USER-a/ and /USER-b/. Each pending edit gives /extra/ too. */
const conflicts = [
  {
    user: 'ann',
    pending: [add('access.users[ann].roles', 'extra')],
    grant: 'user grant ann writer',
    revocation: 'user revoke ann ann-a',
  },
  {
    user: 'bob',
    pending: [add('access.roles[bob-a].permissions', extraPermission)],
    grant: 'role grant bob-a --read /app/',
    revocation: 'role revoke bob-a --read /bob-a/',
  },
  {
    user: 'cy',
    until: { 'cy-a': '2096-01-31' },
    pending: [add('access.users[cy].roles', 'extra'), set('access.users[cy].until[cy-a]', '2098-01-31')],
    grant: 'user grant cy cy-a --until 2097-01-31',
    revocation: 'user revoke cy cy-a',
  },
];

for (const { user, until, pending, grant, revocation } of conflicts)
  test(`a pending edit refuses ${grant}, and does not undo ${revocation}`, async (t) => {
    const { run, edit, read, readable } = await setUp(t);
    const [a, b] = [`${user}-a`, `${user}-b`];
    edit(
      ...[a, b].map((name) => add('access.roles', readerOf(name))),
      add('access.users', { name: user, roles: [a, b], until }),
    );
    await run('apply');
    const reads = () => readable(user, `/${a}/`, `/${b}/`, '/extra/', '/app/');
    edit(...pending);
    const texts = ['quorate.yaml', 'applied.yaml'].map(read);
    t.regex(await run(grant, 1), /conflicts with a pending edit of access\./);
    t.deepEqual(['quorate.yaml', 'applied.yaml'].map(read), texts);
    t.deepEqual(await reads(), [`/${a}/`, `/${b}/`]);

    t.regex(await run(revocation), /also affects a pending edit/);
    t.deepEqual(await reads(), [`/${b}/`]);
    await run('apply');
    t.deepEqual(await reads(), [`/${b}/`, '/extra/']);
  });

test('a revoked role does not return under the name that a pending edit gives it, nor leave its date', async (t) => {
  const { run, edit, readable } = await setUp(t);
  edit(
    ...['eve-a', 'eve-b'].map((name) => add('access.roles', readerOf(name))),
    add('access.users', { name: 'eve', roles: ['eve-a', 'eve-b', 'extra'] }),
  );
  await run('apply');
  edit(
    set('access.roles[eve-a].name', 'renamed'),
    set('access.users[eve].roles', ['renamed', 'eve-b', 'extra']),
    set('access.users[eve].until', { 'eve-b': '2098-01-31' }),
  );
  t.regex(await run('user revoke eve eve-a'), /would have\s+given the access back/);
  await run('user revoke eve eve-b');
  await run('apply');
  t.deepEqual(await readable('eve', '/eve-a/', '/eve-b/', '/extra/'), ['/extra/']);
});

test('a removed user stays removed, although an edit of their entry is pending', async (t) => {
  const { run, edit, read, pendingFields } = await setUp(t);
  await run('user add dee --role writer');
  edit(add('access.users[dee].roles', 'extra'));
  await run('user remove dee');
  t.deepEqual(pendingFields(), []);
  t.notRegex(read('quorate.yaml'), /\bdee\b/);
});

const bystanders = [add('access.users[app].roles', 'extra'), set('pki.certDays', 90)];

test('a restore with a new engine applies the cluster and the members, and no other edit', async (t) => {
  const { run, edit, readable, pendingFields } = await setUp(t);
  const file = `${temporaryFolder(t)}/saved.db`;
  await run(`snapshot save ${file}`);
  const engine = testEngine() === 'etcd' ? 'included' : 'etcd';
  await run('down');
  edit(set('cluster.engine', engine), set('cluster.etcdVersion', engineFields(engine).etcdVersion));
  edit(set('members[m1].settings[snapshot-count]', 4321), ...bystanders);
  await run(`snapshot restore ${file}`);
  t.deepEqual(pendingFields(), ['pki.certDays', 'access.users[app].roles']);
  t.deepEqual(await readable('app', '/app/', '/extra/'), ['/app/']);
});

test('a rotation applies the fields of the CA, and no other edit', async (t) => {
  const { run, edit, readable, pendingFields } = await setUp(t);
  edit(set('pki.keyType', 'ecdsa-p256'), set('access.users[app].keyType', 'ed25519'));
  for (const line of ['cert renew app --new-key', 'cert rotate-ca'])
    t.regex(await run(line, 1), /type of a pending edit: .*access\.users\[app\]\.keyType/);
  edit(set('access.users[app].keyType', undefined), set('pki.organization', 'Acme'), ...bystanders);
  await run('cert rotate-ca');
  await run('cert rotate-ca --finish');
  t.deepEqual(pendingFields(), ['pki.certDays', 'access.users[app].roles']);
  t.deepEqual(await readable('app', '/app/', '/extra/'), ['/app/']);
});
