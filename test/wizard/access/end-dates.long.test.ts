// Access ends at its date without a portal, a timer or a command.

import { createPrivateKey, hkdfSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import type { ExecutionContext } from 'ava';
import { endPassedGrants } from '../../../wizard/access/end-dates.ts';
import type { AccessEvent } from '../../../wizard/access/history/events.ts';
import { summarizeHistory } from '../../../wizard/access/history/log.ts';
import { importHostCopy, updateHostCopies } from '../../../wizard/access/migrations/host-copies.ts';
import { EncryptedStore } from '../../../wizard/access/records/sealed.ts';
import { memberFiles, memberFolder, upkeepFiles } from '../../../wizard/dir/layout.ts';
import { findEndDateProcess } from '../../../wizard/dir/process-records.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { bothEngines } from '../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed, runEtcdctl } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { isAlive, plannedCluster, rootClient, type TestCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { prepared } from '../../support/prepared-cluster.ts';
import { runHere, start } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { until, within } from '../../support/wait.ts';
import { testWorkspace } from '../../support/workspace.ts';

const { serial: test } = requires('etcd', 'etcdctl');

const writes = (cluster: TestCluster, user: string, member = 0): Promise<boolean> =>
  isAllowed(asUser(cluster, user, cluster.members[member]?.clientPort), 'put', '/app/k', 'v');

const untilDenied = (cluster: TestCluster, user: string, member = 0) =>
  until(`the end of ${user}'s access`, async () => {
    const as = asUser(cluster, user, cluster.members[member]?.clientPort);
    return (await runEtcdctl(as, 'put', '/app/k', 'v')).outcome === 'denied';
  });

async function datesIn(cluster: TestCluster): Promise<string[]> {
  const roles = await etcdctlFor(asUser(cluster, 'root'))('role', 'list');
  return roles.split('\n').filter((name) => name.startsWith('quorate-until/'));
}

for (const engine of bothEngines)
  test(`${engine}: a grant ends although all keys were deleted, and the store has each change of a date`, async (t) => {
    const { cluster, runOk } = await prepared(t, { engine, keyType: 'ecdsa-p256' });
    await runOk('up -d');
    await runOk('user add ann --role writer --until 2098-01-31');
    t.deepEqual(await datesIn(cluster), ['quorate-until/2098-02-01T00:00:00.000Z/ann/writer']);
    t.notRegex(await runOk('role list'), /quorate-until/);
    t.regex(await runOk('access export'), /name: ann,.* until: \{ writer: "?2098-01-31"? \}/);
    await runOk('access apply --prune');
    await runOk('user grant ann writer --until 2099-01-31');
    t.deepEqual(await datesIn(cluster), ['quorate-until/2099-02-01T00:00:00.000Z/ann/writer']);
    await runOk('user grant ann writer --until never');
    await runOk('user add gone --role writer --until 2098-01-31');
    await runOk('user remove gone --yes');
    t.deepEqual(await datesIn(cluster), []);

    await runOk('user add kim --role writer --until 15s');
    t.true(await writes(cluster, 'kim'));
    await etcdctlFor(asUser(cluster, 'root'))('del', '--prefix', '');
    await untilDenied(cluster, 'kim');
    t.true(await writes(cluster, 'ann'));
    await runOk('plan');
    await runOk('user grant kim writer --until 1h');
    t.true(await writes(cluster, 'kim'));
  });

test('down stops the process that ends grants on etcd, and up starts it again', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('up -d');
  t.is(await findEndDateProcess(cluster.dir), undefined);
  await runOk('user add kim --role writer --until 15s');
  const { pid = 0 } = (await findEndDateProcess(cluster.dir)) ?? {};
  await runOk('down');
  t.true(pid > 0 && !isAlive(pid));
  await runOk('up -d');
  t.true(await writes(cluster, 'kim'));
  await untilDenied(cluster, 'kim');
});

test('a new cluster of the included store has dated roles and ends them, without a command', async (t) => {
  const cluster = await plannedCluster(t);
  const end = new Date(Date.now() + 15_000).toISOString();
  cluster.writePlan((text) => text.replace('roles: [writer] }', `roles: [writer], until: { writer: ${end} } }`));
  t.like(await cluster.run(['apply']), { code: 0 });
  const settings = parseEnv(readFileSync(cluster.at(`${memberFolder('m1')}/${memberFiles.environment}`), 'utf8'));
  const serving = start(['serve'], '', settings);
  t.teardown(async () => {
    serving.kill('SIGTERM');
    await serving.ended;
  });
  await until(
    'a write',
    async () => (await runEtcdctl(asUser(cluster, 'app'), 'put', '/app/k', 'v')).outcome === 'allowed',
  );
  await untilDenied(cluster, 'app');
  t.true(Date.now() >= Date.parse(end));
});

