import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { type Finding, inspectAuthority, inspectCertificate, inspectCrl, readCertificates } from '#pki';
import { fc } from '../support/fast-check.ts';
import { requires } from '../support/required-tools.ts';
import { hostileOctets } from './hostile-octets.ts';
import { bench, later, now as then } from './setting.ts';
import { authority, leaf, type Piece, type Wanted, type Workshop, workshop } from './workshop.ts';

const openssl = requires('openssl');

const codes = (findings: readonly Finding[]): string[] =>
  findings.map(({ code }) => code).filter((code) => code !== 'valid');
const text = (...paths: readonly string[]): string => paths.map((path) => readFileSync(path, 'utf8')).join('');

const expected = {
  use: 'server',
  commonName: 'm1',
  names: ['m1', '10.0.0.1'],
  forbiddenDomain: 'quorate.internal',
} as const;

interface Chain {
  readonly root: Piece;
  readonly middle: Piece;
  readonly end: Piece;
}

function chain({ make }: Workshop): Chain {
  const root = make('root', { extensions: authority });
  const middle = make('middle', { issuer: root, extensions: authority });
  return { root, middle, end: make('m1', { issuer: middle }) };
}

/** How a chain's file is put together -> what is found. */
const orders: Readonly<Record<string, readonly [file: (chain: Chain) => string, codes: readonly string[]]>> = {
  'a leaf and its intermediate': [({ end, middle }) => text(end.certificate, middle.certificate), []],
  'a leaf whose intermediate is missing': [({ end }) => text(end.certificate), ['chain-incomplete']],
  'a chain with its root': [
    ({ end, middle, root }) => text(end.certificate, middle.certificate, root.certificate),
    ['chain-surplus'],
  ],
  'a chain upside down': [({ end, middle }) => text(middle.certificate, end.certificate), ['chain-order']],
  'a leaf twice': [({ end, middle }) => text(end.certificate, end.certificate, middle.certificate), ['chain-surplus']],
};

openssl.test('the chain is checked as a server would present it', async (t) => {
  const shop = await workshop(t);
  const made = chain(shop);
  const file = shop.path('served.crt');
  for (const [what, [content, wanted]] of Object.entries(orders)) {
    writeFileSync(file, content(made));
    const { root, end } = made;
    const options = { ...expected, certificate: file, key: end.key, ca: root.certificate, now: new Date() };
    const findings = await inspectCertificate(options);
    t.deepEqual(codes(findings), wanted, `${what}: ${JSON.stringify(findings)}`);
  }
});

openssl.test('intermediates in the wrong order, and more of them than the root allows, are found', async (t) => {
  const { make, path } = await workshop(t);
  const root = make('root', { extensions: ['basicConstraints=critical,CA:TRUE,pathlen:1', authority[1]] });
  const upper = make('upper', { issuer: root, extensions: authority });
  const lower = make('lower', { issuer: upper, extensions: authority });
  const { certificate, key } = make('m1', { issuer: lower });
  const file = path('served.crt');
  writeFileSync(file, text(certificate, upper.certificate, lower.certificate));
  const findings = await inspectCertificate({
    ...expected,
    certificate: file,
    key,
    ca: root.certificate,
    now: new Date(),
  });
  t.deepEqual(codes(findings), ['chain-order', 'chain-too-long']);
});

openssl.test('names outside the name constraints are found, and openssl rejects them too', async (t) => {
  const { make } = await workshop(t);
  const constraints = 'nameConstraints=critical,permitted;DNS:m1,permitted;IP:10.1.0.0/255.255.0.0';
  const root = make('root', { extensions: [...authority, constraints] });
  const names = (line: string): Wanted => ({
    issuer: root,
    subject: '/CN=m1',
    extensions: [...leaf.slice(0, 3), line],
  });
  const [within, outside] = [
    make('within', names('subjectAltName=DNS:a.m1,IP:10.1.2.3')),
    make('outside', names('subjectAltName=DNS:m2,IP:10.2.0.1,DNS:m1')),
  ];
  execFileSync('openssl', ['verify', '-x509_strict', '-CAfile', root.certificate, within.certificate]);
  const refused = spawnSync('openssl', ['verify', '-CAfile', root.certificate, outside.certificate], {
    encoding: 'utf8',
  });
  t.regex(refused.stderr, /permitted subtree violation/);
  for (const [piece, found] of [
    [within, []],
    [outside, ['outside-authority', 'outside-authority']],
  ] as const) {
    const findings = await inspectCertificate({ ...piece, ca: root.certificate, now: new Date() });
    t.deepEqual(codes(findings), found, JSON.stringify(findings));
  }
});

