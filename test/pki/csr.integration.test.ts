import { execFileSync } from 'node:child_process';
import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { createCertificateRequest, type FieldFinding, PkiError, parseCertificateRequest } from '#pki';
import { parseCertificates } from '../../pki/x509/bundle.ts';
import { generateKey, keyFromPem, keyToPem } from '../../pki/x509/keys.ts';
import { fc } from '../support/fast-check.ts';
import { requires } from '../support/required-tools.ts';
import { byOpenssl, certify, opensslKeys } from './requests.ts';
import { ask, type Bench, bench, freshFolder, now } from './setting.ts';

const openssl = requires('openssl');

test('only names that are both requested and granted are issued', async (t) => {
  const setting = await bench(t);
  const key = await generateKey('ecdsa-p256');
  const csr = await createCertificateRequest({ key, commonName: 'app', names: ['::1', 'App.Example'] });
  const { certificatePem } = await certify(setting, csr, { names: ['app.example', '0:0::1', '10.0.0.1'] });
  const names = new X509Certificate(certificatePem).subjectAltName;
  t.is(names, 'DNS:app.example, IP Address:0:0:0:0:0:0:0:1, IP Address:10.0.0.1');
});

openssl.test('a request that repeats its name, and one signed with RSA-PSS, are granted', async (t) => {
  const setting = await bench(t);
  const { csr } = byOpenssl(await freshFolder(t), ['-subj', '/CN=App', '-addext', 'subjectAltName=DNS:app']);
  t.deepEqual(
    new X509Certificate((await certify(setting, csr, { commonName: 'App' })).chainPem).subjectAltName,
    undefined,
  );
  for (const [digest, salt] of [
    ['sha256', '-1'],
    ['sha512', '20'],
  ]) {
    const pss = ['-sigopt', 'rsa_padding_mode:pss', '-sigopt', `rsa_pss_saltlen:${salt}`, `-${digest}`];
    const made = byOpenssl(await freshFolder(t), ['-subj', '/CN=app', ...pss], opensslKeys['rsa-2048']);
    t.regex((await certify(setting, made.csr)).chainPem, /BEGIN CERTIFICATE/);
    const changed = Buffer.from(made.csr.toString().replace(/-----[^-]+-----/g, ''), 'base64');
    changed.writeUInt8(changed.readUInt8(changed.length - 1) ^ 1, changed.length - 1);
    await t.throwsAsync(certify(setting, changed), { message: /signature is invalid/ });
  }
  const sha1 = ['-sigopt', 'rsa_padding_mode:pss', '-sha1'];
  const weak = byOpenssl(await freshFolder(t), ['-subj', '/CN=app', ...sha1], opensslKeys['rsa-2048']);
  await t.throwsAsync(certify(setting, weak.csr), { message: /RSA-PSS and a weak or unknown digest/ });
});

openssl.test('a request on one line is refused with the command that breaks the line', async (t) => {
  const setting = await bench(t);
  const folder = await freshFolder(t);
  const { csr } = byOpenssl(folder, ['-subj', '/CN=app']);
  for (const end of [' ', '\\n', '\r']) {
    const copied = `${folder}/copied.csr`;
    writeFileSync(copied, csr.toString().trim().replaceAll('\n', end));
    const error = t.throws(() => parseCertificateRequest(readFileSync(copied), copied), { instanceOf: PkiError });
    t.regex(error?.message ?? '', end === '\r' ? /end with CR alone/ : /has its text on one line/);
    execFileSync('sh', ['-c', (error?.hint ?? '').replace('break it: ', '')], { cwd: folder });
    t.regex((await certify(setting, readFileSync(`${folder}/NEW`))).chainPem, /BEGIN CERTIFICATE/);
  }
});

openssl.test('a key on one line is refused with the command that breaks the line, of any length', async (t) => {
  const folder = await freshFolder(t);
  const key = keyToPem(await generateKey('rsa-4096'));
  for (const copied of [key.replaceAll('\n', ' '), key.replaceAll('\n', ''), JSON.stringify(key)]) {
    writeFileSync(`${folder}/copied.key`, copied);
    const error = t.throws(() => keyFromPem(copied, 'copied.key'), { instanceOf: PkiError });
    execFileSync('sh', ['-c', (error?.hint ?? '').replace(/.*break it: /, '')], { cwd: folder });
    t.is(execFileSync('openssl', ['pkey', '-in', `${folder}/NEW`]).toString(), key);
  }
});