test('the included store ends a watch after a leader change, and a grant in a restored snapshot', async (t) => {
  const { cluster, runOk } = await prepared(t, { count: 3, keyType: 'ecdsa-p256' });
  await runOk('up -d');
  await runOk('user add kim --role writer --until 30s --password');
  const watch = runEtcdctl({ ...asUser(cluster, 'kim', cluster.members[2]?.clientPort) }, 'watch', '/app/k');
  const snapshot = cluster.at('../before.db');
  await etcdctlFor(asUser(cluster, 'root'))('snapshot', 'save', snapshot);
  const client = rootClient(t, cluster);
  const statuses = await Promise.all(client.endpoints.map((endpoint) => client.status(endpoint)));
  const leader = statuses.findIndex(({ leader, header }) => leader === header.memberId);
  t.true(await writes(cluster, 'kim'));
  await cluster.kill(`m${leader + 1}`);
  await untilDenied(cluster, 'kim', (leader + 1) % 3);
  if (leader === 2) await runOk('up -d');
  t.regex((await within('the end of the watch', watch)).stderr, /watch is canceled by the server/);
  await runOk('up -d');

  const password = readFileSync(cluster.at('users/kim/kim.password'), 'utf8').trim();
  const asKim = { endpoints: [await serveSnapshot(t, snapshot)], login: `kim:${password}`, timeoutSeconds: 2 };
  await until('a denial', async () => /permission denied/.test((await runEtcdctl(asKim, 'get', '/app/k')).stderr));
});

/** Starts a member on a snapshot without DIR, so that no command corrects the users and roles. Returns its URL. */
async function serveSnapshot(t: ExecutionContext, snapshot: string): Promise<string> {
  const [url, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const member = [
    `--data-dir=${join(temporaryFolder(t), 'data')}`,
    '--name=alone',
    `--initial-cluster=alone=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  const restored = await runHere(['snapshot', 'restore', snapshot, '--keep-users', ...member]);
  t.is(restored.code, 0, restored.stderr);
  const urls = [`--listen-peer-urls=${peerUrl}`, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  const serving = start(['serve', ...member, ...urls]);
  t.teardown(async () => {
    serving.kill('SIGTERM');
    await serving.ended;
  });
  return url;
}

test("a host converts the dates that 0.9.0 has stored for it, with DIR's later changes", async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('up -d');
  for (const name of ['ann', 'bob']) await runOk(`user add ${name} --role writer`);
  const client = rootClient(t, cluster);
  // Only the files of this DIR are used: they have the key of a host's upkeep.
  const files = await plannedCluster(t);
  files.writePlan((text) => `${text.replace('engine: included', 'run: systemd')}upkeep: { onHosts: true }\n`);
  t.is((await files.run(['apply'])).code, 0);
  const { plan } = parsePlanText(readFileSync(files.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const hostKey = readFileSync(files.at(`${memberFolder('m1')}/${upkeepFiles.key}`), 'utf8');

  const grant = (user: string, until?: string): AccessEvent => {
    return { id: user, at: '2026-01-01T00:00:00.000Z', kind: 'granted', user, role: 'writer', by: '', until };
  };
  const [first, second] = ['2098-01-01T00:00:00.000Z', '2099-01-01T00:00:00.000Z'];
  const secret = createPrivateKey(hostKey).export({ type: 'pkcs8', format: 'der' });
  const copy = new EncryptedStore(client, Buffer.from(hkdfSync('sha256', secret, '', 'end dates', 32)));
  const stored = ['app', 'ann', 'bob'].map((user) => grant(user, first));
  await copy.put(`/quorate/access/end-dates/${copy.sealId}`, stored);
  const log = summarizeHistory([grant('app'), grant('ann', first), grant('bob', second)]);
  await updateHostCopies(client, testWorkspace(files.dir, plan), log);

  const signal = AbortSignal.timeout(30_000);
  await importHostCopy(client, hostKey, signal);
  t.is(await etcdctlFor(asUser(cluster, 'root'))('get', '--prefix', '/quorate/access/end-dates/'), '');
  const writersAt = async (time: string): Promise<boolean[]> => {
    await endPassedGrants(client, new Date(time), signal);
    return Promise.all(['app', 'ann', 'bob'].map((user) => writes(cluster, user)));
  };
  t.deepEqual(await writersAt('2097-12-31T23:59:59Z'), [true, true, true]);
  t.deepEqual(await writersAt(first), [true, false, true]);
  t.deepEqual(await writersAt('2099-01-02'), [true, false, false]);
  t.deepEqual(await datesIn(cluster), []);
  await runOk('apply --yes');
});