/** What is asked of openssl -> what is found. */
const faults: Readonly<Record<string, readonly [Wanted, codes: readonly string[]]>> = {
  'nothing wrong': [{}, []],
  'an RSA key of 1024 bits': [{ key: ['rsa:1024'] }, ['weak-key']],
  'a curve that Go does not know': [{ key: ['ec', '-pkeyopt', 'ec_paramgen_curve:secp256k1'] }, ['weak-key']],
  'a signature with SHA-1': [{ more: ['-sha1'] }, ['weak-signature']],
  'a signature with MD5': [{ more: ['-md5'], key: ['rsa:2048'] }, ['weak-signature']],
  'a server that may not be a client': [
    { extensions: leaf.map((line) => line.replace(',clientAuth', '')) },
    ['wrong-usage'],
  ],
  'no usages': [{ extensions: leaf.filter((line) => !line.startsWith('extended')) }, ['no-usages']],
  'a key usage that does not sign': [
    { extensions: leaf.map((line) => line.replace('digitalSignature', 'keyAgreement')) },
    ['wrong-usage'],
  ],
  'an authority in place of a member': [
    { extensions: [authority[0], 'keyUsage=digitalSignature,keyCertSign', ...leaf.slice(2)] },
    ['is-authority'],
  ],
  'no names': [{ extensions: leaf.slice(0, 3) }, ['no-names']],
  'a name too few, a name too many': [
    { extensions: [...leaf.slice(0, 3), 'subjectAltName=DNS:m1,DNS:m9'] },
    ['names-missing', 'names-surplus'],
  ],
  "a server with the peers' mark": [
    { extensions: [...leaf.slice(0, 3), 'subjectAltName=DNS:m1,IP:10.0.0.1,DNS:peer.quorate.internal'] },
    ['name-forbidden', 'names-surplus'],
  ],
  "an end that lies behind its authority's": [{ more: ['-days', '500'] }, ['outlives-authority']],
  "another's common name": [{ subject: '/CN=m2' }, ['wrong-name']],
};

openssl.test('a certificate is checked for its purpose, and each problem is reported once', async (t) => {
  const { make } = await workshop(t);
  const root = make('root', { extensions: authority, key: ['rsa:2048'] });
  for (const [index, [what, [wanted, found]]] of Object.entries(faults).entries()) {
    const { certificate, key } = make(`c${index}`, { issuer: root, subject: '/CN=m1', ...wanted });
    const findings = await inspectCertificate({ ...expected, certificate, key, ca: root.certificate, now: new Date() });
    t.deepEqual(codes(findings), found, `${what}: ${JSON.stringify(findings)}`);
  }
});

openssl.test(
  'a peer certificate without both usages, and a user certificate that could identify a member, are found',
  async (t) => {
    const { make } = await workshop(t);
    const root = make('root', { extensions: authority });
    const inspect = (name: string, extensions: readonly string[], use: 'peer' | 'client') => {
      const { certificate, key } = make(name, { issuer: root, extensions });
      const { forbiddenDomain } = expected;
      return inspectCertificate({ use, forbiddenDomain, certificate, key, ca: root.certificate, now: new Date() });
    };
    const onlyClient = leaf.map((line) => line.replace('serverAuth,', ''));
    t.deepEqual(codes(await inspect('peer', onlyClient, 'peer')), ['wrong-usage']);
    const marked = [...onlyClient.slice(0, 3), 'subjectAltName=DNS:x.quorate.internal'];
    t.deepEqual(codes(await inspect('user', marked, 'client')), ['name-forbidden']);
    t.deepEqual(codes(await inspect('fine', onlyClient, 'client')), []);
  },
);

test('a revoked certificate is found by its serial in the revocation list, with the date', async (t) => {
  const setting = await bench(t);
  const { certificate, key, issued } = await setting.write('m1');
  const list = {
    path: 'ca.crl',
    signers: [],
    revoked: new Map([[issued.serial, '2030-06-01T00:00:00.000Z (keyCompromise)']]),
  };
  const [finding] = await inspectCertificate({ certificate, key, ca: setting.ca, list, now: then });
  t.is(finding?.code, 'revoked');
  t.regex(finding?.message ?? '', /revoked at 2030-06-01T00:00:00\.000Z \(keyCompromise\) according to ca\.crl/);
});

