// Needs its own process: SoftHSM reads its configuration only once.

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import test, { type ImplementationFn } from 'ava';
import {
  changePassphrase,
  createAuthority,
  createAuthorityCsr,
  importAuthority,
  openAuthority,
  openAuthorityKey,
  type PkiError,
  readCertificates,
  tokenUriProblems,
} from '#pki';
import { type Handle, loadModule, pkcs11Constants } from '../../pki/token/cryptoki.ts';
import { unavailable } from '../support/required-tools.ts';
import { ask, freshFolder } from './setting.ts';
import { canSpeak, makeToken, modulePath, softhsm, type Token } from './softhsm.ts';
import { authority, workshop } from './workshop.ts';

let made: Token | undefined;
/** One for all of them: SoftHSM looks for tokens when it is loaded. */
const theToken = (): Token => {
  made ??= makeToken();
  return made;
};
function testWithToken(title: string, work: ImplementationFn<[]>): void {
  if (canSpeak) softhsm.serial(title, work);
  else unavailable('the package pkcs11js is not built').test(title, work);
}

for (const keyType of ['ecdsa-p256', 'ecdsa-p384', 'rsa-3072'] as const) {
  testWithToken(`openssl verifies the certificates of a CA whose ${keyType} key was created on a token`, async (t) => {
    const token = theToken();
    const folder = await freshFolder(t);
    const [pki, uri] = [`${folder}/pki`, token.uri(keyType)];
    const access = { uri, pin: token.pin };
    const common = { folder: pki, commonName: 'Test CA', keyType, days: 100, now: new Date() } as const;
    const created = await createAuthority({ ...common, token: access });
    await created.close();
    t.is(readFileSync(`${pki}/ca.key`, 'utf8'), `${uri}\n`);
    await t.throwsAsync(openAuthority(pki), { code: 'passphrase-needed', message: /no PIN for the token my token/ });
    const opened = await openAuthority(pki, token.pin);
    const request = { profile: 'client', commonName: 'ann', names: [], days: 1, keyType: 'ecdsa-p256' } as const;
    const issued = await Promise.all([1, 2, 3].map(() => opened.issue({ ...request, now: new Date() })));
    await opened.close();
    for (const { chainPem } of issued) {
      writeFileSync(`${folder}/ann.crt`, chainPem);
      const verify = ['verify', '-x509_strict', '-CAfile', `${pki}/ca.crt`, '-crl_check', '-CRLfile', `${pki}/ca.crl`];
      t.regex(await ask('openssl', ...verify, `${folder}/ann.crt`), /: OK/);
    }
    t.deepEqual(
      readdirSync(pki).filter((name) => readFileSync(`${pki}/${name}`).includes('PRIVATE KEY')),
      [],
    );
    // The key that is there is used, and no other one is made.
    const again = await createAuthority({ ...common, folder: `${folder}/again`, token: access });
    t.is(await publicKeyOf(`${folder}/again/ca.crt`), await publicKeyOf(`${pki}/ca.crt`));
    await again.close();
  });
}

const publicKeyOf = (certificate: string) => ask('openssl', 'x509', '-in', certificate, '-noout', '-pubkey');

testWithToken('a CA whose key is on a token is imported, and refused with another key', async (t) => {
  const token = theToken();
  const { make, path } = await workshop(t);
  const old = make('old', { extensions: authority });
  execFileSync('openssl', ['pkcs8', '-topk8', '-nocrypt', '-in', old.key, '-out', path('old.p8')]);
  token.load(path('old.p8'), 'old', '0a');
  const key = await openAuthorityKey(token.uri('old'), 'it', token.pin);
  const certificates = await readCertificates(old.certificate);
  await importAuthority({ folder: path('pki'), certificates, key, now: new Date() });
  t.is(readFileSync(path('pki/ca.key'), 'utf8'), `${token.uri('old')}\n`);
  const opened = await openAuthority(path('pki'), token.pin);
  await opened.close();
  const other = await readCertificates(make('other', { extensions: authority }).certificate);
  const wrong = importAuthority({ folder: path('wrong'), certificates: other, key, now: new Date() });
  await t.throwsAsync(wrong, { code: 'authority-refused', message: /the key is not that of other/ });
  if ('close' in key) key.close();
  writeFileSync(path('pki/ca.crt'), readFileSync(path('other.crt')));
  await t.throwsAsync(openAuthority(path('pki'), token.pin), {
    code: 'authority-broken',
    message: /not the key of ca\.crt/,
  });
});

