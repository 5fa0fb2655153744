import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { applyArtifacts } from '../../../wizard/artifacts/apply.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { daysAgo } from '../../support/dates.ts';
import { plannedCluster, type TestCluster } from '../../support/local-cluster.ts';
import { recordPlan } from '../../support/record.ts';
import { testWorkspace } from '../../support/workspace.ts';

const read = ({ at }: TestCluster, path: string): X509Certificate => new X509Certificate(readFileSync(at(path)));
const longLived = (plan: string): string =>
  `${plan.replace('name: app,', 'name: app, longLived: true,')}pki: { longLived: true }\n`;

async function runOk(t: ExecutionContext, cluster: TestCluster, line: string): Promise<string> {
  const { code, stdout, stderr } = await cluster.run(line.split(' '));
  t.is(code, 0, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

type Found = Readonly<Record<'code' | 'what' | 'next', string>>;

async function findings(cluster: TestCluster, code: string): Promise<readonly Found[]> {
  const all: readonly Found[] = JSON.parse((await cluster.run(['doctor', '--json'])).stdout).found;
  return all.filter((each) => each.code === code);
}

async function createdAt(t: ExecutionContext, then: Date, edit: (plan: string) => string): Promise<TestCluster> {
  const cluster = await plannedCluster(t);
  cluster.writePlan(edit);
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  await applyArtifacts(testWorkspace(cluster.dir, plan, { now: () => then }));
  await recordPlan(cluster.dir);
  return cluster;
}

const onHosts = (plan: string): string =>
  `${plan.replace('engine: included', 'run: systemd, filesOnly: true')}upkeep: { onHosts: true }\nportal: { host: localhost }\n`;

test.serial('longLived extends the certificates of machines at once, and those of no person', async (t) => {
  const cluster = await createdAt(t, daysAgo(10), onHosts);
  const caEnd = read(cluster, 'pki/ca.crt').validTo;
  const endingWithCa = (): readonly string[] =>
    readdirSync(cluster.dir, { recursive: true, encoding: 'utf8' })
      .filter((path) => /(?<!\/(members-)?ca)\.crt$/.test(path) && read(cluster, path).validTo === caEnd)
      .sort();
  t.deepEqual(endingWithCa(), []);
  t.is((await findings(cluster, 'renewal-avoidable')).length, 1);

  cluster.writePlan(longLived);
  t.regex((await cluster.run(['plan', '--live', '--json'])).stdout, /client kit of app/);
  for (const line of ['apply', 'cert issue proxy-client gateway', 'cert issue metrics-client', 'cert issue client ci'])
    t.notRegex(await runOk(t, cluster, line), /CA expires/);
  const expected = [
    'issued/metrics-client/metrics.crt',
    'issued/proxy-client/gateway.crt',
    ...['admin', 'peer', 'server'].map((name) => `members/m1/etc/quorate/${name}.crt`),
    'portal/clients-ca.crt',
    'users/app/app.crt',
  ];
  t.deepEqual(endingWithCa(), expected);
  await runOk(t, cluster, 'plan');
  t.regex(await runOk(t, cluster, 'user list'), /^root .* 35\d days left/m);
  await runOk(t, cluster, 'cert renew --all');
  t.deepEqual(endingWithCa(), expected);
  t.deepEqual(await findings(cluster, 'renewal-avoidable'), []);
  t.deepEqual(await findings(cluster, 'certificate-unneeded'), []);
});

test.serial("after nine years, commands renew root's kit and announce the CA's expiry", async (t) => {
  const cluster = await createdAt(t, daysAgo(3300), longLived);
  const { serialNumber } = read(cluster, 'users/root/root.crt');
  t.is((await cluster.run(['plan'])).code, 2);
  t.is(read(cluster, 'users/root/root.crt').serialNumber, serialNumber);
  t.regex((await cluster.run(['status'])).stderr, /renewed root's client kit/);
  await runOk(t, cluster, 'up --detach');
  t.regex(await runOk(t, cluster, 'status'), /warning: .*CA.* expires .*rotate-ca/s);
  await runOk(t, cluster, 'cert renew --check');
});

test.serial('doctor lists each kind of certificate that is no longer needed, until it is revoked', async (t) => {
  const cluster = await createdAt(t, daysAgo(1), (plan) => longLived(onHosts(plan)));
  await runOk(t, cluster, `cert issue server web --out ${cluster.at('../web')}`);
  await runOk(t, cluster, 'cert renew m1 app --new-key');
  cluster.writePlan((plan) => plan.replace(/^portal.*\n/m, ''));
  await runOk(t, cluster, 'apply --yes');
  const found = await findings(cluster, 'certificate-unneeded');
  t.deepEqual(found.map(({ what }) => what.replace(/ is valid.*/, '')).sort(), [
    'a CA of the portal',
    'a certificate of app',
    'a peer certificate of m1',
    'a server certificate of m1',
    'the certificate of root on the host of m1',
  ]);
  for (const { next } of found) await runOk(t, cluster, `${next.replace(/.*: quorate /, '')} --yes`);
  t.deepEqual(await findings(cluster, 'certificate-unneeded'), []);
});