openssl.test("openssl's revocation list is checked: entries, CA, and the date of the next one", async (t) => {
  const { make, path } = await workshop(t);
  const [root, stranger] = [make('root', { extensions: authority }), make('other', { extensions: authority })];
  const { certificate, key } = make('m1', { issuer: root });
  const settings = `[ca]\ndefault_ca=d\n[d]\ndatabase=${path('index')}\ndefault_md=sha256\ncrlnumber=${path('number')}\n`;
  writeFileSync(path('ca.cnf'), settings);
  writeFileSync(path('index'), '');
  writeFileSync(path('number'), '01');
  const by = ['ca', '-config', path('ca.cnf'), '-cert', root.certificate, '-keyfile', root.key];
  const run = (...args: string[]) => execFileSync('openssl', [...by, ...args], { stdio: 'ignore' });
  run('-revoke', certificate, '-crl_reason', 'keyCompromise');
  run('-gencrl', '-crldays', '10', '-out', path('ca.crl'));
  const trusted = [{ ...(await read(root)) }];
  const { findings, list } = await inspectCrl(path('ca.crl'), trusted, new Date());
  t.deepEqual(codes(findings), []);
  const found = await inspectCertificate({
    ...expected,
    certificate,
    key,
    ca: root.certificate,
    list,
    now: new Date(),
  });
  t.deepEqual(codes(found), ['revoked']);
  t.regex(found[0]?.message ?? '', /\(keyCompromise\)/);
  t.deepEqual(codes((await inspectCrl(path('ca.crl'), trusted, later(11, new Date()))).findings), ['list-overdue']);
  t.deepEqual(codes((await inspectCrl(path('ca.crl'), [await read(stranger)], new Date())).findings), ['list-forged']);
  copyFileSync(certificate, path('no.crl'));
  t.deepEqual(codes((await inspectCrl(path('no.crl'), trusted, new Date())).findings), ['list-unreadable']);
});

async function read({ certificate }: Piece) {
  const { readCertificate } = await import('#pki');
  return readCertificate(certificate);
}

test('the modes of keys, files and folders are checked', async (t) => {
  const setting = await bench(t);
  const { certificate, key } = await setting.write('m1');
  const inspect = async () => codes(await inspectCertificate({ certificate, key, ca: setting.ca, now: then }));
  t.deepEqual(await inspect(), []);
  chmodSync(key, 0o640);
  chmodSync(certificate, 0o666);
  t.deepEqual(await inspect(), ['file-writable', 'key-exposed']);
  chmodSync(key, 0o600);
  chmodSync(certificate, 0o644);
  chmodSync(setting.folder, 0o777);
  t.deepEqual(await inspect(), ['file-writable']);
  chmodSync(setting.folder, 0o700);
});

test('a CA is checked on its own, and a leaf among trusted certificates is found', async (t) => {
  const setting = await bench(t);
  const key = setting.path('pki/ca.key');
  t.deepEqual(codes(await inspectAuthority(setting.ca, [key], then)), []);
  t.deepEqual(codes(await inspectAuthority(setting.ca, [key], later(3650))), ['expired']);
  t.deepEqual(codes(await inspectAuthority(setting.path('none'), [key], then)), ['certificate-missing']);
  const { certificate } = await setting.write('m1');
  const both = setting.path('both.crt');
  writeFileSync(both, text(setting.ca, certificate));
  t.deepEqual(codes(await inspectAuthority(both, [], then)), ['wrong-usage']);
});

test('a file with any octets gives findings, as a certificate and as a revocation list', async (t) => {
  const octets = await hostileOctets(t);
  const setting = await bench(t);
  const { key } = await setting.write('m1');
  const file = setting.path('any');
  const trusted = await readCertificates(setting.ca);
  await fc.assert(
    fc.property(octets, async (bytes) => {
      writeFileSync(file, bytes);
      const { findings } = await inspectCrl(file, trusted, then);
      const all = [
        ...findings,
        ...(await inspectCertificate({ ...expected, certificate: file, key, ca: setting.ca, now: then })),
      ];
      return all.length > 0 && all.every(({ message, path }) => message !== '' && path !== '');
    }),
    { numRuns: 500 },
  );
  t.pass();
});

