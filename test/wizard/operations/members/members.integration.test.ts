import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { applyArtifacts } from '../../../../wizard/artifacts/apply.ts';
import { memberFolder } from '../../../../wizard/dir/layout.ts';
import { asUser, atPort, etcdctlFor } from '../../../support/etcdctl.ts';
import { runDoctor } from '../../../support/final-checks/doctor.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan } from '../../decisions/fixtures.ts';

const comeAndGo = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  endsBroken(t, 'm4 has lost its data');
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 0, up.stderr);
  const rootAt = (port?: number) => etcdctlFor(atPort(port, asUser(cluster, 'root')));
  const [m1, m2, m3] = cluster.members.map(({ clientPort }) => clientPort);
  await rootAt(m1)('put', '/kept', 'yes');
  const address = `127.0.0.1:${await freePort()},${await freePort()}`;
  const m4 = Number(/:(\d+),/.exec(address)?.[1]);

  await cluster.run(['user', 'add', 'patroni', '--role', 'writer', '--password']);
  const added = await cluster.run(['member', 'add', 'm4', address, '--json']);
  t.regex(added.stderr, /update etcd3\.hosts in every patroni\.yml/);
  t.deepEqual([added.code, JSON.parse(added.stdout)], [0, { name: 'm4', state: 'voter' }], added.stderr);
  t.regex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /- \{ name: m4, .*joins: true \}/);
  t.is(await rootAt(m4)('get', '/kept', '--print-value-only'), 'yes\n');
  t.is((await cluster.run(['member', 'add', 'm4', address])).code, 0, 'what is done stays done');

  const removed = await cluster.run(['member', 'remove', 'm1', '--yes', '--json']);
  t.is(removed.code, 0, removed.stderr);
  t.is((JSON.parse(removed.stdout) as { revoked: string[] }).revoked.length, 2);
  t.is(cluster.pid('m1'), undefined);
  t.false(existsSync(cluster.at('members/m1')) || existsSync(cluster.at('data/m1')));
  t.is(readdirSync(cluster.at('retired/data')).length, 1);

  const more = 'addresses: [m3.example.org]';
  cluster.writePlan((text) => text.replace(/(name: m3, host: 127\.0\.0\.1)/, `$1, ${more}`));
  t.is((await cluster.run(['apply', '--yes'])).code, 0);
  await cluster.kill('m3');
  const replaced = await cluster.run(['member', 'replace', 'm3', '--yes']);
  t.is(replaced.code, 0, replaced.stderr);
  t.regex(readFileSync(cluster.at('quorate.yaml'), 'utf8'), /name: m3, .*m3\.example\.org/, 'it keeps its other names');
  t.is(await rootAt(m3)('get', '/kept', '--print-value-only'), 'yes\n');
  const listed = JSON.parse((await cluster.run(['member', 'list', '--json'])).stdout) as {
    members: { name: string; learner: boolean }[];
  };
  t.deepEqual(listed.members.map(({ name, learner }) => [name, learner]).sort(), [
    ['m2', false],
    ['m3', false],
    ['m4', false],
  ]);
  await eventually('nothing is wrong', async () => {
    const { code, stdout } = await runDoctor(cluster.run);
    // This machine may have any version of etcd, and the fixture has a P-256 CA.
    const findings: readonly { code: string }[] = JSON.parse(stdout).found;
    return (code === 0 && findings.every((each) => ['flaws-dated', 'ca-key-type'].includes(each.code))) || undefined;
  });

  await takesOutWhatNeverStarted(t, cluster);

  await cluster.kill('m4');
  rmSync(cluster.at('data/m4'), { recursive: true });
  const refused = await cluster.run(['member', 'remove', 'm2', '--yes']);
  t.is(refused.code, 1);
  t.regex(refused.stderr, /would lose quorum: 1 of 2 other voters responds, and it needs 2|no leader/);
  t.truthy(cluster.pid('m2'), 'it goes on');
  t.not(m2, undefined);
};

