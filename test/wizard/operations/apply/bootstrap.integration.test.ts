import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { EtcdClient } from '#cluster';
import { bootstrapUsersAndRoles } from '../../../../wizard/access/bootstrap.ts';
import { isEnablingAuth } from '../../../../wizard/access/enable-auth.ts';
import { verifyAccess } from '../../../../wizard/access/verify.ts';
import { fallbackLogin } from '../../../../wizard/dir/admin-login.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { connectAsRoot } from '../../../../wizard/members/client/client.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { WizardError } from '../../../../wizard/util/errors/errors.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { startForbiddenWriter } from '../../../support/first-answers.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, plannedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { etcdPath, requires } from '../../../support/required-tools.ts';
import { testWorkspace } from '../../../support/workspace.ts';

requires('etcd').test('etcd starts with its users and auth, and bootstrap recreates deleted ones', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  const endpoints = cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
  const firstAnswers = await startForbiddenWriter(t, cluster.dir, endpoints);
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 0, up.stderr);
  t.deepEqual(new Set(await firstAnswers()), new Set(['denied']));
  t.deepEqual(await bootstrapSteps(t, cluster), []);
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const client = await connectAsRoot(plan, onDisk(cluster.dir));
  t.teardown(() => client.close());
  t.like(await client.auth.status(), { enabled: true });
  await client.auth.userDelete('app');
  await client.auth.roleDelete('writer');
  t.deepEqual(await bootstrapSteps(t, cluster), [
    'added role writer',
    'granted role writer readwrite prefix /app/',
    'added user app',
    'granted user app role writer',
  ]);
});

/** Runs `bootstrap`, and returns the changes that it has made in the store. */
async function bootstrapSteps(t: ExecutionContext, cluster: TestCluster): Promise<readonly string[]> {
  const { code, stderr } = await cluster.run(['bootstrap', '--verbose']);
  t.is(code, 0, stderr);
  return stderr.match(/^(added|granted|revoked|removed|deleted|changed|enabled) .*/gm) ?? [];
}

/** Returns a folder with an etcd that only knows its version. */
function failingEtcdFolder(t: ExecutionContext): string {
  const folder = temporaryFolder(t);
  const script = `#!/bin/sh\n[ "$1" = --version ] && exec '${etcdPath}' --version\nexit 1\n`;
  writeFileSync(join(folder, 'etcd'), script, { mode: 0o755 });
  return folder;
}

requires('etcd', 'etcdctl').test(
  'after a first start that failed, etcd starts with the users of the corrected plan',
  async (t) => {
    const cluster = await appliedCluster(t, { engine: 'etcd' });
    t.is((await cluster.run(['up', '-d'], { PATH: `${failingEtcdFolder(t)}:${process.env.PATH}` })).code, 1);
    t.true(existsSync(cluster.at('data/m1/member/snap/db')));
    cluster.writePlan((text) => text.replace('prefix: /app/', 'prefix: /shop/'));
    t.is((await cluster.run(['apply'])).code, 0);
    t.is((await cluster.run(['up', '-d'])).code, 0);
    const { auth } = rootClient(t, cluster);
    t.deepEqual(
      (await auth.roleGet('writer')).map(({ key }) => String(Buffer.from(key))),
      ['/shop/'],
    );
    t.regex(await etcdctlAs(cluster, 'app')('put', '/shop/a', '1'), /^OK/);
  },
);

test('without etcd in PATH a plan for it is refused with what to install, and nothing is started', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  const { code, stderr } = await cluster.run(['up'], { PATH: '/nonexistent' });
  t.is(code, 1);
  t.regex(stderr, /^error: the plan says engine: etcd, but there is no etcd in PATH\nhint: install it/);
  t.is(cluster.pid('m1'), undefined);
});

test("bootstrap of a cluster that does not run, or without root's kit, says what is missing", async (t) => {
  const [cluster, planned] = await Promise.all([appliedCluster(t), plannedCluster(t)]);
  const down = await cluster.run(['bootstrap']);
  t.is(down.code, 1);
  t.regex(down.stderr, /^error: demo is not running on this machine\nhint: quorate up --detach --dir /);
  const bare = await planned.run(['bootstrap']);
  t.is(bare.code, 1);
  t.regex(bare.stderr, /^error: root's client kit can't be used: .*users\/root\/.*\nhint: quorate apply --dir /);
});