testWithToken('a key that wants the PIN for each signature signs', async (t) => {
  const token = theToken();
  const folder = await freshFolder(t);
  const cryptoki = await loadModule(modulePath);
  const slot = cryptoki.C_GetSlotList(true).find((each) => /^my token/.test(cryptoki.C_GetTokenInfo(each).label));
  const session = cryptoki.C_OpenSession(
    slot as Handle,
    pkcs11Constants.session.serial | pkcs11Constants.session.readWrite,
  );
  try {
    cryptoki.C_Login(session, pkcs11Constants.user, token.pin);
  } catch {
    // An earlier test has logged in.
  }
  const { attribute } = pkcs11Constants;
  const common = [
    { type: attribute.token, value: true },
    { type: attribute.label, value: Buffer.from('card') },
  ];
  const curve = { type: attribute.ecParameters, value: Buffer.from('06082a8648ce3d030107', 'hex') };
  cryptoki.C_GenerateKeyPair(
    session,
    { mechanism: pkcs11Constants.mechanism.generateEc },
    [...common, { type: attribute.verify, value: true }, curve],
    [
      ...common,
      { type: attribute.private, value: true },
      { type: attribute.sign, value: true },
      { type: attribute.alwaysAuthenticate, value: true },
    ],
  );
  cryptoki.C_CloseSession(session);
  const made = { folder: `${folder}/pki`, commonName: 'Card CA', keyType: 'ecdsa-p256', days: 9 } as const;
  const access = { uri: token.uri('card'), pin: token.pin };
  await (await createAuthority({ ...made, now: new Date(), token: access })).close();
  t.regex(await ask('openssl', 'verify', '-CAfile', `${folder}/pki/ca.crt`, `${folder}/pki/ca.crt`), /: OK/);
});

testWithToken('a request for an offline root is signed on the token', async (t) => {
  const token = theToken();
  const folder = `${await freshFolder(t)}/pki`;
  const access = { uri: token.uri('below'), pin: token.pin };
  const csr = await createAuthorityCsr({ folder, commonName: 'Test CA', keyType: 'ecdsa-p256', token: access });
  t.regex(await ask('openssl', 'req', '-in', csr, '-noout', '-verify'), /verify OK/);
});

testWithToken('a wrong PIN, token, key or library causes an error with the reason', async (t) => {
  const token = theToken();
  const folder = await freshFolder(t);
  for (const [uri, pin, code, message] of [
    [token.uri('ecdsa-p256'), 'pin 4712', 'passphrase-wrong', /incorrect PIN for the token my token/],
    [token.uri('ecdsa-p256'), '', 'passphrase-wrong', /incorrect PIN for/],
    [token.uri('nothing'), token.pin, 'token-failed', /there is no private key nothing on the token my token/],
    [token.uri('x').replace('my%20token', 'yours'), token.pin, 'token-failed', /the token yours is not connected/],
    [
      `pkcs11:token=a;object=b?module-path=${folder}/none.so`,
      token.pin,
      'token-failed',
      /none\.so is not a PKCS#11 library/,
    ],
    [
      'pkcs11:token=a',
      token.pin,
      'token-refused',
      /does not identify a key: it does not name a key .*; it has no absolute module-path/,
    ],
  ] as const) {
    const error = await t.throwsAsync<PkiError>(openAuthorityKey(uri, 'it', pin), { code, message });
    t.false(error?.message.includes(token.pin));
  }
  const pki = `${folder}/pki`;
  const access = { uri: token.uri('kept'), pin: token.pin };
  const common = { commonName: 'Test CA', keyType: 'ecdsa-p256', days: 100, now: new Date() } as const;
  await (await createAuthority({ ...common, folder: pki, token: access })).close();
  const change = changePassphrase({ folder: pki, current: token.pin, next: 'long enough' });
  await t.throwsAsync(change, { code: 'token-refused', message: /the key is on a token/ });
});

test('a URI that does not identify a key, or contains a PIN, is refused with all reasons', (t) => {
  const whole = `pkcs11:token=a;object=b?module-path=${modulePath}`;
  t.deepEqual(tokenUriProblems(whole), []);
  t.deepEqual(tokenUriProblems(`pkcs11:serial=a;id=%01%fF;type=private?module-path=${modulePath}`), []);
  for (const [text, ...reasons] of [
    ['softhsm', /does not begin with pkcs11:/],
    ['pkcs11:', /not name a token/, /not name a key/, /module-path/],
    [`${whole}&pin-value=1234`, /pin-value: the PIN must not be in the URI/],
    [`${whole}&pin-source=file:/x`, /pin-source: the PIN must not be in the URI/],
    ['pkcs11:token=a;object=b?module-path=libsofthsm2.so', /absolute module-path/],
    ['pkcs11:token=a;object=b;type=public?module-path=/x', /not private/],
    ['pkcs11:token=%zz;object=b?module-path=/x', /invalid % encoding/],
    ['pkcs11:token;object=b?module-path=/x', /has no value/],
    ['pkcs11:token=a;object=b;slot-id=7?module-path=/x', /slot-id is not supported/],
  ] as const) {
    const found = tokenUriProblems(text);
    t.is(found.length, reasons.length, `${text}: ${found.join('; ')}`);
    for (const [index, reason] of reasons.entries()) t.regex(found[index] ?? '', reason);
  }
});
