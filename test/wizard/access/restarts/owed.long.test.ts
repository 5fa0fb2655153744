// On etcd, exit code 0 means that nothing which was open still has the access that ended.

import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { TestClients } from '../../operations/credentials/clients.ts';

const { serial: test } = requires('etcd', 'etcdctl');

async function withAnn(t: ExecutionContext) {
  const made = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await made.runOk('up --detach');
  await made.runOk('role add pay --readwrite /app/');
  await made.runOk('user add ann --role pay');
  const copyKit = () => {
    const folder = temporaryFolder(t);
    cpSync(made.cluster.at('users/ann'), folder, { recursive: true });
    return { name: 'ann', folder };
  };
  return { ...made, clients: new TestClients(t, made.cluster), copyKit };
}

test('a lost read restarts etcd, whatever is lost with it, and whoever made the user', async (t) => {
  const { cluster, run, runOk, clients, copyKit } = await withAnn(t);
  await runOk('role add logs --write /logs/');
  await runOk('user grant ann logs writer');
  const receives = await clients.watch(copyKit());
  t.notRegex(await runOk('user revoke ann writer'), /restart/, 'another role reads the same keys');
  await runOk('user revoke ann pay --no-restart');
  t.like(await run('user revoke ann logs'), { code: 2 });

  const root = etcdctlAs(cluster, 'root');
  await runOk('cert issue client ext');
  await root('user', 'add', 'ext', '--no-password');
  await root('user', 'grant-role', 'ext', 'pay');
  t.regex(await runOk('role revoke pay --read /app/ --yes'), /closed the connections of ann, ext\n/);
  t.false(await receives());
});

const regrants = {
  'is removed and added again': [['user remove ann --yes'], 'user add ann --role pay'],
  'loses a role and a kit, and gets the role back': [
    ['user revoke ann pay', 'user reset ann --yes'],
    'user grant ann pay',
  ],
} as const;

for (const [title, [endings, grant]] of Object.entries(regrants))
  test(`the connection of a revoked key gets nothing if its user ${title}`, async (t) => {
    const { cluster, run, runOk, clients, copyKit } = await withAnn(t);
    const writes = clients.connection(copyKit());
    t.true(await writes());
    const pid = cluster.pid('m1');
    for (const ending of endings) await runOk(ending);
    await runOk('plan');
    t.is(cluster.pid('m1'), pid, 'the restart waits while the name has no role');
    const refused = await run(grant);
    t.not(refused.code, 0);
    t.regex(refused.stderr, /would get the new access too, and the restart was not confirmed/);
    t.false(await writes());
    await runOk(`${grant} --yes`);
    t.false(await writes());
    t.true(await clients.newConnections(copyKit())());
  });

test('the losses that 0.10.0 has recorded are still closed, and only once', async (t) => {
  const { cluster, run, runOk, clients, copyKit } = await withAnn(t);
  const receives = await clients.watch(copyKit());
  // The start time of etcd is exact to a second.
  await delay(1_000);
  await runOk('user revoke ann pay --no-restart');
  const path = cluster.at('state.json');
  const { owedRestarts: _, ...state } = JSON.parse(readFileSync(path, 'utf8'));
  const [past, now] = ['2020-01-01T00:00:00.000Z', new Date().toISOString()];
  const earlier = {
    unloggedLosses: [
      { kind: 'connections', user: 'portal', at: now },
      { kind: 'connections', user: 'closed', at: past },
      { kind: 'connections', user: 'late', at: past },
    ],
    lateRejections: [{ user: 'late', member: 'm1', acceptsUntil: now }],
    watchesClosed: { m1: past },
  };
  writeFileSync(path, JSON.stringify({ ...state, ...earlier }));
  t.regex((await run('plan')).stdout, /connections of ann, late, portal\W+may be open/);
  await runOk('apply --yes');
  t.false(await receives());
  t.notRegex(readFileSync(path, 'utf8'), /unloggedLosses|lateRejections|watchesClosed/);
  await runOk('plan');
});
