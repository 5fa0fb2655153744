// test/servers/statefulset.long.test.ts runs these manifests under a kubelet.

import { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parse, parseAllDocuments } from 'yaml';
import { runtimeFor } from '../../../wizard/members/runtime/runtimes.ts';
import { podFaults, volumeWarnings } from '../../../wizard/members/runtime/statefulset/findings.ts';
import { requireRemovablePod } from '../../../wizard/plan/kubernetes-checks.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { testEngine } from '../../support/engines.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';

const pods = [0, 1, 2].map((at) => `{ name: demo-${at}, host: demo-${at}.demo.store.svc }`).join(', ');

async function planned(t: ExecutionContext, cluster: string, members = pods) {
  const dir = temporaryFolder(t);
  const plan = `version: 1
cluster: { run: statefulset, kubernetes: { namespace: store }, ${cluster} }
members: [${members}]
`;
  await writeFile(join(dir, 'quorate.yaml'), plan);
  return { dir, run: (...words: string[]) => runHere([...words, '--dir', dir]) };
}

const engine = testEngine();

test(`the Secret has each pod's files but no CA key, and follows renewals and revocations: ${engine}`, async (t) => {
  const { dir, run } = await planned(t, `name: demo, engine: ${engine}, image: example.org/store:1`);
  const path = join(dir, 'kubernetes/secret.yaml');
  const secret = async (): Promise<Record<string, string>> => parse(await readFile(path, 'utf8')).data;
  const filed = (name: string) => readFile(join(dir, name), 'base64');
  t.regex((await run('apply')).stderr, /kubectl apply -f \S+\/kubernetes\n/);
  t.is(statSync(path).mode & 0o777, 0o600);
  const first = await secret();
  t.false(Object.values(first).includes(await filed('pki/ca.key')));
  const served = new X509Certificate(Buffer.from(first['demo-1.server.crt'] ?? '', 'base64'));
  for (const name of ['demo-1.demo.store.svc', 'demo-1.demo.store.svc.cluster.local', 'demo.store.svc'])
    t.is(served.checkHost(name), name);
  t.is(served.checkHost('demo-0.demo.store.svc'), undefined);

  t.regex((await run('cert', 'renew', '--all')).stderr, /kubectl apply -f /);
  const renewed = await secret();
  t.not(renewed['demo-1.server.crt'], first['demo-1.server.crt']);
  t.is(renewed['demo-1.server.crt'], await filed('members/demo-1/etc/quorate/server.crt'));
  await run('cert', 'issue', 'client', 'job');
  t.regex((await run('cert', 'revoke', 'job', '--yes')).stderr, /kubectl apply -f /);
  t.not((await secret())['ca.crl.der'], renewed['ca.crl.der']);
  t.is((await secret())['ca.crl.der'], await filed('pki/ca.crl.der'));
  t.is((await run('plan', '--offline')).code, 0);
  const checked = await run('doctor', join(dir, 'kubernetes/statefulset.yaml'));
  t.not(checked.code, 1, checked.stdout);
});

for (const [cluster, members, expected] of [
  ['name: demo', '{ name: m1, host: m1 }', /use \{ name: demo-0, host: demo-0\.demo\.store\.svc \}/],
  ['name: demo', pods.replaceAll('demo-1', 'demo-3'), /without gaps: use \{ name: demo-1,/],
  ['name: demo', pods.replace('name: demo-1,', 'name: demo-1, clientPort: 3379,'), /can't differ in this/],
  ['name: 1st', pods, /not a valid name for a StatefulSet/],
] as const)
  test(`a plan that no StatefulSet can run is refused: ${expected.source}`, async (t) => {
    const { code, stderr } = await (await planned(t, cluster, members)).run('apply');
    t.is(code, 1);
    t.regex(stderr, expected);
  });

const planWith = (kubernetes: string, members = pods) =>
  parsePlanText(
    `version: 1\ncluster: { name: demo, run: statefulset, kubernetes: { namespace: store, ${kubernetes} } }\nmembers: [${members}]\n`,
    'quorate.yaml',
  ).plan;
const afterReplacement = pods.replace('name: demo-1,', 'name: demo-1, joins: true,');

function statefulSetOf(kubernetes: string) {
  const [file] = runtimeFor(planWith(kubernetes)).layout.clusterFiles();
  return parseAllDocuments(String(file?.content))
    .map((each) => each.toJS())
    .find(({ kind }) => kind === 'StatefulSet');
}

test('pods get the pull secrets and the scheduling settings of the plan', (t) => {
  const set = statefulSetOf(
    'imagePullSecrets: [corp], nodeSelector: { disk: ssd }, tolerations: [{ operator: Exists }], priorityClassName: high',
  );
  t.like(set.spec.template.spec, {
    imagePullSecrets: [{ name: 'corp' }],
    nodeSelector: { disk: 'ssd' },
    tolerations: [{ operator: 'Exists' }],
    priorityClassName: 'high',
  });
  t.throws(() => planWith('tolerations: [{ effect: Never }]'));
});

test('the IDs of pods can be chosen, or left to the platform', (t) => {
  const contextOf = (user: string) => statefulSetOf(`runAsUser: ${user}`).spec.template.spec.securityContext;
  t.like(contextOf('1000'), { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 });
  t.deepEqual(Object.keys(contextOf('auto')), ['runAsNonRoot', 'fsGroupChangePolicy', 'seccompProfile']);
  for (const user of ['0', 'etcd', '1.5']) t.throws(() => planWith(`runAsUser: ${user}`));
});

test('a changed volume claim, and joining pods without volumes, get a warning', (t) => {
  const installed = [statefulSetOf('')];
  t.deepEqual(volumeWarnings(planWith('storage: 8192Mi', afterReplacement), installed), []);
  t.regex(volumeWarnings(planWith('storage: 8G'), installed).join(), /change of storage .*--cascade=orphan/);
  t.regex(volumeWarnings(planWith('storageClass: ssd'), installed).join(), /change of storageClass /);
  t.deepEqual(volumeWarnings(planWith(''), []), []);
  t.regex(volumeWarnings(planWith('', afterReplacement), []).join(), /remove joins: true/);
});

test('the remedy for crashing pods depends on how many are left', (t) => {
  const plan = planWith('', afterReplacement);
  const status = { containerStatuses: [{ state: { waiting: { reason: 'CrashLoopBackOff' } } }] };
  const next = (count: number): string =>
    podFaults(plan, plan.members.slice(0, count), [{ metadata: { name: 'demo-0' }, status }])[0]?.next ?? '';
  t.regex(next(1), /quorate member replace demo-0$/);
  t.regex(next(2), /quorate snapshot restore FILE$/);
  t.regex(next(3), /remove joins: true/);
});

test('only the last pod can be removed', (t) => {
  t.throws(() => requireRemovablePod(planWith(''), 'demo-1'), { message: /only remove its last pod, demo-2/ });
  t.notThrows(() => requireRemovablePod(planWith(''), 'demo-2'));
});
