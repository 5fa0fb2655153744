// What is signed, field by field, as openssl reads it.

import { spawnSync } from 'node:child_process';
import { generateKeyPairSync, hash, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { Revocation } from '../../pki/ledger/revocations.ts';
import type { CertificateTemplate } from '../../pki/signing/certificate.ts';
import { createCsr, signCertificate, signRevocationList } from '../../pki/signing/sign.ts';
import type { Issuer } from '../../pki/signing/signer.ts';
import {
  generateKey,
  type KeyType,
  keyToPem,
  mlDsaKeyTypes,
  publicKeyDer,
  supportsMlDsa,
} from '../../pki/x509/keys.ts';
import type { Profile } from '../../pki/x509/profiles.ts';
import { temporaryFolder } from '../support/folders.ts';
import { requires } from '../support/required-tools.ts';

const withOpenssl = requires('openssl');

/** @returns all output, on one line */
function openssl(input: string, words: string, ...more: readonly string[]): string {
  const { stdout, stderr } = spawnSync('openssl', [...words.split(' '), ...more], { input, encoding: 'utf8' });
  return (stdout + stderr).replace(/\s+/g, ' ').replaceAll(' = ', '=').trim();
}

const [from, to] = [new Date('2030-01-02T03:04:05.678Z'), new Date('2060-01-02T03:04:05.678Z')];
const updates = { thisUpdate: from, nextUpdate: to };
const rules = { nameKinds: [], namesRequired: false, commonName: 'required', daysDefault: 1, daysMax: 1 } as const;
const ofCa: Profile = { ...rules, keyUsages: ['keyCertSign', 'cRLSign'], extendedUsages: [], pathLength: 1 };
const leaf: CertificateTemplate = {
  serial: '41',
  commonName: 'ann',
  names: [],
  notBefore: from,
  notAfter: to,
  publicKey: publicKeyDer(generateKeyPairSync('ed25519').publicKey),
  profile: { ...rules, keyUsages: ['digitalSignature'], extendedUsages: ['clientAuth'] },
  isRsa: false,
};
const names = [{ kind: 'dns', value: 'a.example' }] as const;
const revoked: Revocation = { serial: '41', revokedAt: from, reason: 'unspecified' };

async function createIssuer(type: KeyType = 'ecdsa-p256'): Promise<Issuer> {
  const key = await generateKey(type);
  const template = { ...leaf, commonName: 'CA', profile: ofCa, publicKey: publicKeyDer(key) };
  return { key, certificatePem: await signCertificate(template, key) };
}

const keyIdIn = (pem: string): string => openssl(pem, 'x509 -noout -ext subjectKeyIdentifier').split(' ').at(-1) ?? '';

withOpenssl.test('a certificate has the fields of its template, and no others', async (t) => {
  const issuer = await createIssuer();
  const pem = await signCertificate(leaf, issuer);
  const keyId = hash('sha256', leaf.publicKey).toUpperCase().match(/../g)?.slice(0, 20).join(':');
  const expected = [
    'Version: 3 (0x2) Serial Number: 65 (0x41) Issuer: CN=CA',
    'Validity Not Before: Jan 2 03:04:05 2030 GMT Not After : Jan 2 03:04:05 2060 GMT',
    'Subject: CN=ann X509v3 extensions:',
    'X509v3 Basic Constraints: critical CA:FALSE',
    'X509v3 Key Usage: critical Digital Signature',
    'X509v3 Extended Key Usage: TLS Web Client Authentication',
    `X509v3 Subject Key Identifier: ${keyId}`,
    `X509v3 Authority Key Identifier: ${keyIdIn(issuer.certificatePem)}`,
  ];
  t.is(openssl(pem, 'x509 -noout -text -certopt no_header,no_signame,no_pubkey,no_sigdump'), expected.join(' '));
});

const variations: readonly (readonly [string, Partial<CertificateTemplate>, RegExp])[] = [
  ['an organization', { organization: '#1' }, /Subject: O="?#1"?, CN=ann /],
  ['a name', { names }, /Alternative Name: DNS:a.example/],
  ['only a name', { names, commonName: '' }, /Subject: Subject Public.*Alternative Name: critical DNS/],
  ['no common name', { names, commonName: '', organization: 'x' }, /Subject: O=x Subject.*Alternative Name: DNS/],
  ['the name of its profile', { issuedAs: 'peer' }, /Netscape Comment: issued by quorate as peer/],
  ["a leaf's RSA key", { isRsa: true }, /Key Usage: critical Digital Signature, Key Encipherment X509v3/],
  [
    "a CA's RSA key",
    { isRsa: true, profile: ofCa },
    /critical CA:TRUE, pathlen:1 X509v3 Key Usage: critical Certificate Sign, CRL Sign X509v3 Subject Key/,
  ],
  [
    'permitted names',
    { profile: ofCa, permitted: [...names, { kind: 'ip', value: '10.0.0.0/8' }] },
    /Name Constraints: critical Permitted: DNS:a.example IP:10.0.0.0\/255.0.0.0 X509v3/,
  ],
  ['excluded names', { profile: ofCa, excluded: names }, /Name Constraints: critical Excluded: DNS:a.example X509v3/],
];

for (const [what, fields, expected] of variations)
  withOpenssl.test(`a certificate is signed with ${what}`, async (t) => {
    const pem = await signCertificate({ ...leaf, ...fields }, await createIssuer());
    t.regex(openssl(pem, 'x509 -noout -text'), expected);
  });

withOpenssl.test('a CRL has positive serials, and omits empty lists and unspecified reasons', async (t) => {
  const issuer = await createIssuer();
  const revocations: readonly Revocation[] = [
    ...['410001', '80', '000042', '00'].map((serial) => ({ ...revoked, serial })),
    { ...revoked, reason: 'key-compromise' },
  ];
  const { pem } = await signRevocationList(issuer, revocations, 7, updates);
  const expected = [
    'Issuer: CN=CA Last Update: Jan 2 03:04:05 2030 GMT Next Update: Jan 2 03:04:05 2060 GMT CRL extensions:',
    `X509v3 Authority Key Identifier: ${keyIdIn(issuer.certificatePem)} X509v3 CRL Number: 7 Revoked Certificates:`,
    ...['410001', '80', '42', '00', '41'].map(
      (serial) => `Serial Number: ${serial} Revocation Date: Jan 2 03:04:05 2030 GMT`,
    ),
    'CRL entry extensions: X509v3 CRL Reason Code: Key Compromise',
  ];
  t.is(/Issuer.*(?= Signature Algorithm)/.exec(openssl(pem, 'crl -noout -text'))?.[0], expected.join(' '));
  const empty = await signRevocationList(issuer, [], 8, updates);
  t.notRegex(openssl(empty.pem, 'asn1parse'), /l= 0 cons/);
});

withOpenssl.test('a CSR asks for its names, and for usages only if they are given', async (t) => {
  const key = await generateKey('ed25519');
  const subject = { commonName: 'ann', names };
  const plain = openssl(await createCsr(subject, key), 'req -noout -text');
  t.regex(plain, /CN=ann .*Extensions: X509v3 Subject Alternative Name: DNS:a.example Signature/);
  t.regex(openssl(await createCsr(subject, key, { profile: ofCa, isRsa: false }), 'req -noout -text'), /CA:TRUE/);
});

withOpenssl.test("an imported CA without a key identifier gets the one of RFC 5280's first method", async (t) => {
  const key = await generateKey('ecdsa-p256');
  const file = join(temporaryFolder(t), 'ca.key');
  writeFileSync(file, keyToPem(key));
  const selfSigned = (id: string): string => {
    const args = ['req', '-x509', '-config', '/dev/null', '-subj', '/CN=CA', '-key', file];
    return spawnSync('openssl', [...args, '-addext', `subjectKeyIdentifier=${id}`], { encoding: 'utf8' }).stdout;
  };
  const pem = await signCertificate(leaf, { key, certificatePem: selfSigned('none') });
  t.true(openssl(pem, 'x509 -noout -ext authorityKeyIdentifier').endsWith(` ${keyIdIn(selfSigned('hash'))}`));
});

for (const [type, algorithm] of [
  ['ecdsa-p256', 'ecdsa-with-SHA256'],
  ['ecdsa-p384', 'ecdsa-with-SHA384'],
  ['ed25519', 'ED25519'],
  ['rsa-2048', 'sha256WithRSAEncryption'],
] as const)
  withOpenssl.test(`${type} signs certificates, CRLs and CSRs with ${algorithm}`, async (t) => {
    const issuer = await createIssuer(type);
    const ca = join(temporaryFolder(t), 'ca.crt');
    writeFileSync(ca, issuer.certificatePem);
    t.is(openssl(await signCertificate(leaf, issuer), 'verify -no_check_time -trusted', ca), 'stdin: OK');
    const verified = new RegExp(`(?=.*verify OK).*Signature Algorithm: ${algorithm} `);
    const { pem } = await signRevocationList(issuer, [revoked], 2, updates);
    t.regex(openssl(pem, 'crl -noout -text -CAfile', ca), verified);
    t.regex(openssl(await createCsr(leaf, issuer.key), 'req -noout -text -verify'), verified);
  });

// Debian's openssl lacks ML-DSA, so that of Node.js verifies.
if (supportsMlDsa())
  for (const type of mlDsaKeyTypes)
    test(`${type} signs certificates and CSRs`, async (t) => {
      const issuer = await createIssuer(type);
      const { publicKey } = new X509Certificate(issuer.certificatePem);
      t.true(new X509Certificate(await signCertificate(leaf, issuer)).verify(publicKey));
      const csr = await createCsr(leaf, issuer.key);
      t.true(Buffer.from(csr.replace(/^-.*/gm, ''), 'base64').includes(publicKeyDer(publicKey)));
    });
