import { existsSync, readFileSync, rmSync, watch } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { testEngine } from '../../../support/engines.ts';
import { runDoctor } from '../../../support/final-checks/doctor.ts';
import {
  canWrite,
  certificateAt,
  copyKit,
  copyOut,
  exits,
  type KitCopy,
  kitIn,
  listNumberOf,
} from '../../../support/kit-copies.ts';
import { appliedCluster, isAlive, type TestCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane } from '../../../support/tmux.ts';
import { eventually } from '../../../support/wait.ts';

const engine = testEngine();

const tools = requires('etcd', 'etcdctl', 'openssl');
const rotateCa = ['cert', 'rotate-ca'];
const finish = [...rotateCa, '--finish'];

const issuerOf = (cluster: TestCluster, member: string): string =>
  certificateAt(cluster.at(`members/${member}/etc/quorate/server.crt`)).issuer;

const untilRejected = (cluster: TestCluster, kit: KitCopy): Promise<boolean> =>
  eventually('the kit is rejected', async () => ((await canWrite(cluster, kit)) ? undefined : true));

tools.serial(`old kits work until --finish, and new kits work throughout: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { engine });
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, 'kubeadm');
  const copyKubeadm = (): KitCopy => kitIn(copyOut(cluster, 'kubeadm'), 'apiserver-etcd-client');
  const oldKits = [copyKit(cluster, 'app'), copyKubeadm()];
  const before = await listNumberOf(cluster);

  const { stderr } = await exits(t, cluster, 0, ...rotateCa);
  t.regex(stderr, / send the new client kits in users\/ to: root, app, kube-apiserver-etcd-client$/m);
  t.regex(stderr, /restart its API server/);
  const exported = cluster.at('../exported');
  await exits(t, cluster, 0, 'cert', 'export', 'app', '--format', 'pem', '--out', exported);
  const newKits = [copyKit(cluster, 'app'), copyKubeadm(), kitIn(exported, 'app')];
  for (const kit of [...oldKits, ...newKits]) t.true(await canWrite(cluster, kit), kit.cert);
  const paused = await listNumberOf(cluster);

  t.regex((await exits(t, cluster, 0, ...finish)).stderr, /locks out:\n(.*\n)*.*Kubernetes API server/);
  for (const kit of newKits) t.true(await canWrite(cluster, kit), kit.cert);
  t.deepEqual(await Promise.all(oldKits.map((kit) => canWrite(cluster, kit))), [false, false]);
  t.true(before < paused && paused < (await listNumberOf(cluster)), 'the numbers of the lists increase');
});

tools.serial(`the cluster can be operated while both CAs are trusted: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { engine });
  await exits(t, cluster, 0, 'up', '-d');
  await exits(t, cluster, 0, 'user', 'add', 'ann', '--role', 'writer');
  const [oldApp, oldAnn] = [copyKit(cluster, 'app'), copyKit(cluster, 'ann')];
  await exits(t, cluster, 0, ...rotateCa);
  await exits(t, cluster, 0, 'user', 'add', 'bob', '--role', 'writer');
  const [newAnn, bob] = [copyKit(cluster, 'ann'), copyKit(cluster, 'bob')];

  await exits(t, cluster, 0, 'cert', 'revoke', certificateAt(oldAnn.cert).serialNumber, 'bob', '--yes');
  await Promise.all([oldAnn, bob].map((kit) => untilRejected(cluster, kit)));
  t.true(await canWrite(cluster, newAnn));
  await exits(t, cluster, 0, 'cert', 'renew', 'bob', '--new-key');
  await exits(t, cluster, 0, 'cert', 'renew', '--all');
  await exits(t, cluster, 0, 'upkeep');
  await exits(t, cluster, 0, 'snapshot', 'save', cluster.at('../backup.db'));
  await exits(t, cluster, 0, 'down');
  rmSync(cluster.at('data'), { recursive: true });
  await exits(t, cluster, 0, 'snapshot', 'restore', cluster.at('../backup.db'), '--yes');
  await exits(t, cluster, 0, 'up', '-d');
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  await exits(t, cluster, 0, 'member', 'add', 'm2', `127.0.0.1:${clientPort},${peerPort}`);
  const both = { members: [...cluster.members, { name: 'm2', clientPort, peerPort }] };
  // A new etcd member serves clients some seconds after it has joined.
  await eventually('m2 serves', async () => (await canWrite(both, newAnn).catch(() => false)) || undefined);
  t.true(await canWrite(both, oldApp), 'renewed and added members have certificates of the old CA');

  await exits(t, cluster, 0, 'plan');
  await exits(t, cluster, 0, 'cert', 'verify', '--live', '--strict');
  t.notRegex((await exits(t, cluster, 0, 'status', '--json')).stdout, /"reason"/);
  t.notRegex((await runDoctor(cluster.run)).stdout, /"severity": "error"/);
  const listed = await exits(t, cluster, 0, 'cert', 'list', '--subject', 'app');
  t.true(listed.stdout.includes(certificateAt(oldApp.cert).serialNumber.toLowerCase()));

  await exits(t, cluster, 0, ...finish);
  t.true(await canWrite(both, newAnn));
  t.false(await canWrite(cluster, bob));
});

test('a revoked certificate is not replaced by any later rotation', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, 'cert', 'revoke', 'app', '--yes');
  const revoked = readFileSync(cluster.at('users/app/app.crt'), 'utf8');
  const key = readFileSync(cluster.at('users/app/app.key'), 'utf8');
  for (const options of [[], ['--new-keys'], []]) {
    t.regex(
      (await exits(t, cluster, 0, ...rotateCa, ...options)).stderr,
      / send the new client kits in users\/ to: root$/m,
    );
    await exits(t, cluster, 0, ...finish);
    t.is(readFileSync(cluster.at('users/app/app.crt'), 'utf8'), revoked);
  }
  await exits(t, cluster, 0, 'cert', 'renew', 'app');
  t.not(readFileSync(cluster.at('users/app/app.key'), 'utf8'), key, 'the key from before --new-keys is not certified');
});

