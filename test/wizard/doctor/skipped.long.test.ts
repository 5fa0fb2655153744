// Every input is either examined or named as skipped.

import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { authorityFiles } from '#pki';
import { missingMetricFindings, parseMetrics } from '../../../wizard/doctor/metrics.ts';
import { toDoctorReport } from '../../../wizard/doctor/skipped.ts';
import type { SkippedCheck } from '../../../wizard/util/errors/skipped.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { appliedCluster, plannedCluster } from '../../support/local-cluster.ts';
import { main, runHere } from '../../support/quorate.ts';
import { asRoot, requires } from '../../support/required-tools.ts';
import { examine, type Files } from './settings/examine.ts';
import { forClient, forServer, tutorial } from './tutorial.ts';

const linesOf = (skipped: readonly SkippedCheck[]): string =>
  skipped.map(({ where, check, why }) => `${where}: ${check} (${why})`).join('\n');

const skippedIn = ({ stdout }: { readonly stdout: string }): string => linesOf(JSON.parse(stdout).skipped);

/** As root, but subject to file modes. */
function withoutOverride(...words: readonly string[]) {
  const capabilities = '--bounding-set=-dac_override,-dac_read_search';
  return spawnSync('setpriv', [capabilities, process.execPath, main, ...words, '--json'], { encoding: 'utf8' });
}

const validLeaves = `leaf server ca db ${forServer}; leaf peer ca db ${forServer}; leaf client ca app ${forClient}`;
const tls = '--listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379';
const unit = (lines: string): Files => ({ 'a.service': `[Service]\n${lines}\n` });
const pod = 'kind: Pod\nmetadata: { name: a }\nspec: { hostNetwork: true, containers: [{ command: [etcd] }] }\n';
const many = (count: number, line: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => line(at));

