import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { readInstallation } from '../../../wizard/operations/upkeep/on-host/installation.ts';
import { CompanyPki } from '../../support/company-pki.ts';
import { canWrite, certificateAt, copyKit, exits } from '../../support/kit-copies.ts';
import { appliedCluster, type ClusterOptions, plannedCluster } from '../../support/local-cluster.ts';
import { main, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { openPane } from '../../support/tmux.ts';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl', 'tmux');

async function setUp(t: ExecutionContext, options: ClusterOptions = {}) {
  const cluster = await plannedCluster(t, options);
  const pki = new CompanyPki(cluster.at('..'));
  const run = async (code: number, ...args: string[]) => (await exits(t, cluster, code, ...args)).stderr;
  return {
    cluster,
    pki,
    run,
    rotate: (code: number, ...args: string[]) => run(code, 'cert', 'rotate-ca', ...args),
    importCa: (code: number, name: string) =>
      run(code, 'cert', 'ca-import', pki.path(`${name}.crt`), pki.path(`${name}.key`), '--root', pki.path('root.crt')),
  };
}

test('etcd members run under a name-constrained CA, and reject it after a rotation under the same root', async (t) => {
  const { cluster, pki, run, rotate, importCa } = await setUp(t, { engine: 'etcd' });
  pki.issue('first', { serial: 1 });
  t.regex(await importCa(0, 'first'), /the CA forbids: localhost, ::1, m1\n.*now has pki\.peerDomain: corp\.example/);
  await run(0, 'apply');
  const old = copyKit(cluster, 'app');
  await run(0, 'cert', 'ca-install', pki.sign('first.csr', 'renewed'), '--root', pki.path('root.crt'));
  await run(0, 'up', '-d');
  for (const label of ['peer', '*'])
    t.regex(await run(1, 'cert', 'issue', 'server', `${label}.quorate.internal.corp.example`), /identifies members/);
  await rotate(0, ...pki.issue('next'));
  t.true(await canWrite(cluster, old));
  const pid = cluster.pid('m1');
  await rotate(0, '--finish');
  t.not(cluster.pid('m1'), pid, 'a restart closes the connections of old kits');
  t.deepEqual([await canWrite(cluster, old), await canWrite(cluster, copyKit(cluster, 'app'))], [false, true]);
});

test('constraints of a higher CA apply too, and a host then reaches its member without a loopback address', async (t) => {
  const { cluster, pki, run, importCa } = await setUp(t);
  pki.issue('policy', { constraints: 'permitted;DNS:.corp.example,permitted;IP:10.0.0.0/255.0.0.0' });
  pki.openssl('req -new -newkey ed25519 -nodes -keyout low.key -out low.csr -subj /CN=Low');
  appendFileSync(
    pki.sign('low.csr', 'low', { issuer: 'policy', constraints: '' }),
    readFileSync(pki.path('policy.crt')),
  );
  cluster.writePlan((text) => `${text.replace('name: app', 'name: ann.lee')}portal: { host: localhost }\n`);
  const output = await importCa(0, 'low');
  for (const expected of [
    /warning: "127\.0\.0\.1" is not allowed/,
    /warning: .*"ann\.lee"/,
    /warning: the portal needs a CA/,
    /rules out the portal/,
  ])
    t.regex(output, expected);
  cluster.writePlan(
    () =>
      'version: 1\ncluster: { name: demo, run: systemd }\nmembers: [{ name: m1, host: m1.corp.example }]\nupkeep: { onHosts: true }\n',
  );
  await run(0, 'apply');
  await run(0, 'cert', 'verify');
  const folder = cluster.at('members/m1/etc/quorate');
  t.is(certificateAt(`${folder}/server.crt`).subjectAltName, 'DNS:m1.corp.example');
  const installation = await readInstallation(folder);
  t.is(installation?.endpoint, 'https://m1.corp.example:2379');
  for (const file of [`${folder}/server.crt`, installation?.client?.certificate])
    t.regex(pki.openssl(`verify -trusted root.crt -untrusted ${file} ${file}`), /OK/);
});

test('the import warns if the members run with another CA', async (t) => {
  const running = await appliedCluster(t, { engine: 'etcd' });
  await exits(t, running, 0, 'up', '-d');
  const { cluster, pki, importCa } = await setUp(t);
  cluster.writePlan(() => readFileSync(running.at('quorate.yaml'), 'utf8'));
  pki.issue('first');
  t.regex(await importCa(0, 'first'), /warning: m1 is running with a certificate of another CA/);
});

test('a rotation rejects an unsuitable CA before it changes anything, and can be repeated', async (t) => {
  const { cluster, pki, run, rotate, importCa } = await setUp(t);
  cluster.writePlan((text) => `${text}portal: { host: 127.0.0.1 }\n`);
  const first = pki.issue('first', { serial: 7 });
  await importCa(0, 'first');
  await run(0, 'apply');
  const next = pki.issue('next');
  t.regex(await run(1, 'cert', 'revoke', '07', '--yes'), /can't revoke itself/);
  const below = pki.issue('below', { issuer: 'first' });
  appendFileSync(pki.path('below.crt'), readFileSync(pki.path('first.crt')));
  for (const [options, expected] of [
    [pki.issue('short', { pathLength: 0 }), /the portal needs a CA/],
    [pki.issue('narrow', { constraints: 'excluded;IP:127.0.0.0/255.0.0.0' }), /"127\.0\.0\.1" is not allowed/],
    [pki.issue('directory', { constraints: 'permitted;dirName:corp\n[corp]\nO=Corp' }), /require a directory name/],
    [pki.issue('twin', { serial: 7 }), /serial number of an earlier CA/],
    [below, /it is below the CA in pki/],
    [first, /same key/],
    [next.slice(0, 4), /no complete chain.*\nhint: --root needs/],
    [next.with(3, pki.path('first.key')), /the key is not that of.*\nhint: use the certificate/],
  ] as const) {
    t.regex(await rotate(1, ...options, '--new-keys'), expected);
    t.false(existsSync(cluster.at('pki-next')) || existsSync(cluster.at('pki/leaked')));
  }
  t.regex(await rotate(64, ...next.slice(2)), /need --cert/);
  t.regex(await rotate(64, ...next.slice(0, 2)), /the key of .* is missing/);
  await rotate(0, ...next);
  await rotate(0, ...next);
  t.regex(await rotate(1, ...pki.issue('third')), /a rotation to another CA is in progress/);
  await rotate(0, ...next, '--finish');
  t.regex(await rotate(0, ...next), /is already the CA/);
  t.regex(await rotate(1, ...first), /same key as the CA in retired/);
});

test("leaving the company's root needs --self-signed, or a confirmation for another root", async (t) => {
  const { cluster, pki, run, rotate, importCa } = await setUp(t);
  pki.issue('first');
  await importCa(0, 'first');
  await run(0, 'apply');
  for (const options of [[], ['--yes'], ['--new-keys', '--yes']])
    t.regex(await rotate(1, ...options), /would leave the root Corp-Root .*\nhint: .*add --self-signed/);
  const other = new CompanyPki(pki.path('other'));
  const toOther = ['--cert', other.path('root.crt'), '--key', other.path('root.key')];
  t.regex(await rotate(64, ...toOther, '--self-signed'), /can't be used with --cert/);
  await run(0, 'cert', 'ca-request');
  t.regex(await rotate(1, '--self-signed'), /was requested with cert ca-request/);
  rmSync(cluster.at('pki-request'), { recursive: true });
  const pane = openPane(t, `${process.execPath} ${main} cert rotate-ca ${toOther.join(' ')} --dir ${cluster.dir}`);
  await pane.shows(/leaves the root Corp-Root[\s\S]*Continue anyway\?/);
  pane.press('Enter');
  await pane.shows(/ended with 130/);
  t.false(existsSync(cluster.at('pki-next')));
  t.regex(await rotate(0, ...toOther), /leaves the root Corp-Root for another root/);
  await rotate(0, '--finish');
  t.regex(await rotate(1), /would leave the root Corp-Root/);
  t.notRegex(await rotate(0, '--self-signed'), /warning/);
  await rotate(0, '--finish');
  await rotate(0);
});

test('under an offline root, the hints lead through a rotation, also if the passphrase changes meanwhile', async (t) => {
  const { cluster, pki, run, rotate } = await setUp(t);
  cluster.writePlan((text) => `${text}pki: { authority: offline-root }\n`);
  const signRequest = async () => {
    const csr = (await exits(t, cluster, 0, 'cert', 'ca-request')).stdout.trim();
    return ['cert', 'ca-install', pki.sign(csr, 'signed'), '--root', pki.path('root.crt')];
  };
  await run(0, ...(await signRequest()));
  await run(0, 'apply');
  t.regex(await rotate(1), /hint: .*quorate cert ca-request/);
  const install = await signRequest();
  t.regex(await rotate(1), /waiting for its certificate\nhint: .*quorate cert ca-install/);
  await run(0, 'plan');
  const environment = { QUORATE_CA_PASSPHRASE: 'correct horse', QUORATE_CA_NEW_PASSPHRASE: 'correct horse' };
  const unlocked = (...args: string[]) => runHere([...args, '--dir', cluster.dir], 0, environment);
  t.is((await unlocked('cert', 'passphrase')).code, 0);
  t.regex(await run(1, ...install), /pki-request\/ca\.key is encrypted/);
  t.regex((await unlocked(...install)).stderr, /: quorate cert rotate-ca/);
  await runHere(['cert', 'passphrase', '--remove', '--dir', cluster.dir], 0, {
    QUORATE_CA_PASSPHRASE: 'correct horse',
  });
  await rotate(0);
  await rotate(0, '--finish');
  const server = cluster.at('members/m1/etc/quorate/server.crt');
  t.is(certificateAt(server).issuer, 'CN=demo CA 2');
  t.regex(pki.openssl(`verify -trusted root.crt -untrusted ${server} ${server}`), /OK/);
});

test('PKCS#12 files are imported with their chain, and unusable ones are explained', async (t) => {
  const { pki } = await setUp(t);
  pki.issue('ca');
  let count = 0;
  const importFile = (password: string) =>
    runHere(['cert', 'ca-import', pki.path('ca.p12'), '--dir', pki.path(`dir-${count++}`)], 0, {
      QUORATE_CA_PASSPHRASE: password,
    });
  for (const [options, password, expected] of [
    ['pass:pässwörter', 'pässwörter', /imported Corp-Issuing.*is encrypted/],
    ['pass:pässwörter -legacy -descert -iter 2000', 'pässwörter', /imported/],
    ['pass: -keypbe aes-128-cbc', '', /imported/],
    ['pass: -keypbe NONE -certpbe NONE', '', /imported/],
    ['pass:secret', '', /there is no password/],
    ['pass:secret', 'another one', /incorrect password/],
    ['pass: -nokeys', '', /contains 0 private keys/],
    ['pass:secret -legacy', 'secret', /RC2\nhint: .*openssl pkcs12 -legacy/],
  ] as const) {
    pki.openssl(`pkcs12 -export -in ca.crt -inkey ca.key -certfile root.crt -out ca.p12 -passout ${options}`);
    t.regex((await importFile(password)).stderr, expected, options);
  }
  pki.openssl('pkcs12 -legacy -in ca.p12 -out ca.pem -passin pass:secret -passout pass:passphrase');
  const converted = await runHere(
    ['cert', 'ca-import', pki.path('ca.pem'), pki.path('ca.pem'), '--dir', pki.path('converted')],
    0,
    { QUORATE_CA_PASSPHRASE: 'passphrase' },
  );
  t.is(converted.code, 0, converted.stderr);
  writeFileSync(pki.path('ca.p12'), readFileSync(pki.path('ca.p12')).subarray(0, 500));
  t.regex((await importFile('')).stderr, /damaged PKCS#12 file/);
});

test("replacing a revoked portal CA revokes every certificate for the portal's old TLS key", async (t) => {
  const { cluster, pki, run } = await setUp(t);
  cluster.writePlan((text) => `${text}portal: { host: localhost }\n`);
  const serials: string[] = [];
  const serial = () => certificateAt(cluster.at('portal/server.crt')).serialNumber;
  for (const command of ['apply', 'cert renew --all']) {
    await run(0, ...command.split(' '));
    serials.push(serial());
  }
  const { certificates } = JSON.parse(
    (await exits(t, cluster, 0, 'cert', 'list', '--profile', 'intermediate', '--json')).stdout,
  );
  await run(0, 'cert', 'revoke', certificates[0].serial, '--yes');
  await run(0, 'apply');
  const list = pki.openssl(`crl -inform DER -noout -text -in ${cluster.at('members/m1/etc/quorate/ca.crl.der')}`);
  t.deepEqual(
    [...serials, serial()].map((each) => list.includes(each)),
    [true, true, false],
  );
  await run(0, 'plan');
});

test('init adapts an etcd plan to a CA that was imported before', async (t) => {
  const { cluster, pki, run, importCa } = await setUp(t, { engine: 'etcd' });
  renameSync(cluster.at('quorate.yaml'), pki.path('answers.yaml'));
  pki.issue('first');
  await importCa(0, 'first');
  for (let round = 0; round < 2; round += 1) await run(0, 'init', '--answers', pki.path('answers.yaml'), '--yes');
  await run(0, 'cert', 'issue', 'peer', 'm1');
  for (const file of ['members/m1/etc/quorate/peer.crt', 'issued/peer/m1.crt'])
    t.is(
      certificateAt(cluster.at(file)).subjectAltName,
      'IP Address:127.0.0.1, DNS:peer.quorate.internal.corp.example',
    );
});

test("commands leave the plan unchanged if the CA can't issue what they would add", async (t) => {
  const { cluster, pki, run, importCa } = await setUp(t);
  pki.issue('first', { pathLength: 0 });
  await importCa(0, 'first');
  await run(0, 'apply');
  await run(0, 'up', '-d');
  const readPlan = () => readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const before = readPlan();
  for (const [command, expected] of [
    ['invite ann --role writer', /needs pathlen:1; nothing was changed\nhint: hand out a kit/],
    ['invite ann.lee --role writer', /"ann\.lee".*\nhint: .*without dots/],
    ['user add ann.lee --role writer', /"ann\.lee".*\nhint: .*without dots/],
    ['member add m2 localhost:11001,11002 --yes', /"localhost" is not allowed/],
    ['recover --replace m1=localhost:11001,11002 --yes', /"localhost" is not allowed.*nothing was changed/],
  ] as const) {
    t.regex(await run(1, ...command.split(' ')), expected);
    t.is(readPlan(), before, command);
  }
  await run(0, 'cert', 'ca-install', pki.sign('first.csr', 'longer'), '--root', pki.path('root.crt'));
  await run(0, 'apply');
  await run(0, 'invite', 'ann', '--role', 'writer');
  t.is(certificateAt(cluster.at('portal/server.crt')).subjectAltName, 'IP Address:127.0.0.1');
});

test('a single certificate follows a rotation to a short-lived CA, and gets its lifetime back afterwards', async (t) => {
  const { cluster, pki, run, rotate, importCa } = await setUp(t);
  pki.issue('first');
  await importCa(0, 'first');
  await run(0, 'apply');
  await run(0, 'cert', 'issue', 'server', 'web.corp.example', '--days', '200');
  const daysLeft = () =>
    Math.round(
      (Date.parse(certificateAt(cluster.at('issued/server/web.corp.example.crt')).validTo) - Date.now()) / 86_400_000,
    );
  t.regex(await rotate(0, ...pki.issue('short', { days: 5 })), /warning: the new CA expires on .* can't be undone/);
  t.regex((await cluster.run(['doctor'])).stdout, /web\.corp\.example.* was issued by a CA that has been replaced/);
  await cluster.run(['upkeep']);
  t.is(daysLeft(), 5);
  await rotate(0, '--finish');
  await run(0, 'cert', 'ca-install', pki.sign('short.csr', 'longer'), '--root', pki.path('root.crt'));
  await run(0, 'cert', 'renew', 'web.corp.example');
  t.is(daysLeft(), 200);
});

test('init suggests no invitation if the CA allows no portal', async (t) => {
  const { pki, run, importCa } = await setUp(t);
  pki.issue('first', { pathLength: 0 });
  await importCa(0, 'first');
  const output = await run(0, 'init', '--yes');
  t.regex(output, /add a user:\s+quorate user add NAME/);
  t.notRegex(output, /quorate invite/);
});