openssl.test('PKCS#12 and UTF-16 are refused with the commands that convert them', async (t) => {
  const { folder, ca } = await bench(t);
  const inFolder = (command: string): string => execFileSync('sh', ['-c', command], { cwd: folder }).toString();
  inFolder(`openssl pkcs12 -export -in ${ca} -inkey pki/ca.key -passout pass:x -out ca.pfx`);
  const hintOf = (error: PkiError | undefined): string => error?.hint ?? '';
  const hint = hintOf(t.throws<PkiError>(() => parseCertificates(readFileSync(`${folder}/ca.pfx`), 'ca.pfx')));
  for (const [, command = ''] of hint.matchAll(/: (openssl [^;]*)/g)) inFolder(`${command} -passin pass:x`);
  t.notThrows(() => keyFromPem(readFileSync(`${folder}/NEW`, 'utf8'), 'NEW'));
  inFolder('iconv -t UTF-16 pki/ca.key >wide.key');
  const wide = t.throws<PkiError>(() => keyFromPem(readFileSync(`${folder}/wide.key`, 'utf8'), 'wide.key'));
  inFolder(hintOf(wide).replace(/^[^:]*: /, ''));
  t.is(readFileSync(`${folder}/NEW`, 'utf8'), readFileSync(`${folder}/pki/ca.key`, 'utf8'));
});

openssl.test('requests beyond the profile are ignored, with a note', async (t) => {
  const setting = await bench(t);
  const { csr } = byOpenssl(setting.folder, [
    '-subj',
    '/C=DE/O=demo/OU=ops/CN=app',
    '-addext',
    'keyUsage=digitalSignature,nonRepudiation',
    '-addext',
    'extendedKeyUsage=serverAuth,clientAuth',
    '-addext',
    'tlsfeature=status_request',
    '-addext',
    'basicConstraints=CA:FALSE',
  ]);
  const { certificatePem, notes } = await certify(setting, csr, { organization: 'demo' });
  const { subject, keyUsage, ca } = new X509Certificate(certificatePem);
  t.deepEqual([subject, keyUsage, ca], ['O=demo\nCN=app', ['1.3.6.1.5.5.7.3.2'], false]);
  const left = ['C "DE" of its subject', 'OU "ops" of its subject', 'the key usage nonRepudiation'];
  t.deepEqual(
    notes,
    [...left, 'the usage serverAuth', 'the extension tlsFeature'].map(
      (what) => `the request asks for ${what}, which is ignored`,
    ),
  );
});

/** What a request asks for, and the refusal. */
const refused = test.macro<[string, readonly string[], FieldFinding['field'], RegExp]>({
  title: (_, what) => `a request ${what} is refused, and nothing is signed`,
  async exec(t, _, options, field, reason) {
    const setting = await bench(t);
    const subject = options.includes('-subj') ? [] : ['-subj', '/CN=app'];
    const { csr } = byOpenssl(setting.folder, [...subject, ...options]);
    await refusesWith(t, setting, csr, field, reason);
  },
});

async function refusesWith(
  t: ExecutionContext,
  setting: Bench,
  csr: Buffer,
  field: FieldFinding['field'],
  reason: RegExp,
) {
  const error = await t.throwsAsync<PkiError>(certify(setting, csr), { code: 'request-refused' });
  const refusals = error?.details.refusals as FieldFinding[];
  t.true(
    refusals.some((refusal) => refusal.field === field && reason.test(refusal.reason)),
    error?.message,
  );
  t.regex(error?.message ?? '', /^no certificate for client "app" from app\.csr: /);
  t.is(setting.authority.ledger.size, 1, 'only the root is in the ledger');
}

const names = (list: string): readonly string[] => ['-addext', `subjectAltName=${list}`];