const fileCases: Readonly<Record<string, readonly [content: string | Files, expected: RegExp]>> = {
  'certificates on another machine': [
    `etcd ${tls} --cert-file /no/a --key-file /no/b`,
    /certificate, key and CA \(\/no\/a/,
  ],
  'a revocation list on another machine': ['etcd --client-crl-file /no/a.der', /a\.der: the revocation list/],
  'a certificate that no port uses': ['etcd --cert-file /no/a', /\/no\/a: contents \(its port/],
  'a file flag without a check': ['etcd --peer-client-cert-file /no/a', /no check for --peer-client-cert-file/],
  'an unknown version': ['etcd', /whether its version has these flags/],
  'an old version': ['docker run quay.io/coreos/etcd:v3.2.1', /whether it starts/],
  'a unit that is not installed': [unit('ExecStart=etcd'), /binary, addresses and data folder/],
  'a value that is only known at startup': [unit('ExecStart=etcd --name %H'), /some settings .*--name/],
  'a missing environment file': [unit('EnvironmentFile=/no/a\nExecStart=etcd'), /some settings \(they are not/],
  'the earlier commands of a unit': [unit('Type=oneshot\nExecStart=etcd\nExecStart=etcd'), /only the last/],
  'a file without etcd': ['echo hello', /contents \(no etcd command/],
  'a script that is missing': ['./setup.sh\netcd', /setup\.sh: contents \(it was not found/],
  'a script that runs itself': [{ 'a.sh': './a.sh\n' }, /nested more than 8 deep/],
  'commands beyond the limit': [many(101, () => 'etcdctl get a').join('\n'), /only the first 100/],
  'embedded files beyond the limit': [many(501, (at) => `cat >f${at} <<E\na\nE`).join('\n'), /more than 500 files/],
  'a proxy': ['etcd grpc-proxy start --cert /no/a', /not checked for etcd grpc-proxy/],
  'a gateway': ['etcd gateway start', /not checked for etcd gateway/],
  'etcdctl for another member': ['etcd\netcdctl --endpoints 192.0.2.1:2379 get a', /exactly one member/],
  'etcdctl for a container': ['docker run quay.io/coreos/etcd\netcdctl get a', /member's addresses/],
  'etcdctl with unknown arguments': ['etcd\netcdctl --endpoints $A get a', /its arguments/],
  'etcdctl with the v2 API': ['etcd\nETCDCTL_API=2 etcdctl ls', /v2 API/],
  "etcdctl without the member's certificate": [
    `etcd ${tls} --cert-file /no/a --key-file /no/b\netcdctl --cacert a get a`,
    /member's certificate is not readable/,
  ],
  'manifests beyond the limit': [
    { 'manifests/a.yaml': pod, ...Object.fromEntries(many(201, (at) => `manifests/${at}`).map((name) => [name, ''])) },
    /copies of the manifest \(it has more than 200/,
  ],
};

for (const [title, [content, expected]] of Object.entries(fileCases))
  test(`doctor names as skipped: ${title}`, async (t) => {
    t.regex(linesOf((await examine(t, content)).skipped), expected);
  });

test('doctor names the metrics that an endpoint lacks', (t) => {
  const findings = missingMetricFindings('a:1', parseMetrics('etcd_server_quota_backend_bytes 1\n'));
  t.like(toDoctorReport(findings).skipped, [{ check: 'disk latency' }, undefined]);
});

const privileged = asRoot('setpriv', 'openssl');

privileged.serial('files that only the member may read are skipped, and change no exit code', async (t) => {
  const site = await tutorial(t, `${validLeaves}; mkdir etcd.service.d; touch etcd.service.d/a.conf`);
  const { status } = withoutOverride('doctor', site.unit);
  for (const [name, check, starts] of [
    ['server.key', 'the key', true],
    ['server.crt', 'certificate, key and CA', true],
    ['ca.crt', 'the CA and the chains', true],
    ['etcd.service.d/a.conf', 'contents', null],
    ['etcd.service.d', 'contents', null],
  ] as const) {
    chmodSync(site.at(name), 0);
    const ended = withoutOverride('doctor', site.unit);
    t.regex(skippedIn(ended), new RegExp(`${name}: ${check} \\(.*permission denied`));
    t.deepEqual([ended.status, JSON.parse(ended.stdout).members[0].starts], [status, starts], name);
    chmodSync(site.at(name), 0o700);
  }
});

privileged.serial("an unreadable .env, and unreadable files in the kubelet's folder, are skipped", async (t) => {
  const site = await tutorial(t, 'mkdir manifests; touch .env manifests/b.yaml; chmod 0 .env manifests/b.yaml');
  writeFileSync(site.at('compose.yml'), 'services:\n  a:\n    image: quay.io/coreos/etcd\n');
  writeFileSync(site.at('manifests/a.yaml'), pod);
  const skipped = skippedIn(withoutOverride('doctor', site.at('compose.yml'), site.at('manifests/a.yaml')));
  t.regex(skipped, /\.env: contents .*permission denied/);
  t.regex(skipped, /b\.yaml: copies of the manifest \(permission denied/);
});

privileged.serial('cert verify accounts for every file in a folder', async (t) => {
  const others =
    'mkfifo pipe; ln -s gone link; head -c 2000000 /dev/zero >large; touch secret; chmod 0 secret server.key';
  const site = await tutorial(
    t,
    `${validLeaves}; leaf bare ca; mv peer.key orphan; leaf peer ca db ${forServer}; rm client.key; ${others}`,
  );
  const ended = withoutOverride('cert', 'verify', site.folder);
  t.is(ended.status, 0, ended.stdout);
  const { verified, skipped }: Record<'verified' | 'skipped', SkippedCheck[]> = JSON.parse(ended.stdout);
  const named = [...verified, ...skipped].map(({ where }) => where);
  const unnamed = readdirSync(site.folder).filter((name) => !named.includes(site.at(name)));
  t.deepEqual(unnamed, ['bare.key', 'ca.key', 'peer.key', 'server.key'], 'keys are checked with their certificates');
  for (const expected of [
    /server\.crt: its key \(permission denied/,
    /client\.crt: its key \(not found/,
    /peer\.crt: revocation/,
    /bare\.crt: names/,
    /secret: contents \(permission denied/,
  ])
    t.regex(linesOf(skipped), expected);
  chmodSync(site.at('ca.key'), 0o644);
  t.regex((await runHere(['cert', 'verify', site.folder])).stdout, /ca\.key: CA: other users can read the key/);
});

requires('etcd', 'openssl').serial('doctor names what the given options do not let it check', async (t) => {
  const site = await tutorial(t, `${validLeaves}; ca other; leaf server other db ${forServer}`);
  await site.start();
  const skipped = async (...words: readonly string[]) => skippedIn(await runHere(['doctor', '--json', ...words]));
  const all = site.options('other.crt');
  t.is(await skipped(...all), `${site.at('client.crt')}: its chain (its CA is not in --cacert)`);
  const anonymous = await skipped(...all.slice(0, 4));
  for (const expected of [/whether it accepts valid clients/, /status, data and metrics/, /members, users and roles/])
    t.regex(anonymous, expected);
  const withoutCa = await skipped(...all.slice(0, 2), ...all.slice(4));
  for (const expected of [/certificates and TLS settings/, /its chain \(no --cacert/]) t.regex(withoutCa, expected);
  t.regex(await skipped(site.unit), /server\.crt: whether it has the names that clients use/);
});

test.serial('doctor names what it could not check in DIR, in text and in JSON', async (t) => {
  endsBroken(t, "root's certificate is gone");
  const cluster = await plannedCluster(t, { count: 3 });
  const skipped = async (): Promise<string> => skippedIn(await cluster.run(['doctor', '--json']));
  t.regex(await skipped(), /certificates, this machine and the members \(it has no CA yet/);
  t.is((await cluster.run(['apply'])).code, 0);
  const stopped = await cluster.run(['doctor']);
  t.is(stopped.code, 0);
  t.regex(stopped.stdout, /^skipped the members: TLS, status and data \(they are stopped\)$/m);
  t.regex(stopped.stderr, /^no problems found; 2 checks skipped$/m);

  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is(await skipped(), '');
  const kit = (end: string): string => cluster.at(`users/app/${end}`);
  const endpoints = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const asApp = [
    '--endpoints',
    endpoints,
    '--cacert',
    kit('ca.crt'),
    '--cert',
    kit('app.crt'),
    '--key',
    kit('app.key'),
  ];
  const withoutRoot = skippedIn(await cluster.run(['doctor', '--json', ...asApp]));
  t.regex(withoutRoot, /what only root may read/);
  t.regex(withoutRoot, /comparison of its data|status, data and metrics/);

  await cluster.kill('m3');
  const down = await skipped();
  t.regex(down, new RegExp(`:${cluster.members[2]?.clientPort}: status, data and metrics`));
  t.regex(down, new RegExp(`:${cluster.members[2]?.peerPort}: certificate and TLS settings`));
  renameSync(cluster.at('users/root/root.crt'), cluster.at('away'));
  const withoutKit = await skipped();
  t.regex(withoutKit, /root has no certificate/);
  t.regex(withoutKit, /certificates of unused keys/);
});

privileged.serial('damaged and unreadable parts of DIR are named', async (t) => {
  const cluster = await appliedCluster(t);
  for (const name of ['ca.crl', 'ca.crl.der']) writeFileSync(cluster.at(`pki/${name}`), '');
  t.regex(skippedIn(await cluster.run(['doctor', '--json'])), /comparison with the revocation list/);
  const ledger = cluster.at(`pki/${authorityFiles.ledger}`);
  writeFileSync(ledger, 'damaged');
  for (const words of [['doctor'], ['cert', 'verify']])
    t.regex(skippedIn(await cluster.run([...words, '--json'])), /comparison with the ledger/);
  mkdirSync(cluster.at('issued/server'), { recursive: true });
  chmodSync(cluster.at('issued/server'), 0);
  const verified = withoutOverride('cert', 'verify', '--dir', cluster.dir);
  t.regex(skippedIn(verified), /issued\/server: certificates .*permission denied/);
});
