import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { ClusterError, Revision } from '#cluster';
import { openAuthority } from '#pki';
import { issueAdHocCertificate } from '../../../../wizard/certificates/issue-one.ts';
import { updateCrl } from '../../../../wizard/certificates/revoking.ts';
import { type IssueArguments, parseIssueArguments } from '../../../../wizard/certificates/single-request.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { hasSystemd } from '../../../../wizard/operations/timer/timer.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { daysAgo } from '../../../support/dates.ts';
import { etcdutl } from '../../../support/etcdctl.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, isAlive, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { readState, writeState } from '../../../support/state.ts';
import { eventually } from '../../../support/wait.ts';

const textOf = (cluster: TestCluster, path: string): string => readFileSync(cluster.at(path), 'utf8');
const certificateOf = (cluster: TestCluster, path: string) => new X509Certificate(textOf(cluster, path));

/** As `cert issue` did some time ago. */
async function issued(
  cluster: TestCluster,
  given: IssueArguments & { readonly out?: string },
  now: Date,
): Promise<void> {
  const { plan } = parsePlanText(textOf(cluster, 'quorate.yaml'), 'a plan');
  const authority = await openAuthority(cluster.at('pki'));
  const folder = cluster.at(given.out ?? `issued/${given.profile}`);
  await issueAdHocCertificate({ authority, request: parseIssueArguments(given, plan), folder, now });
  await authority.close();
}

async function running(t: ExecutionContext, plan = '', now = new Date()): Promise<TestCluster> {
  const cluster = await appliedCluster(t, { now });
  cluster.writePlan((text) => `${text}${plan}`);
  await recordPlan(cluster.dir);
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 0, up.stderr);
  return cluster;
}

requires('openssl', 'etcdctl').test(
  'certificates are renewed, a backup is saved, and then nothing is due',
  async (t) => {
    const cluster = await running(t, '', daysAgo(340));
    await issued(cluster, { profile: 'client', name: 'ci' }, daysAgo(340));
    await issued(cluster, { profile: 'server', name: 'lb', names: ['lb.example.org'] }, daysAgo(340));
    const [before, key] = [certificateOf(cluster, 'issued/server/lb.crt'), textOf(cluster, 'issued/server/lb.key')];
    const check = await cluster.run(['cert', 'renew', '--check']);
    t.is(check.code, 2);
    t.regex(check.stdout, /^issued\/client\/ci +due +24 days left$/m);

    const { code, stdout, stderr } = await cluster.run(['upkeep']);
    t.is(code, 0, stderr);
    t.regex(stdout, /^saved .*\/backups\/demo-\d{8}T\d{6}Z\.db: revision \d+, \d+ keys?; verified$/m);
    for (const name of ['root', 'app', 'm1/server', 'm1/peer', 'issued/client/ci', 'issued/server/lb'])
      t.regex(stdout, new RegExp(`^renewed ${name}$`, 'm'));
    const after = certificateOf(cluster, 'issued/server/lb.crt');
    t.true(Date.parse(after.validTo) - Date.parse(before.validTo) > 339 * 86_400_000);
    t.deepEqual([after.subject, after.subjectAltName], [before.subject, before.subjectAltName]);
    t.is(textOf(cluster, 'issued/server/lb.key'), key);
    await execute('openssl', ['verify', '-CAfile', cluster.at('pki/ca.crt'), cluster.at('issued/server/lb.crt')]);
    const [backup = ''] = readdirSync(cluster.at('backups'));
    await etcdutl('snapshot', 'status', cluster.at(`backups/${backup}`));

    // The clients have taken their new files.
    const previous = stderr.match(/(?<=quorate cert revoke )\w+/g) ?? [];
    t.is(previous.length, 4);
    t.is((await cluster.run(['cert', 'revoke', ...previous, '--reason', 'superseded', '--yes'])).code, 0);
    const again = await cluster.run(['upkeep']);
    t.deepEqual([again.code, again.stdout, again.stderr], [0, 'nothing is due\n', '']);
    t.deepEqual(readdirSync(cluster.at('backups')), [backup]);
    t.is((await cluster.run(['cert', 'renew', '--check'])).code, 0);
  },
);

test('certificates made by cert issue are renewed after the CA was replaced', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['cert', 'issue', 'metrics-client', 'scraper'])).code, 0);
  const scraper = () => certificateOf(cluster, 'issued/metrics-client/scraper.crt').issuer;
  t.is((await cluster.run(['cert', 'renew'])).stdout, '');
  t.is((await cluster.run(['cert', 'rotate-ca'])).code, 0);
  t.is(scraper(), 'CN=demo CA');
  t.regex((await cluster.run(['cert', 'renew'])).stdout, /^issued\/metrics-client\/scraper {2}expires \S+\n$/);
  t.is(scraper(), 'CN=demo CA 2');
  t.is((await cluster.run(['cert', 'renew'])).stdout, '');
});

