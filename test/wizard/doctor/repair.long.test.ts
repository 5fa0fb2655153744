// Hand-made certificates: doctor names the cause, and its hints work as printed.

import { writeFile } from 'node:fs/promises';
import type { ExecutionContext } from 'ava';
import { serverCertificateRepairSteps } from '../../../wizard/certificates/verify/repair.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { runHere, runHint } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { examine, problemsOf } from './settings/examine.ts';
import { forClient, forServer, type Tutorial, tutorial } from './tutorial.ts';

const { serial: test } = requires('etcd', 'etcdctl', 'openssl');

interface Found {
  readonly code: string;
  readonly severity: string;
  readonly where: string;
  readonly next?: string;
}

async function doctor(...words: readonly string[]): Promise<readonly Found[]> {
  return JSON.parse((await runHere(['doctor', '--json', ...words])).stdout).found;
}

/** Without those of every tutorial cluster that a client can reach. */
const errorsOf = (found: readonly Found[]): string[] =>
  found
    .filter(({ severity, code }) => severity === 'error' && code !== 'auth-off' && code !== 'dead-address')
    .map(({ code }) => code);

/** Runs the first hint after `label`, from the text of the output. */
async function follow(t: ExecutionContext, { folder }: Tutorial, output: string, label: string): Promise<void> {
  const [, line = 'false'] = new RegExp(`${label}[^]*?next: .*?: (.*)`).exec(output) ?? [];
  const { code, stderr } = await runHint(line, folder);
  t.is(code, 0, output + stderr);
  t.notRegex(stderr, /--cacert \S*\/tmp\.\w+\/pki\/ca\.crt/, 'that folder is temporary');
}

for (const [title, words] of [
  ['doctor for the unit', ({ unit }: Tutorial) => ['doctor', unit]],
  ['cert verify for the folder', ({ folder }: Tutorial) => ['cert', 'verify', folder]],
] as const)
  test(`the hints of ${title} lead from a server certificate without names to a working etcdctl`, async (t) => {
    const site = await tutorial(t);
    await site.start();
    t.false(await site.works());
    const broken = await runHere(words(site));
    t.is(broken.code, 1);
    for (const [label] of broken.stdout.matchAll(/^error \S+/gm)) await follow(t, site, broken.stdout, label);
    t.true(await site.works());
    t.notRegex((await runHere(words(site))).stdout, /^error/m);
  });

test('the hint for a running member issues a certificate with the missing host and the present names', async (t) => {
  const site = await tutorial(t, 'leaf server ca etcd-server subjectAltName=DNS:db.example');
  await site.start();
  t.deepEqual(errorsOf(await doctor(...site.options())), ['names-missing']);
  await follow(t, site, (await runHere(['doctor', ...site.options()])).stdout, 'error');
  await site.run('cp new-*/*.crt server.crt; cp new-*/*.key server.key');
  t.true(await site.works());
  t.regex((await shell(`openssl x509 -in ${site.at('server.crt')} -text`)).stdout, /DNS:db\.example/);
});

test('the hint of adopt repairs a server certificate without names', async (t) => {
  const site = await tutorial(t);
  await site.start();
  const { stderr } = await runHere(['adopt', ...site.options(), '--dir', site.at('dir')]);
  const [, line = 'false'] = /^hint: it has no names: .*?: (.*)$/m.exec(stderr) ?? [];
  t.is((await runHint(line, site.folder)).code, 0, stderr);
  await site.run('cp new-*/*.crt server.crt; cp new-*/*.key server.key');
  t.true(await site.works());
});

test('if DIR has the CA, the repair is recorded in its ledger', async (t) => {
  const site = await tutorial(t);
  const dir = ['--dir', site.at('dir')];
  t.is((await runHere(['cert', 'ca-import', site.at('ca.crt'), site.at('ca.key'), ...dir])).code, 0);
  await follow(t, site, (await runHere(['doctor', site.unit, ...dir])).stdout, 'error');
  t.is((await runHere(['cert', 'verify', site.at('server.crt'), ...dir])).code, 0);
});

test('without the CA key, the steps name what to ask the CA for', async (t) => {
  const site = await tutorial(t, 'mkdir safe; mv ca.key safe');
  const repair = { ca: site.at('ca.crt'), hosts: ['127.0.0.1'] };
  t.like(await serverCertificateRepairSteps(repair), [{ shell: undefined }]);
  const [step] = await serverCertificateRepairSteps({ ...repair, caKey: site.at('safe/ca.key') });
  t.is((await runHint(step?.shell ?? 'false', site.folder)).code, 0);
  await site.run('openssl verify -CAfile ca.crt -verify_ip 127.0.0.1 new-*/*.crt');
});