test(refused, 'for another user', ['-subj', '/CN=root'], 'commonName', /is for "root", not for "app"/);
test(refused, 'for two users', ['-subj', '/CN=app/CN=root'], 'commonName', /has 2: "app", "root"/);
test(refused, 'for a user in other letters', ['-subj', '/CN=App'], 'commonName', /is for "App"/);
test(
  refused,
  'with a name that is not granted',
  names('DNS:m1'),
  'names',
  /"m1" of the request is not one of the granted names/,
);
test(
  refused,
  'with a wildcard',
  names('DNS:*.a.example'),
  'names',
  /"\*\.a\.example" of the request is not one of the granted names/,
);
test(refused, 'with an address in a DNS name', names('DNS:10.0.0.1'), 'names', /is marked as dns, but is ip/);
test(refused, 'with a name of another kind', names('otherName:1.2.3.4;UTF8:root'), 'names', /an unsupported kind/);
test(refused, 'to be an authority', ['-addext', 'basicConstraints=CA:TRUE'], 'csr', /asks for a CA certificate/);
test(refused, 'to sign certificates', ['-addext', 'keyUsage=keyCertSign'], 'csr', /key usage keyCertSign/);
test(
  refused,
  'for something critical',
  ['-addext', '1.2.3.4=critical,ASN1:NULL'],
  'csr',
  /critical extension 1\.2\.3\.4/,
);
test(refused, 'that is signed with SHA-1', ['-sha1'], 'csr', /signed with SHA-1, which can be forged/);
test(
  refused,
  'with 500 names',
  names(Array.from({ length: 500 }, (_, n) => `DNS:n${n}.x`).join()),
  'names',
  /has 500, at most 100/,
);

openssl.test('a request with a weak key is refused', async (t) => {
  const setting = await bench(t);
  for (const [key, reason] of [
    [['rsa:1024'], /rsa 1024 are not supported/],
    [['ec', '-pkeyopt', 'ec_paramgen_curve:secp256k1'], /ec secp256k1 are not supported/],
    [['rsa:2048', '-pkeyopt', 'rsa_keygen_pubexp:3'], /exponent 3 are not supported/],
  ] as const) {
    const { csr } = byOpenssl(setting.folder, ['-subj', '/CN=app'], key);
    await refusesWith(t, setting, csr, 'key', reason);
  }
});

openssl.test('explicit curve parameters and a compressed point are converted to a form that Go reads', async (t) => {
  const setting = await bench(t);
  for (const options of [
    ['-param_enc', 'explicit'],
    ['-conv_form', 'compressed'],
  ]) {
    byOpenssl(setting.folder, ['-subj', '/CN=app']);
    const [key, csr] = [setting.path('other.key'), setting.path('other.csr')];
    await ask('openssl', 'ec', '-in', setting.path('o.key'), ...options, '-out', key);
    await ask('openssl', 'req', '-new', '-key', key, '-subj', '/CN=app', '-outform', 'DER', '-out', csr);
    const { certificatePem } = await certify(setting, readFileSync(csr));
    const granted = new X509Certificate(certificatePem).publicKey.export({ format: 'der', type: 'spki' });
    t.is(granted.length, 91);
    t.false(readFileSync(csr).includes(granted), `${options.join(' ')}: the request has the key in another form`);
  }
});

