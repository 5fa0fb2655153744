import { appendFileSync, chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { EtcdClient } from '#cluster';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import type { DoctorFinding } from '../../../wizard/doctor/finding.ts';
import { examineUnmanagedCluster } from '../../../wizard/doctor/unmanaged.ts';
import { testEngine } from '../../support/engines.ts';
import { startEtcd } from '../../support/etcd.ts';
import { etcdctlFor } from '../../support/etcdctl.ts';
import { runDoctor } from '../../support/final-checks/doctor.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster, type TestCluster } from '../../support/local-cluster.ts';
import { execute as run } from '../../support/programs.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { until } from '../../support/wait.ts';

const engine = testEngine();

const surroundings = (dir: string) => ({
  dir,
  dirState: onDisk(dir),
  now: () => new Date(),
  signal: new AbortController().signal,
});

/**
 * Other tests may keep the members waiting, and this machine may have any version of etcd. The fixture has a P-256 CA.
 */
const isOfCluster = ({ code }: DoctorFinding): boolean =>
  !['slow-answers', 'version-flawed', 'flaws-dated', 'ca-key-type'].includes(code);

async function look(cluster: TestCluster): Promise<readonly DoctorFinding[]> {
  const { found }: { found: DoctorFinding[] } = JSON.parse((await cluster.run(['doctor', '--json'])).stdout);
  return found.filter(isOfCluster);
}

const short = (found: readonly DoctorFinding[]): string[] => found.map(({ code, where }) => `${code} ${where}`);

/** As for a cluster that is in no plan, by its first member. */
function foreignOptions(cluster: TestCluster, user = 'root'): string[] {
  const kit = (end: string): string => cluster.at(`users/${user}/${end}`);
  const tls = ['--cacert', kit('ca.crt'), '--cert', kit(`${user}.crt`), '--key', kit(`${user}.key`)];
  return ['--endpoints', `https://127.0.0.1:${cluster.members[0]?.clientPort}`, ...tls];
}

async function checkOf(t: ExecutionContext, engine: 'included' | 'etcd'): Promise<void> {
  endsBroken(t, 'the last fault costs the quorum');
  const cluster = await appliedCluster(t, { engine, count: 3 });
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 0, up.stderr);
  t.deepEqual(await look(cluster), []);
  const byOneMember = ['doctor', ...foreignOptions(cluster)];
  const whole = await cluster.run(byOneMember);
  t.is(whole.code, 0, whole.stdout);
  for (const { clientPort } of cluster.members.slice(1)) t.regex(whole.stderr, new RegExp(`:${clientPort}\\b`));

  const etcdctl = etcdctlFor({ kit: { folder: cluster.at('users/root'), name: 'root' } });
  const [{ Status }] = JSON.parse(await etcdctl('endpoint', 'status', '--write-out=json'));
  const { stdout: printed } = await cluster.run(['doctor']);
  if (engine === 'included') t.notRegex(printed, /upgrade to 3\./);
  else if (Status.version.startsWith('3.4.')) t.regex(printed, /etcd 3\.4\.\d+ gets no security fixes/);
  await etcdctl('role', 'grant-permission', 'writer', 'read', 'secret');
  await etcdctl('user', 'add', '--no-password', 'ghost');
  await etcdctl('user', 'delete', 'app');
  chmodSync(cluster.at('users/app/app.key'), 0o644);
  appendFileSync(cluster.at('members/m1/etc/quorate/member.env'), '# by hand\n');
  t.deepEqual(short(await look(cluster)), [
    `file-differs ${cluster.at('members/m1/etc/quorate/member.env')}`,
    'access-differs role writer',
    'access-differs user app',
    `key-exposed ${cluster.at('users/app/app.key')}`,
    'user-without-certificate user ghost',
    'certificate-without-user certificate app',
  ]);
  const mended = await runDoctor(cluster.run, '--fix');
  t.is(mended.code, 2, mended.stderr);
  const { found } = JSON.parse(mended.stdout) as { found: (DoctorFinding & { why: string; next?: string })[] };
  t.deepEqual(
    found.filter(isOfCluster).map(({ code }) => code),
    ['access-differs', 'access-differs', 'user-without-certificate', 'certificate-without-user'],
  );
  for (const { why, next } of found.filter(isOfCluster)) t.true(why !== '' && next !== undefined);

  await etcdctl('auth', 'disable');
  t.true(short(await look(cluster)).includes('auth-off the cluster'));
  await cluster.kill('m3');
  const seenByOne = await cluster.run(byOneMember);
  t.regex(seenByOne.stdout, new RegExp(`error .*:${cluster.members[2]?.clientPort}: .*refused`));
  const { stdout: oneDown } = await cluster.run(['doctor']);
  t.regex(
    oneDown,
    /client port of m3: connection refused\n.*peer port of m3: .*\n.*\n +next: quorate recover --dry-run --dir /,
  );
  t.notRegex(oneDown + seenByOne.stdout, /certificate of m3|certificate cannot be checked/);
  await cluster.kill('m2');
  const broken = short(await look(cluster));
  for (const port of [cluster.members[1]?.clientPort, cluster.members[2]?.peerPort])
    t.true(broken.includes(`unreachable 127.0.0.1:${port}`), broken.join('\n'));
  t.true(
    broken.some((each) => /^(no-quorum|store-unreachable|no-leader)/.test(each)),
    broken.join('\n'),
  );
}

requires('etcd', 'etcdctl').test(`doctor accepts a healthy cluster, and detects each injected fault: ${engine}`, (t) =>
  checkOf(t, engine),
);