test('a revoked certificate that has since expired is not replaced either', async (t) => {
  const cluster = await appliedCluster(t, { now: new Date(Date.now() - 400 * 86_400_000) });
  await exits(t, cluster, 0, 'cert', 'revoke', 'app', '--yes');
  await exits(t, cluster, 0, 'cert', 'crl', '--renew');
  const revoked = readFileSync(cluster.at('users/app/app.crt'), 'utf8');
  await exits(t, cluster, 0, ...rotateCa);
  await exits(t, cluster, 0, ...finish);
  t.is(readFileSync(cluster.at('users/app/app.crt'), 'utf8'), revoked);
});

tools.serial('a rotation that is killed while it restarts etcd completes when it is repeated', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd' });
  await exits(t, cluster, 0, 'up', '-d');
  const old = copyKit(cluster, 'app');
  const pid = cluster.pid('m1');
  if (pid === undefined) return t.fail('m1 is not running');
  const running = cluster.start(rotateCa);
  const watcher = watch(cluster.at('run'), (_, name) => {
    if (name === 'restarting') running.kill('SIGKILL');
  });
  await running.ended.finally(() => watcher.close());
  if (isAlive(pid)) process.kill(pid, 'SIGKILL');
  await eventually('m1 has exited', () => (isAlive(pid) ? undefined : true));
  await exits(t, cluster, 0, ...rotateCa);
  t.true(await canWrite(cluster, old));
});

tools.serial('--finish changes nothing while a member is down', async (t) => {
  const cluster = await appliedCluster(t, { count: 3 });
  await exits(t, cluster, 0, 'up', '-d');
  const old = copyKit(cluster, 'app');
  await exits(t, cluster, 0, ...rotateCa);
  await cluster.kill('m3');
  t.regex((await exits(t, cluster, 1, ...finish)).stderr, /m3 is stopped/);
  await exits(t, cluster, 0, 'up', '-d');
  t.true(await canWrite(cluster, old));
});

test('--finish names certificates without a successor, and locks them out only with --yes', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, 'cert', 'issue', 'metrics-client', 'scraper');
  await exits(t, cluster, 0, 'cert', 'issue', 'client', 'app', '--out', cluster.at('../laptop'));
  await exits(t, cluster, 0, ...rotateCa);
  const namesIn = ({ stdout }: { stdout: string }): string[] =>
    JSON.parse(stdout)
      .lockedOut.map(({ name }: { name: string }) => name)
      .sort();
  t.deepEqual(namesIn(await exits(t, cluster, 0, ...rotateCa, '--status', '--json')), ['app', 'scraper']);
  const { stderr } = await exits(t, cluster, 0, ...rotateCa, '--status');
  const [, name = ''] = /scraper: .*; quorate cert renew (\S+)/.exec(stderr) ?? [];
  await exits(t, cluster, 0, 'cert', 'renew', name);
  const exported = cluster.at('../exported');
  await exits(t, cluster, 0, 'cert', 'export', cluster.at(`${name}.crt`), '--format', 'pem', '--out', exported);
  t.is(readFileSync(join(exported, 'ca.crt'), 'utf8').match(/BEGIN CERTIFICATE/g)?.length, 2);
  const refused = await exits(t, cluster, 64, ...finish);
  t.regex(refused.stderr, /would lock out app,.*nothing was changed\n.*--finish --yes/);
  t.is(issuerOf(cluster, 'm1'), 'CN=demo CA');
  const finished = await exits(t, cluster, 0, ...finish, '--yes', '--json');
  t.deepEqual(namesIn(finished), ['app']);
  t.regex(finished.stderr, /^ +app: client certificate [0-9a-f]+ of the old CA/m);
});

requires('tmux').test('--finish asks at a terminal, unless --yes is given', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, ...rotateCa);
  const command = `${process.execPath} ${main} cert rotate-ca --finish --dir ${cluster.dir}`;
  const pane = openPane(t, command);
  await pane.shows(/locks out:[\s\S]*Stop trusting the old CA\?/);
  pane.press('Enter');
  await pane.shows(/old kits still work[\s\S]*ended with 130/);
  t.is(issuerOf(cluster, 'm1'), 'CN=demo CA');
  await openPane(t, `${command} --yes`).shows(/ended with 0/);
  t.false(existsSync(cluster.at('pki-old')));
});

test('a passphrase that is changed during a rotation opens both CAs', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, ...rotateCa);
  const passphrase = 'correct horse battery';
  t.is((await cluster.run(['cert', 'passphrase'], { QUORATE_CA_NEW_PASSPHRASE: passphrase })).code, 0);
  t.regex(readFileSync(cluster.at('pki-old/ca.key'), 'utf8'), /ENCRYPTED/);
  const renewed = await cluster.run(['cert', 'renew', 'm1'], { QUORATE_CA_PASSPHRASE: passphrase });
  t.is(renewed.code, 0, renewed.stderr);
});

test('a rotation replaces a root CA with the intermediate CA that the plan asks for', async (t) => {
  const cluster = await appliedCluster(t);
  cluster.writePlan((text) => `${text}pki: { authority: intermediate }\n`);
  await exits(t, cluster, 0, ...rotateCa);
  await exits(t, cluster, 0, ...finish);
  await exits(t, cluster, 0, 'cert', 'verify');
});
