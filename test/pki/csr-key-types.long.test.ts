import { execFileSync } from 'node:child_process';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { classicalKeyTypes, createCertificateRequest, type KeyType } from '#pki';
import { generateKey } from '../../pki/x509/keys.ts';
import { requires } from '../support/required-tools.ts';
import { byOpenssl, type ClassicalKeyType, certify, opensslKeys } from './requests.ts';
import { stepRequests } from './requests-of-step.ts';
import { ask, bench, freshFolder } from './setting.ts';

const openssl = requires('openssl');
const certtool = requires('certtool');

const certtoolKeys: Readonly<Record<ClassicalKeyType, readonly string[]>> = {
  'ecdsa-p256': ['--key-type', 'ecdsa', '--curve', 'secp256r1'],
  'ecdsa-p384': ['--key-type', 'ecdsa', '--curve', 'secp384r1'],
  ed25519: ['--key-type', 'ed25519'],
  'rsa-2048': ['--key-type', 'rsa', '--bits', '2048'],
  'rsa-3072': ['--key-type', 'rsa', '--bits', '3072'],
  'rsa-4096': ['--key-type', 'rsa', '--bits', '4096'],
};

const keys = new Map<KeyType, ReturnType<typeof generateKey>>();

/** One key of each type for the whole file: an RSA key takes a while. */
function keyOf(keyType: KeyType): ReturnType<typeof generateKey> {
  const key = keys.get(keyType) ?? generateKey(keyType);
  keys.set(keyType, key);
  return key;
}

for (const keyType of classicalKeyTypes) {
  openssl.test(`an openssl request with a ${keyType} key is granted in PEM and in DER, for that key`, async (t) => {
    const setting = await bench(t);
    const { csr, keyPem } = byOpenssl(setting.folder, ['-subj', '/CN=app'], opensslKeys[keyType]);
    const outer = ['req', '-in', setting.path('o.csr'), '-outform', 'DER', '-out', setting.path('o.der')];
    execFileSync('openssl', outer);
    for (const form of [csr, readFileSync(setting.path('o.der'))]) {
      const { certificatePem, notes } = await certify(setting, form);
      t.true(new X509Certificate(certificatePem).publicKey.equals(createPublicKey(keyPem)));
      t.deepEqual(notes, []);
    }
  });

  certtool.test(`a certtool request with a ${keyType} key is granted, for that key`, async (t) => {
    const setting = await bench(t);
    const [key, csr, template] = ['g.key', 'g.csr', 'g.cfg'].map(setting.path) as [string, string, string];
    writeFileSync(template, 'cn = "app"\nchallenge_password = 123456\ntls_www_client\n');
    await ask('certtool', '--generate-privkey', ...certtoolKeys[keyType], '--outfile', key);
    await ask('certtool', '--generate-request', '--load-privkey', key, '--template', template, '--outfile', csr);
    const { certificatePem, notes } = await certify(setting, readFileSync(csr));
    t.true(new X509Certificate(certificatePem).publicKey.equals(createPublicKey(readFileSync(key, 'utf8'))));
    t.deepEqual(notes, ['the request asks for the attribute challengePassword, which is ignored']);
  });

  openssl.test(`openssl verifies our request with a ${keyType} key and reads its names`, async (t) => {
    const folder = await freshFolder(t);
    const key = await keyOf(keyType);
    writeFileSync(
      `${folder}/a.csr`,
      await createCertificateRequest({ key, commonName: 'Zoë', names: ['a.example', '2001:db8::1'] }),
    );
    const options = ['-noout', '-verify', '-text', '-nameopt', 'utf8,sname,sep_multiline'];
    const text = await ask('openssl', 'req', '-in', `${folder}/a.csr`, ...options);
    t.regex(text, /self-signature verify OK/i);
    t.true(text.includes('CN=Zoë'), text);
    t.true(text.includes('DNS:a.example, IP Address:2001:DB8:0:0:0:0:0:1'), text);
  });

  certtool.test(`certtool verifies our request with a ${keyType} key`, async (t) => {
    const folder = await freshFolder(t);
    writeFileSync(`${folder}/a.csr`, await createCertificateRequest({ key: await keyOf(keyType), commonName: 'app' }));
    const text = await ask('certtool', '--crq-info', '--infile', `${folder}/a.csr`);
    t.regex(text, /Subject: CN=app\n/);
    t.regex(text, /Self signature: verified/);
  });
}

for (const [keyType, csr] of Object.entries(stepRequests)) {
  openssl.test(`a step request with a ${keyType} key is granted, for that key`, async (t) => {
    const setting = await bench(t);
    writeFileSync(setting.path('s.csr'), csr);
    const publicKey = await ask('openssl', 'req', '-in', setting.path('s.csr'), '-noout', '-pubkey');
    const { certificatePem } = await certify(setting, csr, { names: ['app.example', '10.0.0.1'] });
    t.true(new X509Certificate(certificatePem).publicKey.equals(createPublicKey(publicKey)));
  });
}