test("a request for the CA's own key is refused", async (t) => {
  const setting = await bench(t);
  const key = createPrivateKey(readFileSync(setting.path('pki/ca.key'), 'utf8'));
  const csr = await createCertificateRequest({ key, commonName: 'app' });
  await refusesWith(t, setting, Buffer.from(csr), 'key', /the CA's own key/);
});

test('all reasons against a request are reported at once', async (t) => {
  const setting = await bench(t);
  const pem = await createCertificateRequest({ key: anyKey, commonName: 'root', names: ['evil.example'] });
  const csr = { ...parseCertificateRequest(Buffer.from(pem), 'app.csr'), unproven: 'its signature is invalid' };
  const request = { profile: 'client', commonName: 'app', names: ['a b'], days: 0, csr, now } as const;
  const error = await t.throwsAsync<PkiError>(setting.authority.certify(request), { code: 'request-refused' });
  const refusals = error?.details.refusals as FieldFinding[];
  const fields = refusals.map(({ field }) => field);
  t.deepEqual(fields, ['names', 'days', 'csr', 'commonName', 'names']);
});

const { privateKey: anyKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
const whole = createCertificateRequest({ key: anyKey, commonName: 'app', names: ['app.example'] });
const bytesOf = (pem: string): Buffer => Buffer.from(pem.replace(/-----[^-]+-----/g, ''), 'base64');

test('a request with any changed octet is refused', async (t) => {
  const setting = await bench(t);
  const octets = bytesOf(await whole);
  for (const at of octets.keys()) {
    const changed = Buffer.from(octets);
    changed[at] = (changed[at] ?? 0) ^ 0x01;
    const error = await t.throwsAsync(async () => certify(setting, changed, { names: ['app.example'] }));
    t.true(error instanceof PkiError, `octet ${at}: ${error?.stack}`);
  }
  t.is(setting.authority.ledger.size, 1);
});

test('a request that is truncated anywhere, or has trailing data, is refused', async (t) => {
  const octets = bytesOf(await whole);
  for (const length of octets.keys()) {
    t.throws(() => parseCertificateRequest(octets.subarray(0, length), 'a.csr'), { code: 'request-unreadable' });
  }
  const longer = Buffer.concat([octets, Buffer.from([0])]);
  t.throws(() => parseCertificateRequest(longer, 'a.csr'), {
    message: 'a.csr is not a certificate request: 1 bytes follow its end',
  });
});

test('any octets are parsed or refused with a message', async (t) => {
  const octets = fc.oneof(
    fc.uint8Array({ maxLength: 400 }),
    fc.uint8Array({ maxLength: 60 }).map((inside) => Uint8Array.from([0x30, inside.length, ...inside])),
    fc
      .string({ unit: 'binary', maxLength: 300 })
      .map((text) => Buffer.from(`-----BEGIN CERTIFICATE REQUEST-----\n${text}`)),
  );
  await fc.assert(
    fc.property(octets, (bytes) => {
      const error = t.throws(() => parseCertificateRequest(Buffer.from(bytes), 'a.csr'));
      return error instanceof PkiError && error.code === 'request-unreadable' && error.hint !== undefined;
    }),
  );
});

const unreadable = test.macro<[string, (pem: string) => string, RegExp, RegExp]>({
  title: (_, what) => `a file ${what} is refused as a request, with the reason`,
  async exec(t, _, spoil, message, hint) {
    const spoilt = Buffer.from(spoil(await whole), 'utf8');
    const error = t.throws<PkiError>(() => parseCertificateRequest(spoilt, 'a.csr'));
    t.is(error?.code, 'request-unreadable');
    t.regex(error?.message ?? '', message);
    t.regex(error?.hint ?? '', hint);
  },
});

test(unreadable, 'that is empty', () => '', /a\.csr is empty/, /begin with -----BEGIN CERTIFICATE REQUEST/);
test(unreadable, 'that was cut off', (pem) => pem.slice(0, 200), /a block has no END line/, /PEM files/);
test(unreadable, 'with two requests', (pem) => pem + pem, /contains 2 blocks .* instead of one/, /a separate file/);
test(
  unreadable,
  'with a private key too',
  (pem) => `${pem}-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n`,
  /contains 2 blocks \(CERTIFICATE REQUEST, PRIVATE KEY\)/,
  /keep the private key/,
);
test(
  unreadable,
  'with a certificate',
  (pem) => pem.replaceAll('CERTIFICATE REQUEST', 'CERTIFICATE'),
  /contains a certificate, not a certificate request/,
  /PEM files/,
);
test(
  unreadable,
  'that is encoded twice',
  (pem) =>
    `-----BEGIN CERTIFICATE REQUEST-----\n${Buffer.from(pem).toString('base64')}\n-----END CERTIFICATE REQUEST-----\n`,
  /encoded twice/,
  /base64 -d/,
);
test(unreadable, 'without its borders', (pem) => pem.replace(/-----.*-----\n/g, ''), /contains no/, /put -----BEGIN/);
test(unreadable, 'with damaged base64', (pem) => pem.replace('\nM', '\n!'), /not base64: it is damaged/, /PEM files/);
test(unreadable, 'of words', () => 'Dear administrator, …', /contains no certificate request/, /PEM files/);
test(
  unreadable,
  'that is too large',
  (pem) => ' '.repeat(70_000) + pem,
  /too large.*at most 65536 bytes/,
  /fewer names/,
);