test('a server with the subject of its CA is reported, and OpenSSL accepts the repaired one', async (t) => {
  const extensions = `${forServer}'\\nsubjectKeyIdentifier=none\\nauthorityKeyIdentifier=none'`;
  const site = await tutorial(t, `leaf server ca ca ${extensions}`);
  const verify = `openssl verify -CAfile ${site.at('ca.crt')} ${site.at('server.crt')}`;
  await site.start();
  t.deepEqual([await site.works(), (await shell(verify)).failed], [true, true]);
  t.deepEqual(errorsOf(await doctor(...site.options())), ['same-subject']);
  t.regex((await runHere(['cert', 'verify', site.folder])).stdout, /same subject as its CA/);
  await follow(t, site, (await runHere(['doctor', site.unit])).stdout, 'same subject as its CA');
  t.deepEqual([await site.works(), (await shell(verify)).failed], [true, false]);
});

test('separate CAs for servers and clients are no problem', async (t) => {
  const site = await tutorial(t, `ca servers; leaf server servers db ${forServer}; leaf client ca app ${forClient}`);
  await site.start();
  t.true(await site.works('servers.crt'));
  for (const words of [[site.unit], site.options('servers.crt')]) {
    const found = await doctor(...words);
    t.deepEqual(errorsOf(found), []);
    t.false(found.some(({ code }) => code === 'chain-incomplete'));
  }
  await site.run('rm servers.crt');
  t.regex((await runHere(['doctor', site.unit])).stdout, /next: .*if it is a separate CA, keep /);
});

test('an issuing CA is trusted without its root, whether or not the member sends it', async (t) => {
  const issuing = "'basicConstraints=critical,CA:TRUE\\nkeyUsage=keyCertSign,cRLSign'";
  const leaves = `leaf server ca db ${forServer}; leaf peer ca db ${forServer}; leaf client ca app ${forClient}`;
  const site = await tutorial(t, `ca root; leaf ca root issuing ${issuing} 999; rm root.*; ${leaves}`);
  await site.start();
  for (const step of ['true', 'cat ca.crt >>server.crt']) {
    await site.run(step);
    t.true(await site.works());
    t.is((await runHere(['cert', 'verify', '--strict', site.folder])).code, 0);
    const found = [...(await doctor(site.unit)), ...(await doctor(...site.options()))];
    t.deepEqual(errorsOf(found), []);
    t.false(found.some(({ code }) => code === 'chain-surplus'));
    t.notRegex((await runHere(['doctor', ...site.options()])).stdout, /metrics are not available/);
  }
});

test('a CA whose extended key usage excludes TLS is named as the cause', async (t) => {
  const issuing = (usage: string): string =>
    `openssl req -x509 -key ca.key -out ca.crt -days 999 -subj /CN=ca -addext extendedKeyUsage=${usage}`;
  const leaves = `leaf server ca db ${forServer}; leaf client ca app ${forClient}`;
  const site = await tutorial(t, `${issuing('OCSPSigning')}; ${leaves}`);
  t.true(
    (await shell(`openssl verify -purpose sslserver -CAfile ${site.at('ca.crt')} ${site.at('server.crt')}`)).failed,
  );
  for (const words of [
    ['doctor', site.unit],
    ['cert', 'verify', site.folder],
  ])
    t.regex((await runHere(words)).stdout, /^error .*server\.crt.*its CA ca lacks serverAuth/m);
  await site.run(issuing('anyExtendedKeyUsage'));
  t.notRegex((await runHere(['doctor', site.unit])).stdout, /its CA ca lacks/);
});