/** It has no name in the cluster yet. */
async function takesOutWhatNeverStarted(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const client = rootClient(t, cluster, cluster.members.slice(2, 3));
  const adding = (): Promise<unknown> => client.memberAdd([`https://127.0.0.1:${peerPort}`], true);
  // Members that have just met are not trusted for some seconds.
  await eventually('a learner is taken', () => adding().catch(() => undefined));
  const line = `  - { name: m9, host: 127.0.0.1, clientPort: ${clientPort}, peerPort: ${peerPort}, joins: true }\n`;
  cluster.writePlan((text) => text.replace('members:\n', `members:\n${line}`));
  // As after an interrupted `member add`.
  await recordPlan(cluster.dir);
  await applyArtifacts(testWorkspace(cluster.dir, readPlan(cluster.dir)));
  const removed = await cluster.run(['member', 'remove', 'm9', '--yes', '--json']);
  t.is(removed.code, 0, removed.stderr);
  t.true((JSON.parse(removed.stdout) as { wasLive: boolean }).wasLive);
  t.is((await client.memberList()).length, 3);
}

test('member add rejects a port in use before it changes the membership', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const server = createServer().listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const { code, stderr } = await cluster.run(['member', 'add', 'm2', `127.0.0.1:${await freePort()},${port}`]);
  t.is(code, 1);
  t.regex(stderr, new RegExp(`^error: member m2: 127\\.0\\.0\\.1 port ${port} is in use`));
  const listed = await cluster.run(['member', 'list', '--json']);
  t.is((JSON.parse(listed.stdout) as { members: unknown[] }).members.length, 1);
});

requires('etcdctl').test(
  'members are added, removed and replaced while the cluster serves: the included store',
  comeAndGo('included'),
);
requires('etcd', 'etcdctl').test(
  'members are added, removed and replaced while the cluster serves: etcd',
  comeAndGo('etcd'),
);

test('member commands reject invalid arguments before they change the plan or the membership', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const [m1] = cluster.members;
  const before = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  for (const [words, code, said] of [
    [['add', 'm2', '0.0.0.0'], 1, /0\.0\.0\.0 is not an address/],
    [['add', '../m2', '127.0.0.1:1'], 64, /is not a valid member name/],
    [['add', 'm2', 'nonsense:x'], 1, /is not a member's name and address/],
    [['add', 'm2', `127.0.0.1:${m1?.clientPort}`], 1, /is used twice: client port of m2/],
    [['add', 'm1', '127.0.0.1:1,2'], 1, /the plan already has a member m1, at 127\.0\.0\.1/],
    [['remove', '../x', '--yes'], 64, /is not a valid member name/],
    [['remove', 'm7', '--yes'], 64, /there is no member m7\nhint: members: m1/],
    [['remove', 'm1', '--yes'], 1, /can't remove the last voter/],
    [['remove', 'm1'], 64, /there is no terminal/],
    [['replace', 'm9', '--yes'], 64, /the plan has no member "m9"\nhint: members: m1/],
  ] as const) {
    const ended = await cluster.run(['member', ...words]);
    t.is(ended.code, code, `${words.join(' ')}: ${ended.stderr}`);
    t.regex(ended.stderr, said);
  }
  t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), before);
  const { members } = JSON.parse((await cluster.run(['member', 'list', '--json'])).stdout) as { members: unknown[] };
  t.is(members.length, 1);
});

test('a member on a new host keeps only the addresses that other members have too', async (t) => {
  const { cluster, runOk } = await prepared(t, { count: 3, keyType: 'ecdsa-p256' });
  cluster.writePlan((text) => text.replace(/name: (m\d), /g, '$&addresses: [$1.example.org, etcd.example.org], '));
  await runOk('apply');
  await runOk('up --detach');
  await runOk(`member replace m3 localhost:${await freePort()},${await freePort()} --yes`);
  const certificate = new X509Certificate(readFileSync(cluster.at(`${memberFolder('m3')}/server.crt`)));
  t.truthy(certificate.checkHost('etcd.example.org'));
  t.falsy(certificate.checkHost('m3.example.org'));
});