test('a certificate that only others can renew is reported until it was replaced or revoked', async (t) => {
  const cluster = await running(t, '', daysAgo(340));
  for (const name of ['lost', 'away', 'app'])
    await issued(cluster, { profile: 'client', name, out: 'away' }, daysAgo(340));
  const first = await cluster.run(['upkeep']);
  t.is(first.code, 1);
  const told = (text: string): string[] =>
    [
      ...text.matchAll(
        /^error: certificates: the client certificate of (\w+) expires .+, and its key is not in DIR$/gm,
      ),
    ].map(([, name = '']) => name);
  // The user app has another one in DIR, which was renewed.
  t.deepEqual(told(first.stderr).sort(), ['app', 'away', 'lost']);
  const [, serial = ''] = /of lost .*\n.*quorate cert revoke (\w+)/.exec(first.stderr) ?? [];
  t.is((await cluster.run(['cert', 'revoke', serial, '--yes'])).code, 0);
  await issued(cluster, { profile: 'client', name: 'away', out: 'new' }, new Date());
  t.deepEqual(told((await cluster.run(['upkeep'])).stderr), ['app']);
  t.is((await cluster.run(['upkeep', '--status'])).code, 1);
});

test('one failed renewal does not prevent the others', async (t) => {
  endsBroken(t, 'a certificate stays unreadable');
  const cluster = await running(t, '', daysAgo(340));
  // The certificate signing request of app is lost.
  cluster.writePlan((text) => text.replace('{ name: app,', '{ name: app, key: elsewhere,'));
  await recordPlan(cluster.dir);
  mkdirSync(cluster.at('issued/client'), { recursive: true });
  writeFileSync(cluster.at('issued/notes.txt'), '');
  for (const end of ['crt', 'key'])
    writeFileSync(cluster.at(`issued/client/odd.${end}`), 'neither key nor certificate');
  const { code, stdout, stderr } = await cluster.run(['upkeep']);
  t.is(code, 1);
  t.regex(stderr, /^error: certificates: can't renew app: certificate or key is missing/m);
  for (const name of ['root', 'm1/server', 'm1/peer']) t.regex(stdout, new RegExp(`^renewed ${name}$`, 'm'));
});

requires('openssl').test('a revocation list is renewed before it expires, for as long as before', async (t) => {
  const cluster = await running(t);
  const { plan } = parsePlanText(textOf(cluster, 'quorate.yaml'), 'a plan');
  const list = { plan, dir: cluster.dir, dirState: onDisk(cluster.dir), now: daysAgo(9), days: 10 };
  await updateCrl(list, async () => undefined, true);
  const done = await cluster.run(['upkeep']);
  t.is(done.code, 0, done.stderr);
  t.regex(done.stdout, /^renewed the revocation list$/m);
  const copy = cluster.at('members/m1/etc/quorate/ca.crl.der');
  const { stdout } = await execute('openssl', ['crl', '-inform', 'DER', '-in', copy, '-noout', '-nextupdate']);
  t.is(Math.round((Date.parse(stdout.split('=')[1] ?? '') - Date.now()) / 86_400_000), 10);
  t.is((await cluster.run(['upkeep'])).stdout, 'nothing is due\n');
});

const backups = (cluster: TestCluster, folder = 'backups'): string[] => readdirSync(cluster.at(folder)).sort();

test('old backups are deleted only after a new one is saved, and unrelated files are kept', async (t) => {
  const cluster = await running(t, 'upkeep: { backups: { folder: saved, keep: 2 } }\n');
  const missing = await cluster.run(['upkeep']);
  t.is(missing.code, 1);
  t.regex(missing.stderr, /saved\/demo-\S+\.db can't be written: its folder does not exist/);
  mkdirSync(cluster.at('saved'));
  const old = ['demo-20260101T031700Z.db', 'demo-20260102T031700Z.db', 'demo-20260103T031700Z.db'];
  const others = ['demo-2-20260101T031700Z.db', 'notes.txt'];
  writeFileSync(cluster.at('saved/demo-20260104T031700Z.db.part-77'), 'of a run that was killed');
  for (const name of [...old, ...others]) writeFileSync(cluster.at(join('saved', name)), '');
  await cluster.run(['down']);
  t.is((await cluster.run(['upkeep'])).code, 1);
  t.deepEqual(backups(cluster, 'saved'), [...old, ...others].sort());

  t.is((await cluster.run(['up', '-d'])).code, 0);
  const saved = await cluster.run(['upkeep']);
  t.is(saved.code, 0, saved.stderr);
  t.regex(saved.stdout, /^removed 2 older backups$/m);
  const [kept, latest, ...rest] = backups(cluster, 'saved').filter((name) => !others.includes(name));
  t.deepEqual([kept, rest], ['demo-20260103T031700Z.db', []]);
  t.is((await cluster.run(['snapshot', 'status', cluster.at(`saved/${latest}`)])).code, 0);
});

test('a command gets each backup, and one that failed is made again', async (t) => {
  const cluster = await running(t);
  const target = cluster.at('copy of {name}');
  cluster.writePlan(
    (text) => `${text}upkeep:\n  backups:\n    command: cat > '${target}' && echo full >&2 && exit 3\n`,
  );
  await recordPlan(cluster.dir);
  const failed = await cluster.run(['upkeep']);
  t.is(failed.code, 1);
  t.regex(failed.stderr, /error: backups: upkeep\.backups\.command exited with code 3: full$/m);
  cluster.writePlan((text) => text.replace(' && echo full >&2 && exit 3', ''));
  await recordPlan(cluster.dir);
  const done = await cluster.run(['upkeep']);
  t.is(done.code, 0, done.stderr);
  const latest = backups(cluster).at(-1) ?? '';
  t.deepEqual(readFileSync(target.replace('{name}', latest)), readFileSync(cluster.at(`backups/${latest}`)));
  t.is((await cluster.run(['upkeep'])).stdout, 'nothing is due\n');
});

test('Ctrl-C ends the command of the plan with all that it started', async (t) => {
  const cluster = await running(t);
  const pidFile = cluster.at('pid');
  cluster.writePlan((text) => `${text}upkeep: { backups: { command: "sleep 300 & echo $! >'${pidFile}'; wait" } }\n`);
  await recordPlan(cluster.dir);
  const upkeep = cluster.start(['upkeep']);
  const pid = await eventually('the command runs', () =>
    existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) || undefined : undefined,
  );
  upkeep.kill('SIGINT');
  t.is((await upkeep.ended).code, 130);
  await eventually('it has ended', () => !isAlive(pid) || undefined);
});

const compacts = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const client = rootClient(t, cluster);
  const first = await client.put('key', 'first');
  await client.put('key', 'second');
  t.is((await cluster.run(['upkeep'])).code, 0);
  await client.put('key', 'third');
  const at = (revision: Revision) => client.range({ key: Buffer.from('key'), revision });
  t.is((await at(first.header.revision)).kvs.length, 1);
  // A day later.
  const mark = readState(cluster.dir, 'compaction');
  writeState(cluster.dir, 'compaction', { ...mark, at: daysAgo(1).toISOString() });
  t.regex((await cluster.run(['upkeep'])).stdout, /^deleted the history of keys before /m);
  t.is(((await t.throwsAsync(at(first.header.revision))) as ClusterError).code, 'compacted');
  t.is((await at(mark.revision)).kvs[0]?.value.toString(), 'second');
  t.is((await cluster.run(['upkeep'])).stdout, 'nothing is due\n');
};