openssl.test('a key on a rare curve is reported as unsupported, and told from other keys', async (t) => {
  const { make } = await workshop(t);
  const root = make('root', { extensions: authority });
  for (const curve of ['secp224r1', 'brainpoolP256r1']) {
    const { certificate, key } = make(curve, { issuer: root, key: ['ec', '-pkeyopt', `ec_paramgen_curve:${curve}`] });
    const files = { certificate, ca: root.certificate, now: new Date() };
    t.deepEqual(codes(await inspectCertificate({ ...files, key })), ['weak-key']);
    t.deepEqual(codes(await inspectCertificate({ ...files, key: root.key })), ['weak-key', 'key-mismatch']);
  }
});

test('a certificate with one damaged byte gives an error, also if it is in its public key', async (t) => {
  const setting = await bench(t);
  const { certificate, key } = await setting.write('m1');
  const { raw } = new X509Certificate(readFileSync(certificate));
  for (const [at, byte] of raw.entries()) {
    const damaged = Buffer.from(raw.with(at, byte ^ 0x10)).toString('base64');
    writeFileSync(certificate, `-----BEGIN CERTIFICATE-----\n${damaged}\n-----END CERTIFICATE-----\n`);
    const findings = await inspectCertificate({ ...expected, certificate, key, ca: setting.ca, now: then });
    t.true(
      findings.some(({ severity }) => severity === 'error'),
      `byte ${at}`,
    );
  }
});

requires('openssl', 'etcd').test(
  'files that we read, but servers do not, are found, and the command of the hint mends them',
  async (t) => {
    const { make, path } = await workshop(t);
    const root = make('root', { extensions: authority });
    const piece = make('m1', { issuer: root });
    const pem = readFileSync(piece.certificate);
    const key = readFileSync(piece.key);
    const [certificate, keyFile] = [path('saved.crt'), path('saved.key')];
    const inspect = () =>
      inspectCertificate({ ...expected, certificate, key: keyFile, ca: root.certificate, now: new Date() });
    for (const [saved, said] of [
      [(bytes: Buffer) => Buffer.concat([Buffer.from('\ufeff'), bytes]), /byte-order mark/],
      [(bytes: Buffer) => Buffer.from(`\ufeff${bytes}`, 'utf16le'), /UTF-16/],
    ] as const) {
      writeFileSync(certificate, saved(pem));
      writeFileSync(keyFile, saved(key), { mode: 0o600 });
      const urls = [
        '--listen-peer-urls=http://127.0.0.1:0',
        '--listen-client-urls=https://127.0.0.1:0',
        '--advertise-client-urls=https://127.0.0.1:1',
      ];
      const files = [`--cert-file=${certificate}`, `--key-file=${keyFile}`, `--data-dir=${path('etcd')}`];
      t.regex(
        spawnSync('etcd', [...urls, ...files], { encoding: 'utf8', timeout: 20_000 }).stderr,
        /failed to find any PEM data/,
      );
      const findings = await inspect();
      t.deepEqual(codes(findings).toSorted(), ['certificate-unreadable', 'key-unreadable']);
      for (const { message, hint = '' } of findings) {
        t.regex(message, said);
        execFileSync('sh', ['-c', hint.replaceAll('NEW', path('new'))]);
      }
      execFileSync('chmod', ['600', keyFile]);
      t.deepEqual(codes(await inspect()), []);
    }
  },
);

openssl.test('the certificates of a PKCS#7 file are read, and servers do not read them', async (t) => {
  const { make, path } = await workshop(t);
  const root = make('root', { extensions: authority });
  const piece = make('m1', { issuer: root });
  for (const form of ['PEM', 'DER']) {
    const file = path('chain.p7b');
    const from = ['-certfile', root.certificate, '-certfile', piece.certificate];
    execFileSync('openssl', ['crl2pkcs7', '-nocrl', ...from, '-outform', form, '-out', file]);
    t.deepEqual(
      (await readCertificates(file)).map(({ commonName }) => commonName),
      ['m1', 'root'],
    );
    const findings = await inspectCertificate({ certificate: piece.certificate, ca: file, now: new Date() });
    t.deepEqual(codes(findings), ['authority-skipped'], JSON.stringify(findings));
  }
});