/** As the client, until it has changed so many things: then it is gone, as after a kill. */
function killedAfter(client: EtcdClient, changes: number): EtcdClient {
  let left = changes;
  const auth = new Proxy(client.auth, {
    get(target, name) {
      const call = Reflect.get(target, name) as unknown;
      if (typeof call !== 'function') return call;
      return (...args: unknown[]): unknown => {
        if (/Add$|Grant|^enable$/.test(String(name)) && left-- <= 0) throw new Killed();
        return Reflect.apply(call, target, args);
      };
    },
  });
  return new Proxy(client, {
    get: (target, name) => {
      const own = name === 'auth' ? auth : (Reflect.get(target, name, target) as unknown);
      return typeof own === 'function' ? own.bind(target) : own;
    },
  });
}

class Killed extends Error {}

requires('etcd').test('bootstrap resumes after an interruption at any step, and enables auth last', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const client = await connectAsRoot(plan, onDisk(cluster.dir));
  t.teardown(() => client.close());
  await client.auth.disable();
  for (const user of await client.auth.userList()) await client.auth.userDelete(user);
  for (const role of await client.auth.roleList()) await client.auth.roleDelete(role);
  const workspace = testWorkspace(cluster.dir, plan);
  let kills = 0;
  for (;;) {
    // One step further each time: what was done before is not done again, apart from the three steps that enable auth.
    const run = bootstrapUsersAndRoles(killedAfter(client, Math.max(1, kills - 7)), workspace);
    const ended = await run.then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof Killed)) throw error;
        return false;
      },
    );
    if (ended) break;
    t.false((await client.auth.status()).enabled, 'auth is turned on last');
    kills += 1;
    t.true(kills < 50);
  }
  t.true(kills > 8, `${kills} kills`);
  t.true((await client.auth.status()).enabled);
  t.deepEqual(await client.auth.userList(), ['app', 'root']);
});

for (const engine of ['included', 'etcd'] as const)
  requires('etcd').test(
    `a role keeps separate read and write permissions on one range, and those granted outside the plan: ${engine}`,
    async (t) => {
      const cluster = await plannedCluster(t, { engine });
      const both = '[{ access: read, prefix: /app/ }, { access: write, prefix: /app/ }, { access: read, key: /one }]';
      cluster.writePlan((text) => text.replace('[{ access: readwrite, prefix: /app/ }]', both));
      t.is((await cluster.run(['apply'])).code, 0);
      t.is((await cluster.run(['up', '-d'])).code, 0);
      const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
      const client = await connectAsRoot(plan, onDisk(cluster.dir));
      t.teardown(() => client.close());
      const one = { access: 'readwrite', key: Buffer.from('/one') } as const;
      await client.auth.roleGrantPermission('writer', one);
      const granted = async () =>
        (await client.auth.roleGet('writer')).map(({ access, key }) => `${access} ${Buffer.from(key)}`).sort();
      const before = await granted();
      for (let times = 0; times < 2; times += 1) {
        t.deepEqual(await bootstrapSteps(t, cluster), [], 'nothing is left to do');
        t.deepEqual(await granted(), before);
      }
      t.deepEqual(before, ['readwrite /app/', 'readwrite /one']);
    },
  );

test('verification fails if a user lacks planned permissions or auth is disabled', async (t) => {
  endsBroken(t, 'auth stays disabled');
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const client = await connectAsRoot(plan, onDisk(cluster.dir));
  t.teardown(() => client.close());
  const seen = () => verifyAccess(client, testWorkspace(cluster.dir, plan));
  t.deepEqual(await seen(), {
    verified: ['verified: requests without a certificate are rejected, as are unauthorized requests by app'],
    notes: [],
  });
  await client.auth.userAdd('mallory', undefined);
  t.regex((await seen()).notes.join(), /users that are not in the plan: mallory/);
  await client.auth.userRevokeRole('app', 'writer');
  await t.throwsAsync(seen(), {
    instanceOf: WizardError,
    code: 'unverified',
    message: /is missing permissions that the plan grants to user app/,
  });
  await client.auth.userGrantRole('app', 'writer');
  await client.auth.disable();
  await t.throwsAsync(seen(), { code: 'unverified', message: /auth is disabled again/ });
});

test('up with a member name finishes an interrupted enabling of auth', async (t) => {
  const cluster = await appliedCluster(t);
  await fallbackLogin.write(onDisk(cluster.dir), { user: 'quorate-enabling-auth', password: 'saved-before' });
  const { code, stderr } = await cluster.run(['up', 'm1', '-d']);
  t.is(code, 0, stderr);
  t.false(await isEnablingAuth(onDisk(cluster.dir)));
  t.true((await rootClient(t, cluster).auth.status()).enabled);
});