test('upkeep compacts history that is older than a day: the included store', compacts('included'));
requires('etcd').test('upkeep compacts history that is older than a day: etcd', compacts('etcd'));

test('status and doctor warn of tasks that fail or are not run any more', async (t) => {
  const cluster = await running(t, '', daysAgo(8));
  t.regex((await cluster.run(['doctor'])).stdout, /^note upkeep: quorate upkeep has never run$/m);
  t.is((await cluster.run(['upkeep'])).code, 0);
  for (const command of ['status', 'doctor']) {
    const { code, stdout, stderr } = await cluster.run([command]);
    t.is(code, 0, stdout);
    t.notRegex(stdout + stderr, /upkeep/);
  }
  const [longAgo, yesterday] = [daysAgo(3).toISOString(), daysAgo(1).toISOString()];
  const results = readState(cluster.dir, 'upkeep');
  results.certificates.ranAt = longAgo;
  Object.assign(results.backups, { errors: ['no space'], failingSince: yesterday });
  writeState(cluster.dir, 'upkeep', results);
  const { stderr } = await cluster.run(['status']);
  t.regex(stderr, new RegExp(`warning: upkeep: backups: failing since ${yesterday.slice(0, 10)} .*: no space\n`));
  t.true(stderr.includes(`warning: upkeep: certificates: last run ${longAgo.slice(0, 10)}`), stderr);
  const { code, stdout } = await cluster.run(['doctor']);
  t.is(code, 2, stdout);
  t.regex(stdout, /^warning upkeep: backups: failing since/m);
  t.is((await cluster.run(['upkeep', '--uninstall'])).code, hasSystemd() ? 0 : 2);
  t.notRegex((await cluster.run(['status'])).stderr, /upkeep/);
});