test('a failing JSON gateway and a certificate without a user are explained', async (t) => {
  const serverOnly = forServer.replace(',clientAuth', '');
  const site = await tutorial(t, `leaf server ca db ${serverOnly}; leaf client ca app ${forClient}`);
  await site.start();
  const report = async (): Promise<string> => (await runHere(['doctor', ...site.options()])).stdout;
  t.regex(await report(), /^note .*gateway can't connect to its own member/m);
  const etcdctl = `etcdctl ${site.options().join(' ')}`;
  await site.run(`${etcdctl} user add root:secret; ${etcdctl} user grant-role root root; ${etcdctl} auth enable`);
  const withAuth = await report();
  t.regex(withAuth, /^note .*gateway rejects the client certificate, because it has a common name: app/m);
  t.regex(withAuth, /^error .*no user with its common name, app/m);
  const [, line = 'false'] = /run as root: (.*)/.exec(withAuth) ?? [];
  await site.run(line.replaceAll('etcdctl', `${etcdctl} --user root:secret`).replace('ROLE', 'root'));
  t.true(await site.works());
});

test('a CA without a key usage gets a note, whose hint satisfies strict clients', async (t) => {
  const site = await tutorial(t, `leaf server ca db ${forServer}`);
  const isStrictlyValid = async (ca: string): Promise<boolean> =>
    !(await shell(`openssl verify -x509_strict -CAfile ${site.at(ca)} ${site.at('server.crt')}`)).failed;
  t.false(await isStrictlyValid('ca.crt'));
  t.regex((await runHere(['cert', 'verify', site.folder])).stdout, /^note .*ca has no key usage/m);
  await follow(t, site, (await runHere(['doctor', site.unit])).stdout, 'note .*ca has no key usage');
  t.true(await isStrictlyValid('ca-with-usage.crt'));
});

test('a P-256 CA gets one note without DIR', async (t) => {
  const site = await tutorial(t, `leaf server ca db ${forServer}; leaf client ca app ${forClient}`);
  await site.start();
  const commands = [
    ['doctor', ...site.options()],
    ['doctor', site.unit],
    ['cert', 'verify', site.folder],
    ['cert', 'verify', site.at('server.crt')],
  ];
  for (const words of commands)
    t.is((await runHere(words)).stdout.match(/^note .*ca has a P-256 key/gm)?.length, 1, words.join(' '));
});

test('each TLS mistake at an endpoint is one error, and the member is not called down', async (t) => {
  const site = await tutorial(t, `ca other; leaf server ca db ${forServer}; leaf client ca app ${forClient}`);
  await site.start();
  const expect = async (code: string, words = site.options()): Promise<void> =>
    void t.deepEqual(errorsOf(await doctor(...words)), [code], words.join(' '));
  await expect('chain-incomplete', site.options('other.crt'));
  await expect('handshake-failed', site.options().slice(0, 4));
  await expect('handshake-failed', site.options().slice(0, 2));
  await expect('handshake-failed', ['--endpoints', site.endpoint.replace('https', 'http')]);
  for (const [step, code] of [
    [`leaf client other app ${forClient}`, 'refused'],
    [`leaf client ca app ${forClient} -1`, 'expired'],
    [`leaf client ca app ${forClient}; leaf server ca`, 'no-names'],
    [`leaf server ca db ${forServer} -1`, 'expired'],
  ] as const) {
    await site.run(step);
    await expect(code);
  }
});

test("a user's revoked certificate is a note with both choices, and root's is an error", async (t) => {
  endsBroken(t, "root's certificate is revoked");
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['cert', 'revoke', 'app', '--yes'])).code, 0);
  const { code, stdout } = await cluster.run(['doctor']);
  t.is(code, 0, stdout);
  const [, renew = 'false'] = /^note .*revoked.*\n.*\n.*new kit: (.*); .*: quorate user remove app/m.exec(stdout) ?? [];
  t.is((await runHint(renew)).code, 0, stdout);
  t.notRegex((await cluster.run(['doctor'])).stdout, /revoked/);
  await cluster.run(['down']);
  await cluster.run(['cert', 'revoke', 'root', '--yes']);
  t.regex((await cluster.run(['doctor'])).stdout, /^error .*root\.crt.*revoked/m);
});

test('the hint for a certificate that was never created issues one', async (t) => {
  const site = await tutorial(t, 'rm server.crt server.key');
  await follow(t, site, (await runHere(['doctor', site.unit])).stdout, 'error \\S*server.crt');
  await site.run('cp new-*/*.crt server.crt; cp new-*/*.key server.key');
  await site.start();
  t.true(await site.works());
});

test('a key in place of the CA is reported for that flag', async (t) => {
  const { unit } = await tutorial(t, 'cp ca.key ca.crt');
  t.regex((await runHere(['doctor', unit])).stdout, /CA of --trusted-ca-file: .*next: set --trusted-ca-file/s);
});

test('a script is compared with the only member, which advertises no address', async (t) => {
  const site = await tutorial(t, 'leaf server ca db subjectAltName=IP:192.0.2.7; mkdir again; cd again; ca ca');
  const options = site.options('again/ca.crt').join(' ').replace('127.0.0.1', '192.0.2.7');
  await writeFile(site.at('client.sh'), `etcdctl ${options} get a\n`);
  t.true(errorsOf(await doctor(site.unit, site.at('client.sh'))).includes('wrong-authority'));
});

test("another tool's expired client certificate is left to that tool", async (t) => {
  const { at } = await tutorial(t, `leaf client ca app ${forClient} 1`);
  const { stdout } = await runHere(['cert', 'verify', at('client.crt'), '--ca', at('ca.crt')], 2);
  t.regex(stdout, /the tool that issued it/);
  t.notRegex(stdout, /cert renew/);
});

test('a comment after a value in an environment file is reported', async (t) => {
  t.deepEqual(problemsOf(await examine(t, 'ETCD_NAME=node1 # note\n')), ['comment-in-value']);
  t.deepEqual(problemsOf(await examine(t, '# note\nETCD_NAME=node#1\n')), []);
});