test('doctor reports expired certificates and a missing CA certificate', async (t) => {
  const cluster = await appliedCluster(t, { now: new Date(Date.now() - 400 * 86_400_000) });
  const ended = short(await look(cluster));
  for (const file of ['users/app/app.crt', 'members/m1/etc/quorate/server.crt'])
    t.true(ended.includes(`expired ${cluster.at(file)}`), ended.join('\n'));
  const { stdout } = await cluster.run(['doctor', ...foreignOptions(cluster, 'app')]);
  t.regex(stdout, /error .*app\.crt: your client certificate: expired at/);
  renameSync(cluster.at('pki/ca.crt'), cluster.at('pki/away'));
  t.true(short(await look(cluster)).some((each) => each.startsWith('authority-unreadable')));
});

test('doctor points at --cacert if that CA has not signed the certificate of a server', async (t) => {
  const [cluster, other] = await Promise.all([appliedCluster(t, {}), appliedCluster(t, {})]);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const options = foreignOptions(cluster).with(3, other.at('users/root/ca.crt'));
  t.regex((await runHere(['doctor', ...options])).stdout, /^ +next: check that --cacert names the CA/m);
});

test('doctor rejects combinations of options in which one would be ignored', async (t) => {
  const { run: quorate } = await appliedCluster(t, {});
  for (const [options, said] of [
    [['--endpoints', 'http://127.0.0.1:9', '--fix'], /--fix works for DIR only/],
    [['--fix', 'etcd.yaml'], /--fix works for DIR only/],
    [['etcd.yaml', '--endpoints', 'http://127.0.0.1:9'], /exclude each other/],
  ] as const) {
    const { code, stderr } = await quorate(['doctor', ...options]);
    t.is(code, 64);
    t.regex(stderr, said);
  }
});

requires('etcd', 'openssl').test(
  'doctor reports the problems of an etcd that was set up as in common tutorials',
  async (t) => {
    const folder = temporaryFolder(t);
    const at = (name: string): string => join(folder, name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(at('ext'), 'extendedKeyUsage=clientAuth,serverAuth\n');
    const openssl = (line: string) => run('openssl', line.split(' '), { cwd: folder });
    await openssl('req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=etcd-ca -days 10');
    await openssl('req -newkey rsa:2048 -nodes -keyout a.key -out a.csr -subj /CN=etcd');
    await openssl('x509 -req -in a.csr -CA ca.crt -CAkey ca.key -CAcreateserial -out a.crt -days 10 -extfile ext');
    const tls = ['--cert-file', at('a.crt'), '--key-file', at('a.key'), '--trusted-ca-file', at('ca.crt')];
    const etcd = await startEtcd(t, undefined, undefined, []);
    await etcd.stop();
    const urls = `https://127.0.0.1:${etcd.port}`;
    await startAgain(t, etcd.dataFolder, [
      ...tls,
      '--listen-client-urls',
      urls,
      '--advertise-client-urls',
      'https://0.0.0.0:2379',
    ]);
    const read = (name: string): string => readFileSync(at(name), 'utf8');
    const credentials = { ca: read('ca.crt'), cert: read('a.crt'), key: read('a.key') };
    const client = EtcdClient.connect({ endpoints: [urls], tls: credentials });
    t.teardown(() => client.close());
    const found = await examineUnmanagedCluster(
      { client, tls: credentials, paths: { ca: at('ca.crt'), certificate: at('a.crt'), key: at('a.key') } },
      surroundings(folder),
    );
    const codes = found.map(({ code }) => code);
    t.true(codes.includes('no-names') || codes.includes('names-missing'), codes.join());
    // What the handshake keeps from being asked is said, too.
    t.true(codes.includes('not-checked'), codes.join());
  },
);

requires('etcd', 'etcdctl').test('doctor explains separate clusters, a leftover alarm and a lost quorum', async (t) => {
  const [one, other] = await Promise.all([startEtcd(t), startEtcd(t)]);
  const report = async (...endpoints: string[]): Promise<string> =>
    (await runHere(['doctor', '--endpoints', ...endpoints])).stdout;
  const client = EtcdClient.connect({ endpoints: [one.endpoint] });
  t.teardown(() => client.close());
  await etcdctlFor({ endpoints: [one.endpoint] })('put', 'a', 'b');
  t.regex(await report(one.endpoint, other.endpoint), /^error the cluster: different cluster IDs: \w+ at /m);

  const body = JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 1 });
  t.true((await fetch(`${other.endpoint}/v3/maintenance/alarm`, { method: 'POST', body })).ok);
  t.regex(await report(other.endpoint), /next: there is room again.*: etcdctl alarm disarm/);

  await client.memberAdd(['http://127.0.0.1:9'], false);
  await until('the member has no leader', async () => (await client.status(one.endpoint)).leader === 0n);
  const withoutQuorum = await report(one.endpoint);
  t.regex(withoutQuorum, /never started\n.*\n.*start judge once with --force-new-cluster/);
  t.notRegex(withoutQuorum, /quorate status/);
});

async function startAgain(t: ExecutionContext, dataFolder: string, flags: readonly string[]): Promise<void> {
  const { spawn } = await import('node:child_process');
  const peer = 'http://127.0.0.1:0';
  const child = spawn('etcd', ['--name', 'judge', '--data-dir', dataFolder, '--listen-peer-urls', peer, ...flags], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  t.teardown(() => child.kill('SIGKILL'));
  await new Promise<void>((resolve, reject) => {
    let said = '';
    child.once('exit', () => reject(new Error(said.slice(-2000))));
    child.stderr.on('data', (chunk: Buffer) => {
      said += chunk.toString();
      if (/serving client/.test(said)) resolve();
    });
  });
}
